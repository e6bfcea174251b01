package words

import (
	"encoding/csv"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// These functions make text that another hospital has chosen safe to show in a terminal and to write into a CSV file.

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

// Cell prevents CSV injection: it puts an apostrophe before a text that a spreadsheet would evaluate as a formula, such as -2+3. A number
// such as -2.5 stays as it is.
func Cell(text string) string {
	if text == "" || !strings.Contains("=+-@\t\r", text[:1]) {
		return text
	}
	if _, err := strconv.ParseFloat(text, 64); err == nil && text[0] != '+' {
		return text
	}
	return "'" + text
}

// CSV writes a table for a spreadsheet. It keeps cells from being read as formulas. A byte order mark makes the spreadsheet read
// letters beyond ASCII correctly.
func CSV(rows [][]string) string {
	var b strings.Builder
	if slices.ContainsFunc(rows, func(row []string) bool { return slices.ContainsFunc(row, isBeyondASCII) }) {
		b.WriteString("\ufeff")
	}
	w := csv.NewWriter(&b)
	for _, row := range rows {
		safe := make([]string, len(row))
		for i, cell := range row {
			safe[i] = Cell(cell)
		}
		_ = w.Write(safe) // a strings.Builder takes all
	}
	w.Flush()
	return b.String()
}

func isBeyondASCII(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}
