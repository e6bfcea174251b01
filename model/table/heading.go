package table

import (
	"regexp"
	"strings"
)

// This file decides which column of a table a variable means. [PairHeadings] does that for every reader: a draft of several tables, a
// node, a drafted table.toml, predictions, and the names that people type. [ParseHeading] takes a single header apart.

// Heading has the parts of a header such as "CD8+ cells (%)".
type Heading struct {
	Text  string
	Label string // "CD8+ cells"
	Unit  string // "%"; whatever stands in the last brackets
	Name  string // "cd8_cells", as a draft calls its variable
	Signs string // "+"; the punctuation of Label that has a meaning, and that Name has lost
}

// ParseHeading takes a header apart.
func ParseHeading(header string) Heading {
	label, unit := LabelAndUnit(header)
	return Heading{Text: header, Label: label, Unit: unit, Name: VariableName(header), Signs: signsOf(label)}
}

// Contradicts reports whether two headings have different units or signs. One that has none contradicts nothing.
func (h Heading) Contradicts(other Heading) bool {
	return h.Unit != "" && other.Unit != "" && !SameUnit(h.Unit, other.Unit) || h.Signs != "" && other.Signs != "" && h.Signs != other.Signs
}

var (
	asciiSigns    = strings.NewReplacer("≥", ">=", "≤", "<=", "−", "-", "⁺", "+", "⁻", "-", " - ", " ")
	headingHyphen = regexp.MustCompile(`[\pL\d](-[\pL\d])+`)
)

func signsOf(label string) string {
	if label = asciiSigns.Replace(label); strings.Contains(label, "-") {
		label = headingHyphen.ReplaceAllString(label, "")
	}
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune("+-#%<>=!", r) {
			return r
		}
		return -1
	}, label)
}

// largePrefix matches the units whose capital is a million or a billion, where the small letter is a thousandth or a gram.
var largePrefix = regexp.MustCompile(`^(M(I?U|IE|Bq)\b|G/[lL])`)

// SameUnit reports whether two units differ only in blanks, and in letter case where that has no meaning.
func SameUnit(a, b string) bool {
	return a == b || sameWords(a, b) && largePrefix.MatchString(a) == largePrefix.MatchString(b)
}

func sameWords(a, b string) bool {
	return strings.EqualFold(strings.ReplaceAll(a, " ", ""), strings.ReplaceAll(b, " ", ""))
}
