package tables

import (
	"os"
	"unicode/utf8"

	"consilium/internal/base/durable"
	"consilium/model/table"
)

// Releases up to 0.14.0 identified a workbook's patients by 15 digits of their numbers. A home whose studies have used such numbers goes on
// rounding, since its patients would otherwise change between training and test. Every other home takes all digits.

// roundsPatients reports whether the table's study, or else a new study of its home, rounds the patients' numbers.
func (t Table) roundsPatients() bool {
	if t.rules != 0 && !t.begunEarlier {
		return t.rules.RoundPatients()
	}

	// The first study that takes all digits settles it, whichever snapshots are removed later.
	readers, _ := durable.Glob(t.home, "studies/*/"+readerFile) // inUse meets the same error
	for _, file := range readers {
		if rules, _ := readRules(file); !rules.RoundPatients() {
			return false
		}
	}

	used, err := inUse(t.home)
	for hash := range used {
		if mayHaveLongNumbers(t.home, hash) {
			return true
		}
	}
	return err != nil
}

// mayHaveLongNumbers reports whether a snapshot is a workbook with patients' numbers of more than 15 digits, or can no longer be read.
func mayHaveLongNumbers(home, hash string) (found bool) {
	t, errSnapshot := openSnapshot(home, hash)
	m, errMapping := t.Mapping()
	rows, errRows := os.ReadFile(t.Rows())
	switch {
	case errSnapshot != nil || errMapping != nil || errRows != nil:
		return true
	case utf8.Valid(rows): // it is no workbook
		return false
	}

	m.Options.RoundsPatients = func() bool {
		found = true
		return true
	}
	_, err := table.ReadLines(rows, m)
	return found || err != nil
}
