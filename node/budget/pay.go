package budget

import (
	"cmp"
	"context"
	"slices"

	"consilium/model/privacy"
	"consilium/node/record"
)

// Charge is a part of a study's cost. Its line in the record names what it covers, so that a restart finds it: a crash or a full disk at
// any point leaves at most one.
type Charge struct {
	kind     record.Charge
	rho      float64 // of a sum or a step
	noise    string
	step     int
	hospital string
}

// Whole is the cost of a training in one run, on one table.
func Whole() Charge { return Charge{kind: record.WholeCharge} }

// Sum is one sum of a study with questions. A restart repeats it with the noise of the same name.
func Sum(noise string, rho float64) Charge {
	return Charge{kind: record.SumCharge, noise: noise, rho: rho}
}

// Reservation sets aside what the steps of a training may still cost, so that no other study can take it. The study's end frees the rest,
// and so does a no of the hospital, which is this one's name in the record. The bill must have no sampled steps.
func Reservation(hospital string) Charge { return Charge{kind: record.Reservation, hospital: hospital} }

// Step is the step with a number, from 1. One that is repeated with fresh noise costs nothing more, so the caller must see to it that at
// most one of its sums is revealed.
func Step(number int, rho float64) Charge {
	return Charge{kind: record.StepCharge, step: number, rho: rho}
}

// Rest is all that a run has not paid yet, for a restored home that cannot know which sums it has sent. A study that has paid before is
// charged even beyond the budget. The bill must have no sampled steps.
func Rest() Charge { return Charge{kind: record.RecalledCharge} }

// Pay writes a charge into the record, unless that covers it already. It refuses with a *SpentError. dir is the study's folder.
func (b Bill) Pay(home, dir string, c Charge) error {
	if c.kind == record.RecalledCharge {
		recalling.Lock()
		defer recalling.Unlock()
	}
	l, err := readLedger(home)
	if err != nil || l.hasPaid(c.noise) {
		return err
	}
	if c.kind == record.WholeCharge {
		if paid, err := b.paidWithoutRun(l, dir); err != nil || paid {
			return err
		}
	}

	return b.inRun(dir, func(run string) error {
		line, isDue := b.lineFor(l, run, c)
		if !isDue {
			return nil
		}
		if r := b.reservationFor(l, line.Rho); r != nil && line.Charge == record.StepCharge { // the budget was checked for all steps
			line.Table, line.Cohorts, line.From = r.Table, r.Cohorts, r.From
			return b.append(l, line)
		}
		return b.checkAndAppend(home, line)
	})
}

// lineFor returns the line that a run owes for a charge, if any.
func (b Bill) lineFor(l *ledger, run string, c Charge) (line record.Event, isDue bool) {
	own := l.linesOf(b.Hash)
	if isPaidAhead(own, run) { // a line without a cost then says who its patients are
		isKnown := slices.ContainsFunc(own, func(e record.Event) bool { return e.Table == b.Patients.Snapshot })
		return record.Event{Charge: record.RecalledCharge, Run: run}, !isKnown && b.Patients.Snapshot != ""
	}
	if l.hasPaid(run) {
		return line, false
	}

	line = record.Event{Charge: c.kind, Run: run, Rho: c.rho, Step: c.step, Hospital: c.hospital}
	rest := b.Charge.Rho - sumRho(own, func(e record.Event) bool { return e.Run == run })
	switch c.kind {
	case record.SumCharge:
		line.Sums = []string{c.noise}
		return line, true
	case record.StepCharge:
		return line, !slices.ContainsFunc(own, func(e record.Event) bool { return e.Charge == c.kind && e.Run == run && e.Step == c.step })
	case record.Reservation:
		line.Reserved = rest
		return line, rest > rounding && b.reservationFor(l, rest) == nil
	case record.RecalledCharge:
		line.Rho = max(0, rest)
		return line, true
	}
	line.Sums, line.Rho, line.Sampled = []string{run}, b.Charge.Rho, b.sampled()
	return line, true
}

// sampled returns the bill's sampled steps for the record, or nil.
func (b Bill) sampled() *record.Sampled {
	c := b.Charge
	if c.Steps == 0 {
		return nil
	}
	return &record.Sampled{Steps: c.Steps, Sampling: c.Sampling, Multiplier: c.Multiplier, Epsilon: privacy.Compose(Delta, c),
		PerExample: b.PerExample}
}

// reservationFor returns the study's reservation if that is for the bill's table and covers rho, and otherwise nil.
func (b Bill) reservationFor(l *ledger, rho float64) *reservation {
	if r := l.reservationOf(b.Hash); r != nil && r.Table == b.Patients.Snapshot && rho <= r.Reserved+rounding {
		return r
	}
	return nil
}

// checkAndAppend finds the cohorts that pay for a line, checks their budget, and appends it.
func (b Bill) checkAndAppend(home string, line record.Event) error {
	l, err := verifyLedger(home)
	if err != nil {
		return err
	}

	if l.cohorts > 1 {
		err = keepHashes(home, b.Patients.Snapshot)
	} else { // most homes never need the rows
		_, err = identifierList.keep(home, b.Patients.Snapshot)
	}
	if err != nil {
		return err
	}

	// A cohort may have been declared since the study has read its table.
	now, err := l.place(context.Background(), b.Hash, b.Patients, nil)
	if err != nil {
		return err
	}
	line.Table = b.Patients.Snapshot
	line.Cohorts = slices.Compact(slices.Sorted(slices.Values(slices.Concat(b.Patients.Cohorts, now.Cohorts))))
	if from := cmp.Or(b.Patients.from, now.from); from > line.Cohorts[0] {
		line.From = from
	}

	a, err := l.account(line.Cohorts, b.Hash)
	if err != nil {
		return err
	}
	mayBeSpent := line.Charge == record.RecalledCharge && len(l.linesOf(b.Hash)) > 0 // already, so a refusal would protect nobody
	if err := a.refuse(b.Study, costOf(line)); err != nil && !mayBeSpent && l.stated[b.Hash] <= 1 {
		return err
	}
	return b.append(l, line)
}

// append completes a line with the bill, and writes it without checking the budget.
func (b Bill) append(l *ledger, e record.Event) error {
	e.Kind, e.Study, e.Hash = record.Cost, b.Study, b.Hash
	if e.Sampled != nil {
		e.Examples = l.stated[b.Hash]
	} else if e.Rho != 0 {
		e.Epsilon = privacy.Epsilon(e.Rho+sumRho(l.linesOf(b.Hash), everyLine), Delta)
	}
	return write(l.home, e)
}

// Abandon frees what a study has reserved that was started by hand, and that nobody will resume.
func Abandon(home, hash, person string) error {
	l, err := readLedger(home)
	if err != nil {
		return err
	}
	r := l.reservationOf(hash)
	if r == nil || r.isForfeit {
		return nil
	}
	return write(home, record.Event{Kind: record.Ended, Study: r.Study, Hash: hash, Person: person, Reason: "it was abandoned"})
}
