package budget

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/durable"
	"consilium/node/record"
)

// This file reads the charges of releases up to 0.18.0, which have no kind. The record's hash chain forbids rewriting them.

// recalledForGood is the kind of their charges after a restore. Those keep their cohorts and their amount.
const recalledForGood record.Charge = "recalled for good"

// withKind completes such a line. began is the snapshot with which its study has last begun.
func (l *ledger) withKind(e record.Event, began string) record.Event {
	if r := l.reservationOf(e.Hash); r != nil {
		began = r.Table
	}
	e.Table = cmp.Or(e.Table, began)
	if e.Cohorts == nil {
		e.Cohorts = l.allCohorts()
	}

	e.Charge = record.WholeCharge // or a sum, whose name looks like that of a run
	switch {
	case e.Reason == "charged in full after a restore":
		e.Charge = recalledForGood
		e.Table = ""
		e.Cohorts = append(l.allCohorts(), l.cohorts+1)
	case e.Reserved > 0:
		e.Charge = record.Reservation
	case len(e.Sums) == 1:
		run, step, isStep := strings.Cut(e.Sums[0], "/")
		if e.Run = run; isStep {
			e.Charge = record.StepCharge
			e.Step, _ = strconv.Atoi(step) // an unreadable one is paid again
			e.Sums = nil
		}
	}
	return e
}

// paidWithoutRun reports whether a release up to 0.4.0 has charged this training. Its line in the record names neither a run nor a
// table, so the study's folder has to show that the line is about this run and this table.
func (b Bill) paidWithoutRun(l *ledger, dir string) (bool, error) {
	run, err := durable.ReadFile(filepath.Join(dir, RunFile))
	if err != nil || run != nil {
		return false, err
	}
	mark, err := durable.ReadFile(filepath.Join(dir, PaidFile))
	if err != nil || string(mark) != b.Hash+" "+b.Table {
		return false, err
	}
	return slices.ContainsFunc(l.linesOf(b.Hash), func(e record.Event) bool { return e.Charge == record.WholeCharge && e.Sums == nil }), nil
}
