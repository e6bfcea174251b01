package report

import (
	"encoding/csv"
	"slices"
	"strings"
	"unicode/utf8"

	"consilium/internal/base/words"
)

// grid is a table for people. Its first row is the header.
type grid [][]string

// text aligns the first column left, and the others right.
func (g grid) text() string {
	var widths []int
	for _, row := range g {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}

	var b strings.Builder
	for _, row := range g {
		var line strings.Builder
		for i, cell := range row {
			blanks := strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell))
			if i == 0 {
				line.WriteString(cell + blanks)
			} else {
				line.WriteString("   " + blanks + cell)
			}
		}
		b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
	return b.String()
}

// csv writes a grid for a spreadsheet. It keeps cells from being read as formulas. A byte order mark makes the spreadsheet read
// letters beyond ASCII correctly.
func (g grid) csv() string {
	var b strings.Builder
	if slices.ContainsFunc(g, func(row []string) bool { return slices.ContainsFunc(row, isBeyondASCII) }) {
		b.WriteString("\ufeff")
	}
	w := csv.NewWriter(&b)
	for _, row := range g {
		safe := make([]string, len(row))
		for i, cell := range row {
			safe[i] = words.Cell(cell)
		}
		_ = w.Write(safe) // a strings.Builder takes all
	}
	w.Flush()
	return b.String()
}

func isBeyondASCII(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}
