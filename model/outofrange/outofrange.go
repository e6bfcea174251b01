// Package outofrange tells a hospital's own people how many of their values lie outside a study's ranges and levels. A dictionary that was
// drafted from one hospital's table often does not cover the others' patients, and the joint results cannot tell such values from missing
// ones. The counts never leave the hospital.
package outofrange

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/table"
)

// File has the sentences of [Describe], one on each line, in the folder of a study and in that of its results.
const File = "out-of-range.txt"

// Test returns a function that reports whether a value of v is outside its range, or is none of its levels.
func Test(v *table.Variable) func(float64) bool {
	if v.Levels != nil && v.Value == nil {
		return table.IsInvalid
	}
	return table.IsOutOfRange
}

// Describe returns sentences for lay readers about the named variables, or nil if all their values are in range.
func Describe(t *table.Table, variables []string) []string {
	if t.Replaced == nil {
		return describeUnused(t, variables)
	}
	return append(describeReplaced(t, variables), describeUnused(t, variables)...)
}

func describeUnused(t *table.Table, variables []string) (sentences []string) {
	for _, v := range t.Dictionary.Entries(variables) {
		n := table.CountValues(t.Columns[v.Name], Test(t.Dictionary.Find(v.Name)))
		if n == 0 {
			continue
		}

		where := fmt.Sprintf("%s outside the study's range, %s", words.Plural(n, "lies", "lie"), v.Values())
		if v.Levels != nil {
			where = words.Plural(n, "is", "are") + " not among the study's levels"
		}
		sentences = append(sentences, fmt.Sprintf("%s: %s of your values %s.", label(v), words.Thousands(n), where))
	}

	if sentences != nil {
		sentences = append(sentences, "The study does not use such values, and may leave their patients out.")
	}
	return sentences
}

// Save makes the sentences the content of [File] in a folder. Without sentences there is no file.
func Save(folder string, sentences []string) error {
	// A study that resumes has saved them already, and need not fail on a full disk.
	if saved, err := Read(folder); err == nil && slices.Equal(saved, sentences) {
		return nil
	}

	file := filepath.Join(folder, File)
	if sentences == nil {
		return os.Remove(file)
	}
	return durable.WriteFile(file, []byte(strings.Join(sentences, "\n")+"\n"), 0o600)
}

// Read returns the sentences that were saved in a folder, if any.
func Read(folder string) ([]string, error) { return durable.ReadLines(filepath.Join(folder, File)) }
