package table

import (
	"slices"
	"strings"
	"unicode"

	"consilium/internal/base/strict"
)

// Closeness ranks how well a header fits a variable, the best first. The examples are for heart_rate, drafted from "Heart rate (bpm)".
type Closeness int

const (
	numberedName  Closeness = iota // heart_rate_2, for that twin: the table has the dictionary's names
	exactHeader                    // "Heart rate (bpm)", or the name of a variable that was not drafted
	headerAndName                  // the header in another letter case, which is also the exact name
	foldedHeader                   // "HEART RATE [BPM]"
	exactName                      // heart_rate
	FoldedName                     // HEART_RATE
	repunctuated                   // "heart.rate (bpm)"
	Unqualified                    // "Heart rate"

	// A person has to confirm the following.
	Overqualified // the header has a unit or a sign where the variable has none
	spelledOut    // heart_rate_bpm
	synonym       // the label, or the name in another language
	firstWord     // the same, with further words
	misspelled    // haert_rate

	OtherUnit // "Heart rate (Hz)", or another sign
	noCloseness
)

// IsCertain reports whether a column may be read without a person's confirmation.
func (c Closeness) IsCertain() bool { return c <= Unqualified }

// sought is a variable with the heading that its column would have.
type sought struct {
	SoughtVariable
	heading   Heading
	plainName string
	isDrafted bool // its name comes from its label
}

func newSought(v SoughtVariable) sought {
	s := sought{SoughtVariable: v, heading: v.Heading(), plainName: VariableName(v.Name)}
	s.isDrafted = v.Label != "" && (s.heading.Name == s.plainName || s.heading.Name == WithoutTwinNumber(s.plainName))
	if !s.isDrafted {
		s.heading.Name = s.plainName
		s.heading.Signs = signsOf(v.Name)
	}
	return s
}

// compare ranks a header that gives the variable's name, or that of its twin.
func (s *sought) compare(h Heading) Closeness {
	own := s.heading
	isTwin := own.Name != s.plainName
	isName := h.Text == s.Name
	hasUnit := SameUnit(h.Unit, own.Unit)
	isHeader := s.isDrafted && hasUnit && sameWords(h.Label, own.Label)

	switch {
	case isName && isTwin:
		return numberedName
	case isName && !s.isDrafted, isHeader && h.Label == own.Label && h.Unit == own.Unit:
		return exactHeader
	case isName && isHeader:
		return headerAndName
	case isHeader:
		return foldedHeader
	case isName:
		return exactName
	case strings.EqualFold(h.Text, s.Name):
		return FoldedName
	case hasUnit && h.Signs == own.Signs, h.Unit+h.Signs == own.Unit+own.Signs: // as "NEUT%" and "NEUT (%)"
		return repunctuated
	case h.Name != s.plainName || s.contradicts(h):
		return noCloseness
	case (hasUnit || h.Unit == "") && (h.Signs == own.Signs || h.Signs == ""):
		return Unqualified
	}
	return Overqualified
}

// contradicts is [Heading.Contradicts], which also takes a sign for a unit: "NEUT%" is not "NEUT (G/l)".
func (s *sought) contradicts(h Heading) bool {
	isSignForUnit := func(a, b Heading) bool { return a.Signs != "" && a.Unit == "" && b.Signs == "" && b.Unit != "" }
	return s.heading.Contradicts(h) || isSignForUnit(s.heading, h) || isSignForUnit(h, s.heading)
}

// guess ranks any other header.
func (s *sought) guess(h Heading) Closeness {
	first, _, _ := strings.Cut(h.Name, "_")
	isCalled := func(name string) bool {
		return areSynonymousWords(name, s.plainName) || areSynonymousWords(name, byPlainName(s.Label, "_"))
	}

	c := noCloseness
	switch {
	case h.Name == s.heading.Name && s.contradicts(h):
		return OtherUnit
	case s.Unit != "" && h.Name == byPlainName(s.Label+" "+s.Unit, "_"):
		c = spelledOut
	case isCalled(first) && strings.Contains(s.Unit, "/") && strings.Contains(h.Label, "/") && !hasSuffixFold(h.Label, s.Unit):
		return OtherUnit // without brackets, as in "CRP mg/dl"
	case isCalled(h.Name):
		c = synonym
	case isCalled(first):
		c = firstWord
	case len(s.Name) > 3 && digitsOf(h.Name) == digitsOf(s.Name) && strict.Nearest(h.Name, []string{s.plainName}) != "":
		c = misspelled
	}

	// Under a header in another language, a unit such as Jahre may be a translation.
	if c != noCloseness && s.contradicts(h) && !(isWord(h.Unit) && isWord(s.Unit)) {
		return OtherUnit
	}
	return c
}

func hasSuffixFold(text, suffix string) bool {
	return strings.HasSuffix(FoldCase(text), FoldCase(suffix))
}

func digitsOf(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsDigit(r) }), " ")
}

// isWord reports whether a unit is a word, rather than a symbol.
func isWord(unit string) bool {
	return len(unit) > 2 && !strings.ContainsFunc(unit, func(r rune) bool { return !unicode.IsLetter(r) })
}

// synonyms lists names of columns with the same meaning.
var synonyms = [][]string{
	strings.Fields("age alter eta edad leeftijd lebensalter"),
	strings.Fields("sex gender geschlecht sexe sesso sexo geslacht"),
	strings.Fields("height groesse koerpergroesse taille altezza lengte"),
	strings.Fields("weight gewicht koerpergewicht poids peso"),
	strings.Fields("diagnosis diagnose diagnostic diagnosi"),
	strings.Fields("smoker smoking raucher rauchen fumeur fumatore roker"),
	strings.Fields("days los stay liegedauer verweildauer liegetage aufenthaltsdauer"),
	strings.Fields("readmitted readmission wiederaufnahme"),
	strings.Fields("died dead death tod verstorben gestorben deces"),
	strings.Fields("glucose glukose blutzucker glycemie"),
}

func areSynonymousWords(a, b string) bool {
	return a == b || slices.ContainsFunc(synonyms, func(names []string) bool { return slices.Contains(names, a) && slices.Contains(names, b) })
}
