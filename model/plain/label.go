package plain

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"consilium/model/table"
)

// Label is what the dictionary calls a variable, as it stands in the middle of a sentence: "length of stay". Without a
// label it is the variable's name.
func Label(name string, d *table.Dictionary) string {
	if d == nil || d.Find(name) == nil || d.Find(name).Label == "" {
		return name
	}
	label, _, _ := strings.Cut(d.Find(name).Label, ":") // some explain their codes behind it
	return inSentence(strings.TrimSpace(label))
}

// Labels returns the [Label] of each name.
func Labels(names []string, d *table.Dictionary) []string {
	labels := make([]string, len(names))
	for i, name := range names {
		labels[i] = Label(name, d)
	}
	return labels
}

// inSentence writes the first letter small, unless the first word is an abbreviation such as HbA1c or BMI.
func inSentence(label string) string {
	word, _, _ := strings.Cut(label, " ")
	first, size := utf8.DecodeRuneInString(word)
	if size == len(word) || strings.ContainsFunc(word[size:], func(r rune) bool { return unicode.IsUpper(r) || unicode.IsDigit(r) }) {
		return label
	}
	return string(unicode.ToLower(first)) + label[size:]
}
