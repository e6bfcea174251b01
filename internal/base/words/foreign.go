package words

import (
	"strconv"
	"strings"
	"unicode"
)

// Printable replaces the characters that could act on a terminal or reorder a line, such as ESC and U+202E, in a name that another
// hospital has chosen. It keeps the joiners that Persian and Indic scripts need.
func Printable(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) || unicode.Is(unicode.Join_Control, r) {
			return r
		}
		return unicode.ReplacementChar
	}, name)
}

// Cell puts an apostrophe before a text that a spreadsheet would compute: -2+3, but not -2.5.
func Cell(text string) string {
	if text == "" || !strings.Contains("=+-@\t\r", text[:1]) {
		return text
	}
	if _, err := strconv.ParseFloat(text, 64); err == nil && text[0] != '+' {
		return text
	}
	return "'" + text
}
