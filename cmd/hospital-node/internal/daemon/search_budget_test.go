package daemon

import (
	"fmt"
	"slices"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/budget"
	"consilium/node/record"
	"consilium/node/study"
)

// rounding is the relative error that sums of ρ may have.
const rounding = 1e-6

// proposePrivateStudy is proposeStudy with differential privacy, which the drawn keys bring too rarely for the budgets to be judged.
func (s *schedule) proposePrivateStudy(h *hospital) {
	s.commonKeys = draft{"privacy.epsilon": "1.0"}
	defer func() { s.commonKeys = nil }()
	s.proposeStudy(h)
}

// bill is the least and the most that a study may have cost a hospital's patients.
type bill struct {
	least, most privacy.Charge
	isDue       bool // it has cost something, even if least is nothing
}

// billOf derives a hospital's bill from the ledger.
func (f *facts) billOf(h *hospital) (b bill) {
	own := f.parts[h.name]
	isInvented := f.Spec.Task == "synthetic"
	if f.Spec.Privacy == nil || isInvented || f.Spec.Helps(h.name) || own == nil {
		return b
	}

	// A restored home that rejects a study may not know that it has never approved it.
	mayHaveRejected := own.no.typed > 0 || !h.strictUntil.Before(f.Proposal.Time)
	mayDoubt := mayHaveRejected && slices.ContainsFunc(h.gaps, func(gap period) bool { return !gap.to.Before(f.Proposal.Time) })
	if own.yes.typed == 0 && !mayDoubt {
		return b
	}
	b.most = f.Spec.Charge()

	// A home cannot pay for a deal that a restore has erased before any other hospital knew of it.
	sums := 0
	for round, at := range own.dealt {
		isSummed := slices.Contains(f.revealed[round], h.name)
		b.isDue = b.isDue || isSummed || !h.hasForgotten(at)
		if isSummed {
			sums++
		}
	}

	// Questions and a table's training pay sum by sum, and may end early. A restore refunds none of those that were revealed.
	for _, rho := range own.payments[:min(sums, len(own.payments))] {
		b.least.Rho = min(b.least.Rho+rho, b.most.Rho)
	}
	if paysAtOnce := b.most.Steps > 0 || f.Spec.Kind() != study.Questions; b.isDue && paysAtOnce {
		b.least = b.most
	}
	return b
}

// notePayments copies from a home's record what the witness cannot see, before a restore erases it.
func (s *schedule) notePayments(h *hospital) {
	events, err := record.Outline(h.dir)
	require.NoError(s.t, err)

	s.ledger.update(func() {
		for _, f := range s.ledger.studies {
			own := f.parts[h.name]
			var payments []float64
			for _, e := range events {
				switch {
				case e.Hash != f.id:
				case e.Kind == record.Began:
					own.snapshot = e.Table
				case e.Charge == record.SumCharge, e.Charge == record.StepCharge:
					payments = append(payments, e.Rho)
				}
			}
			if own != nil && len(payments) > len(own.payments) {
				own.payments = payments
			}
		}
	})
}

// checkCharges compares the record's charges for a study with its bill.
func (a *audit) checkCharges() {
	var paid float64
	var steps, lines int
	for _, e := range a.lines {
		if e.Kind != record.Cost || e.Reserved > 0 {
			continue
		}
		lines++
		paid += e.Rho
		if e.Sampled != nil {
			steps += e.Sampled.Steps
		}
	}

	b := a.billOf(a.hospital)
	a.expect(lines > 0 || !b.isDue, "its patients are in its sums, and the budget is not charged")
	a.expect(paid >= b.least.Rho*(1-rounding) && steps >= b.least.Steps, "it has cost %+v, but only ρ = %g and %d steps are charged",
		b.least, paid, steps)
	a.expect(paid <= b.most.Rho*(1+rounding) && steps <= b.most.Steps, "it has cost at most %+v, but ρ = %g and %d steps are charged",
		b.most, paid, steps)
}

// auditBudget returns an error unless what a home has spent lies between the totals of its bills.
func (s *schedule) auditBudget(h *hospital) error {
	s.notePayments(h)
	var least, most []privacy.Charge
	s.ledger.update(func() {
		for _, f := range s.ledger.studies {
			if b := f.billOf(h); b.most != (privacy.Charge{}) {
				least, most = append(least, b.least), append(most, b.most)
			}
		}
	})

	spent, err := budget.Spent(h.dir)
	if err != nil {
		return err
	}
	if spent < totalRho(least)*(1-rounding) || spent > totalRho(most)*(1+rounding) {
		return fmt.Errorf("%s has spent ρ = %g of its budget, want %g to %g", h.name, spent, totalRho(least), totalRho(most))
	}
	return s.auditCohort(h)
}

// totalRho adds up charges. With sampled steps among them, it returns the ρ that comes to the same ε.
func totalRho(charges []privacy.Charge) (rho float64) {
	for _, c := range charges {
		if c.Steps > 0 {
			return privacy.Rho(privacy.Compose(budget.Delta, charges...), budget.Delta)
		}
		rho += c.Rho
	}
	return rho
}
