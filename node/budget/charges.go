package budget

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/durable"
	"consilium/node/record"
)

// This file ties the folder of a study to its charges in the record.
//
// Only the record says what has been paid for. The two files in a study's folder are no second copy of that fact. RunFile is written
// before any charge, and names the run that the charge is for: a study whose folder was deleted begins a new run, reveals new sums,
// and pays again. PaidFile is written after a charge, and only serves to detect that the record has lost lines.

// The files in a study's folder. Both begin with the study's hash.
const (
	RunFile  = "run"  // then comes a random word
	PaidFile = "paid" // then comes the hash of the table
)

// InRun calls pay, which charges the study whose folder is dir, and keeps the files by which [Paid] and the ledger find that charge.
// pay gets the name of the study's run.
func InRun(dir, hash, table string, pay func(run string) error) error {
	run, err := durable.ReadFile(filepath.Join(dir, RunFile))
	if err == nil && run == nil {
		run = []byte(hash + " " + rand.Text())
		err = durable.WriteFile(filepath.Join(dir, RunFile), run, 0o600)
	}
	if err != nil {
		return err
	}

	if err := pay(string(run)); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, PaidFile), []byte(hash+" "+table), 0o600)
}

// Paid reports whether the record has a charge for the study whose folder is dir.
func Paid(home, dir string) (bool, error) {
	for _, name := range []string{RunFile, PaidFile} { // releases up to 0.4.0 wrote only the second
		content, err := durable.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return false, err
		}
		if hash, _, _ := strings.Cut(string(content), " "); hash != "" {
			lines, err := linesOfStudy(home, hash)
			return len(lines) > 0, err
		}
	}
	return false, nil
}

// linesOfStudy returns the record's charges for a study.
func linesOfStudy(home, hash string) ([]record.Event, error) {
	all, err := record.Outline(home)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return slices.DeleteFunc(all, func(e record.Event) bool { return e.Kind != record.Cost || e.Hash != hash }), nil
}
