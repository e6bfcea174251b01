package table

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// IsControl reports whether a character changes a terminal or the direction of a text. Names may not have any.
func IsControl(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }

// OneLine replaces line ends and the like by blanks.
func OneLine(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || IsControl(r) }), " ")
}

// bracketed splits a column's name such as "Weight (kg)" into the label and the unit.
var bracketed = regexp.MustCompile(`^(.+?)\s*[(\[]([^)\]]+)[)\]]$`)

func splitBrackets(column string) []string {
	if !strings.ContainsAny(column, ")]") { // spares the search in each of thousands of headers
		return nil
	}
	return bracketed.FindStringSubmatch(OneLine(column))
}

// LabelAndUnit returns what a draft takes from a header. The unit may be "".
func LabelAndUnit(column string) (label, unit string) {
	if found := splitBrackets(column); found != nil {
		return strings.TrimSpace(found[1]), found[2]
	}
	return OneLine(column), ""
}

// plainLetters replaces letters that are more than a letter with an accent.
var plainLetters = strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue", "ß", "ss", "æ", "ae", "œ", "oe", "ø", "o", "ł", "l", "đ", "d",
	"ð", "d", "þ", "th", "ı", "i")

// byPlainName turns a label into a name that people can type: koeln for Köln, vek for Věk, and ηλικια for Ηλικία. The separator
// replaces everything that is not a letter or a digit.
func byPlainName(text, separator string) string {
	var b strings.Builder
	for _, r := range norm.NFD.String(plainLetters.Replace(norm.NFC.String(strings.ToLower(text)))) {
		switch {
		case unicode.IsLetter(r) || r >= '0' && r <= '9':
			b.WriteRune(r)
		case unicode.IsMark(r):
		case b.Len() > 0 && !strings.HasSuffix(b.String(), separator):
			b.WriteString(separator)
		}
	}
	return norm.NFC.String(strings.TrimSuffix(b.String(), separator))
}

// innerCapital matches the beginning of a word within a header such as admissionType.
var innerCapital = regexp.MustCompile(`(\p{Ll})(\p{Lu})`)

// headingWords returns the words of a column's name in lower case, without its unit.
func headingWords(column string) []string {
	label, _ := LabelAndUnit(column)
	return strings.Fields(byPlainName(innerCapital.ReplaceAllString(label, "$1 $2"), " "))
}

// VariableName turns a column's name into one for formulas: liegedauer for "Liegedauer (Tage)".
func VariableName(column string) string {
	if found := splitBrackets(column); found != nil {
		column = found[1]
	}
	name := byPlainName(column, "_")
	// A name in a formula must not begin with a digit. All letters sort after '9'.
	if name == "" || name[0] <= '9' || IsReserved(name) {
		name = "v_" + name
	}
	return name
}

// IsReserved reports whether a name in lower case has another meaning in questions.
func IsReserved(name string) bool {
	return slices.Contains([]string{"and", "or", "not", "hospital"}, name)
}

// FoldCase returns the same text for names that differ only in letter case. Upper case comes first because σ and ς share it.
func FoldCase(name string) string { return strings.ToLower(strings.ToUpper(name)) }

// twinNumber ends the name of a variable whose header gives the same name as another, as in weight_2.
var twinNumber = regexp.MustCompile(`_\d+$`)

// WithoutTwinNumber returns weight for weight_2.
func WithoutTwinNumber(name string) string { return twinNumber.ReplaceAllString(name, "") }
