package packcheck

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"consilium/model/table"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
)

// Vocabulary has the words that come from no patient: those of a program's source, its dictionary, and the headers of its data.
type Vocabulary struct{ text string }

// NewVocabulary takes nil for a program without a dictionary, or without a folder.
func NewVocabulary(b *trainer.Bundle, d *table.Dictionary, files []reads.File) Vocabulary {
	const maxHeader, maxHeaders = 128 << 10, 1000

	var text strings.Builder
	fmt.Fprintln(&text, "nan") // the level that get_dummies adds for missing values
	for _, f := range b.Files {
		fmt.Fprintln(&text, f.Text)
	}
	if d != nil {
		for _, v := range d.Variables {
			fmt.Fprintln(&text, v.Name, v.Label, v.Levels, v.Codes)
		}
	}
	if b.Reads != nil {
		fmt.Fprintln(&text, b.Reads.Columns)
	}

	files = slices.DeleteFunc(slices.Clone(files), func(f reads.File) bool { return !reads.IsDelimited(f.Path) })
	for _, f := range files[:min(len(files), maxHeaders)] {
		line, _, _ := bytes.Cut(readBeginning(f.Path, maxHeader), []byte("\n"))
		if isHeader(line) {
			fmt.Fprintf(&text, "%s\n", line)
		}
	}
	return Vocabulary{spaceWords(text.String())}
}

// isHeader takes a line for a patient's row if a whole cell of it is a number.
func isHeader(line []byte) bool {
	if bytes.ContainsAny(line, ",;\t|") {
		line = bytes.ReplaceAll(line, []byte(" "), []byte("_"))
	}
	return reads.Numbers(line) == nil
}

// Has reports whether each part of a column's name is known. get_dummies and its like join a header and a value by an underscore, and
// write a whole number as 4.0 if the column has missing values.
func (v Vocabulary) Has(name string) bool {
	for part := range strings.SplitSeq(strings.TrimSuffix(name, ".0"), "_") {
		if !strings.Contains(v.text, spaceWords(part)) {
			return false
		}
	}
	return true
}

// spaceWords returns the words of a text in lower case, each between spaces.
func spaceWords(text string) string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return strings.Join(slices.Concat([]string{""}, words, []string{""}), " ")
}
