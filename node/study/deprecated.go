package study

import (
	"fmt"

	"consilium/internal/base/words"
)

// Number writes a count up to twelve as a word.
//
// Deprecated: it served only the texts of this module.
func Number(n int) string {
	if n < 0 || n > 12 {
		return fmt.Sprint(n)
	}
	return words.Number(n)
}

// Risks returns Possible, of which nothing is shortened.
//
// Deprecated: use [Study.Synopsis].
func (b Brief) Risks() (lines []string, isShortened bool) { return b.Possible, false }
