package budget

import (
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node/record"
)

// paidWithoutRun reports whether a release up to 0.4.0 has charged this training. Its line in the record names neither a run nor a
// table, so the study's folder has to show that the line is about this run and this table.
func (b Bill) paidWithoutRun(home, dir string) (bool, error) {
	run, err := durable.ReadFile(filepath.Join(dir, RunFile))
	if err != nil || run != nil {
		return false, err
	}
	mark, err := durable.ReadFile(filepath.Join(dir, PaidFile))
	if err != nil || string(mark) != b.Hash+" "+b.Table {
		return false, err
	}

	l, err := readLedger(home)
	return err == nil && slices.ContainsFunc(l.linesOf(b.Hash), func(e record.Event) bool { return e.Sums == nil && e.Reserved == 0 }), err
}
