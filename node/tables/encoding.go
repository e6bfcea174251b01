package tables

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/model/table"
)

// An export is decoded by the first of these: its byte order mark, the encoding that the command names, that of its table.toml, the one
// that was last named to an import, and UTF-8. A snapshot keeps the encoding with which it was taken.

// RememberEncoding names the encoding of a home's future imports. The empty name changes nothing.
func RememberEncoding(home, name string) error {
	if name == "" {
		return nil
	}
	_, unknown := table.LookupEncoding(name)
	all, err := readCuts(home)
	if err := cmp.Or(unknown, err); err != nil {
		return err
	}

	all.Encoding = name
	return cmp.Or(os.MkdirAll(filepath.Join(home, Folder), 0o700), all.write(home))
}

// EncodingFor returns the encoding of an export for which neither the command nor table.toml names one, or "" for UTF-8. rows may be nil.
func EncodingFor(home string, rows []byte) string {
	all, err := readCuts(home)
	if home == "" || err != nil { // the import reports the damage
		return ""
	}

	// A guess holds for the very rows that it was made for, so that a node whose export has not changed still starts.
	last, err := openSnapshot(home, all.Latest[all.Current])
	if all.Encoding == "" && err == nil && last.Cut.Guessed != table.UTF8 && last.holds(rows) {
		return last.Cut.Guessed
	}
	return all.Encoding
}

// isGuessOf reports whether an export is this very snapshot, and only names the encoding that was guessed for it.
func (t Table) isGuessOf(e *export) bool {
	return t.Cut.Guessed != "" && t.Cut.Guessed == e.choice.Encoding && t.Hash == hashOf(e.how, "", e.rows)
}

// RecordGuesses stores the result of guess beside each snapshot that a release up to 0.17.0 has taken, unless it has one. These releases
// guessed the encoding at each reading.
func RecordGuesses(home string, guess func(rows []byte) string) error {
	files, failures := durable.Glob(home, Folder+"/*/"+cutFile)
	for _, file := range files {
		t, err := openSnapshot(home, filepath.Base(filepath.Dir(file)))
		if err != nil || t.Cut.Reader >= checkingReader || t.Cut.Guessed != "" { // whoever reads it reports damage
			continue
		}

		rows, err := os.ReadFile(t.Rows())
		if err == nil {
			t.Cut.Guessed = guess(table.TextOf(rows))
			err = durable.WriteJSON(file, t.Cut)
		}
		failures = errors.Join(failures, err)
	}
	return failures
}
