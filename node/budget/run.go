package budget

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/durable"
	"consilium/node/record"
)

// Only the record says what has been paid for. The two files in a study's folder are no second copy of that fact. runFile is written
// before any charge, and names the run that the charge is for: a study whose folder was deleted begins a new run, reveals new sums,
// and pays again. [PaidFile] is written after a charge, and only serves to detect that the record has lost lines.
const runFile = "run" // the study's hash and a random word

// PayOnce charges the training whose folder is dir, unless the record has a charge for this run on this table. It refuses with a
// *SpentError. A crash or a full disk at any point leaves at most one charge.
func (b Bill) PayOnce(home, dir string) error {
	if paid, err := b.paidWithoutRun(home, dir); err != nil || paid {
		return err
	}

	return b.InRun(dir, func(run string) error {
		// The charge is named after the run and the table, so that a restart finds it in the record.
		digest := sha256.Sum256([]byte(run + " " + b.Table))
		name := fmt.Sprintf("%x", digest[:16])
		if fresh, err := Fresh(home, []Sum{{Name: name}}); err != nil || len(fresh) == 0 {
			return err
		}
		return b.pay(home, []string{name})
	})
}

// InRun calls pay, which charges the study whose folder is dir, and keeps the files by which [Paid] and the ledger find that charge.
// pay gets the name of the study's run.
func (b Bill) InRun(dir string, pay func(run string) error) error {
	run, err := durable.ReadFile(filepath.Join(dir, runFile))
	if err == nil && run == nil {
		run = []byte(b.Hash + " " + rand.Text())
		err = durable.WriteFile(filepath.Join(dir, runFile), run, 0o600)
	}
	if err != nil {
		return err
	}

	if err := pay(string(run)); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, PaidFile), []byte(b.Hash+" "+b.Table), 0o600)
}

// Paid reports whether the record has a charge for the study whose folder is dir.
func Paid(home, dir string) (bool, error) {
	for _, name := range []string{runFile, PaidFile} { // releases up to 0.4.0 wrote only the second
		content, err := durable.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return false, err
		}
		if hash, _, _ := strings.Cut(string(content), " "); hash != "" {
			lines, err := costLines(home, hash)
			return len(lines) > 0, err
		}
	}
	return false, nil
}

// costLines returns the record's charges for a study.
func costLines(home, hash string) ([]record.Event, error) {
	all, err := record.Read(home)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return slices.DeleteFunc(all, func(e record.Event) bool { return e.Kind != record.Cost || e.Hash != hash }), nil
}
