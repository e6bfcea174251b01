package budget

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"consilium/model/privacy"
	"consilium/node/record"
)

// The methods in this file write a study's charges into the record. Those that check the budget refuse with a *SpentError. dir is the
// study's folder. A charge names what it covers, so that a restart finds it: a crash or a full disk at any point leaves at most one.

// Pay charges a study that has no folder.
func (b Bill) Pay(home string) error { return b.pay(home, record.Event{}) }

// PayOnce charges a whole training, unless the record has a charge for this run on this table.
func (b Bill) PayOnce(home, dir string) error {
	if paid, err := b.paidWithoutRun(home, dir); err != nil || paid {
		return err
	}
	return b.inRun(home, dir, func(l *ledger, run string) error {
		if l.hasPaid(run) {
			return nil
		}
		return b.pay(home, record.Event{Sums: []string{run}})
	})
}

// PaySum charges one sum of a study with questions, unless the record has paid for the noise of that name. A restart repeats a sum with
// the same noise.
func (b Bill) PaySum(home, dir, noise string, rho float64) error {
	if l, err := readLedger(home); err != nil || l.hasPaid(noise) {
		return err
	}

	b.Charge = privacy.Charge{Rho: rho}
	return b.inRun(home, dir, func(*ledger, string) error { return b.pay(home, record.Event{Sums: []string{noise}}) })
}

// Reserve sets aside what the steps of a training may still cost, so that no other study can take it. The study's end frees the rest,
// and so does a no of the hospital, which is this one's name in the record. The bill's charge must have no sampled steps.
func (b Bill) Reserve(home, dir, hospital string) error {
	return b.inRun(home, dir, func(l *ledger, run string) error {
		rest := b.Charge.Rho
		for _, e := range l.linesOf(b.Hash) {
			if len(e.Sums) == 1 && strings.HasPrefix(e.Sums[0], run) { // the whole run, or one of its steps
				rest -= e.Rho
			}
		}
		if rest <= rounding || b.reservationFor(l, rest) != nil {
			return nil
		}

		b.Charge = privacy.Charge{Rho: rest}
		return b.pay(home, record.Event{Hospital: hospital, Reserved: rest})
	})
}

// PayStep charges the step with a number, unless this run has paid for it. A step that is repeated with fresh noise costs nothing more,
// so the caller must see to it that at most one of its sums is revealed.
func (b Bill) PayStep(home, dir string, number int, rho float64) error {
	return b.inRun(home, dir, func(l *ledger, run string) error {
		step := fmt.Sprintf("%s/%d", run, number)
		if _, isRecalled := l.charged(b.Hash); isRecalled || l.hasPaid(run) || l.hasPaid(step) {
			return nil
		}

		b.Charge = privacy.Charge{Rho: rho}
		line := record.Event{Sums: []string{step}}
		if r := b.reservationFor(l, rho); r != nil { // the budget was checked for all steps
			line.Cohorts, line.From = r.Cohorts, r.From
			return b.append(l, line)
		}
		return b.pay(home, line)
	})
}

// reservationFor returns the study's reservation if that is for the bill's table and covers rho, and otherwise nil.
func (b Bill) reservationFor(l *ledger, rho float64) *reservation {
	if r := l.reservationOf(b.Hash); r != nil && r.Table == b.Patients.Snapshot && rho <= r.Reserved+rounding {
		return r
	}
	return nil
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

// afterRestore is the reason in the record's line that Recall writes.
const afterRestore = "charged in full after a restore"

// Recall charges a restored home for the part of a study's full cost that its record lacks, even beyond the budget. Sampled steps
// are paid in one line with their study's ρ, so the record has both or neither. If the study continues, it pays nothing more.
func (b Bill) Recall(home string) error {
	l, err := readLedger(home)
	if err != nil {
		return err
	}
	paid, isRecalled := l.charged(b.Hash)
	if isRecalled || paid >= b.Charge.Rho*(1-rounding) {
		return nil
	}

	b.Charge.Rho -= paid
	return b.append(l, record.Event{Reason: afterRestore})
}

// Resume is Recall for a study that a restored home goes on with.
func (b Bill) Resume(home, dir string) error {
	return b.inRun(home, dir, func(*ledger, string) error { return b.Recall(home) })
}

// pay checks the budget, and appends a line with the bill's charge, unless Recall has charged the study in full.
func (b Bill) pay(home string, line record.Event) error {
	l, err := verifyLedger(home)
	if err != nil {
		return err
	}
	if _, isRecalled := l.charged(b.Hash); isRecalled {
		return nil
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
	if err := a.refuse(b.Study, b.Charge); err != nil && l.stated[b.Hash] <= 1 {
		return err
	}
	return b.append(l, line)
}

// append completes a line with the bill, and writes it without checking the budget.
func (b Bill) append(l *ledger, e record.Event) error {
	e.Kind = record.Cost
	e.Study = b.Study
	e.Hash = b.Hash

	switch c := b.Charge; {
	case e.Reserved > 0:
	case c.Steps > 0:
		e.Rho = c.Rho
		e.Sampled = &record.Sampled{Steps: c.Steps, Sampling: c.Sampling, Multiplier: c.Multiplier, Epsilon: privacy.Compose(Delta, c)}
		e.Sampled.PerExample = b.PerExample
		e.Examples = l.stated[b.Hash]
	default:
		paid, _ := l.charged(b.Hash)
		e.Rho = c.Rho
		e.Epsilon = privacy.Epsilon(paid+c.Rho, Delta)
	}
	return write(l.home, e)
}
