package curve

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// A hospital's training program may skip some of its examples. The counts are kept in a file, so that they survive a restart, and become a
// caution in that hospital's own report.

// leftOutFile, in a hospital's private folder, has its LeftOut as JSON.
const leftOutFile = "left-out.json"

// LeftOut counts the examples that one hospital's training program does not use. The counts are exact, and never leave the hospital.
type LeftOut struct {
	Hospital   string `json:"hospital,omitempty"`
	Incomplete int    `json:"incomplete"`         // rows with missing values
	Unreadable int    `json:"unreadable"`         // examples whose files could not be read, as far as they have been tried
	Keepable   int    `json:"keepable,omitempty"` // incomplete rows that the option of KeepIncomplete would keep
}

// KeepIncomplete follows a note on rows with missing values.
const KeepIncomplete = `With missing="indicator", consilium.fit keeps the rows that lack only numbers or categories among their inputs.`

func readLeftOut(dir string) (l LeftOut, err error) {
	err = durable.ReadJSON(filepath.Join(dir, leftOutFile), &l)
	return l, err
}

// NoteLeftOut records the counts in a hospital's private folder. A program that has restarted finds its unreadable files anew, so the
// larger count stays.
func NoteLeftOut(dir string, l LeftOut) error {
	earlier, _ := readLeftOut(dir) // a damaged file is replaced
	l.Unreadable = max(l.Unreadable, earlier.Unreadable)
	if l == earlier {
		return nil
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	text, _ := json.Marshal(l) // it has only integers and text
	return durable.WriteFile(filepath.Join(dir, leftOutFile), text, 0o600)
}

// AddLeftOut adds what NoteLeftOut has recorded at a hospital.
func (r *Report) AddLeftOut(dir, hospital string) error {
	l, err := readLeftOut(dir)
	if l != (LeftOut{}) {
		l.Hospital = hospital
		r.LeftOut = append(r.LeftOut, l)
	}
	return err
}

// LeftOutCautions describes the report's LeftOut in sentences.
func (r Report) LeftOutCautions() (sentences []string) {
	for _, l := range r.LeftOut {
		name := words.Name(l.Hospital)
		if l.Incomplete > 0 {
			sentences = append(sentences, fmt.Sprintf("%s left out %s with missing values or values out of range.",
				name, words.Count(l.Incomplete, "row")))
		}
		if l.Unreadable > 0 {
			sentences = append(sentences, fmt.Sprintf("%s left out %s that it could not read. The program's log has the causes.", name,
				words.Count(l.Unreadable, "example")))
		}
	}

	if slices.ContainsFunc(r.LeftOut, func(l LeftOut) bool { return l.Keepable > 0 }) && !slices.Contains(r.Warnings, KeepIncomplete) {
		sentences = append(sentences, KeepIncomplete)
	}
	return sentences
}
