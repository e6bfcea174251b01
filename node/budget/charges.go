package budget

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"consilium/internal/base/durable"
	"consilium/model/privacy"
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

// inRun calls pay, which charges the study whose folder is dir, and keeps the files by which [Paid] and the ledger find that charge.
// pay gets the name of the study's run on the bill's table.
func (b Bill) inRun(dir string, pay func(run string) error) error {
	run, err := durable.ReadFile(filepath.Join(dir, RunFile))
	if err == nil && run == nil {
		run = []byte(b.Hash + " " + rand.Text())
		err = durable.WriteFile(filepath.Join(dir, RunFile), run, 0o600)
	}
	if err != nil {
		return err
	}

	digest := sha256.Sum256([]byte(string(run) + " " + b.Table))
	if err := pay(fmt.Sprintf("%x", digest[:16])); err != nil {
		return err
	}

	mark := b.Hash + " " + b.Table
	if before, _ := durable.ReadFile(filepath.Join(dir, PaidFile)); string(before) == mark { // it is written anew after an error
		return nil
	}
	return durable.WriteFile(filepath.Join(dir, PaidFile), []byte(mark), 0o600)
}

// Paid reports whether the record has a charge or a reservation for the study whose folder is dir.
func Paid(home, dir string) (bool, error) {
	_, isPaid, err := Used(home, dir)
	return isPaid, err
}

// Used returns the percentage of the budget that the study whose folder is dir has paid so far, and what [Paid] reports.
func Used(home, dir string) (percent float64, isPaid bool, err error) {
	hash, err := hashIn(dir)
	if err != nil || hash == "" {
		return 0, false, err
	}
	l, err := readLedger(home)
	if err != nil {
		return 0, false, err
	}

	var charges []privacy.Charge
	for _, e := range l.linesOf(hash) {
		e.Reserved = 0 // the steps have lines of their own
		charges = append(charges, costOf(e))
	}
	limit, err := Limit(home)
	if limit > 0 {
		percent = 100 * max(0, asRho(charges)) / limit
	}
	return percent, charges != nil, err
}

// hashIn returns the hash by which the record names the study whose folder is dir, or "" if it has not come to a charge.
func hashIn(dir string) (string, error) {
	for _, name := range []string{RunFile, PaidFile} { // releases up to 0.4.0 wrote only the second
		content, err := durable.ReadFile(filepath.Join(dir, name))
		if hash, _, _ := strings.Cut(string(content), " "); err != nil || hash != "" {
			return hash, err
		}
	}
	return "", nil
}
