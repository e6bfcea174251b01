package rounds

import (
	"cmp"

	"consilium/node/budget"
	"consilium/node/driver"
)

// chargeBudget is called before anything is computed. A table's training reserves its cost, and any other training pays in full: once,
// unless it is resumed on another table. Questions are charged for each sum (see addNoise). Synthetic rows cost nothing.
//
// A restored home cannot know which sums it has sent, and pays for all until the study has ended.
func (p *part) chargeBudget(restored bool) error {
	if p.Study.Privacy == nil {
		return nil
	}
	bill, err := p.bill()
	if err != nil {
		return err
	}

	home := p.hospital.Home
	_, asks := p.Work.(NoisyQuestions)
	_, paysByStep := p.stepCost(1)
	charge := budget.Whole()
	switch {
	case asks && !restored:
		return nil
	case asks:
		if begun, err := budget.Paid(home, p.dir()); err != nil || !begun {
			return err
		}
		charge = budget.Rest()
	case paysByStep && restored:
		charge = budget.Rest()
	case paysByStep:
		charge = budget.Reservation(p.hospital.Name(p.hospital.Self))
	}
	return bill.Pay(home, p.dir(), charge)
}

// stepCost returns the ρ of the step with a number. It reports false unless the study pays for each step.
func (p *part) stepCost(number int) (rho float64, paysByStep bool) {
	if w, trains := p.Work.(PrivateNetwork); trains {
		return w.Network.StepCost(number)
	}
	return 0, false
}

// Pay charges a step of a table's training. A hospital that misses a step pays nothing for it, since that sum depends on its patients
// only through earlier ones.
func (g guard) Pay(a driver.Attempt) error {
	number := a.Step.Charged
	rho, paysByStep := g.stepCost(number)
	if !paysByStep {
		return nil
	}

	bill, err := g.bill()
	if err != nil {
		return err
	}
	return bill.Pay(g.hospital.Home, g.dir(), budget.Step(number, rho))
}

func (p *part) bill() (budget.Bill, error) {
	s := p.Study
	table, err := p.Sums.content()
	return budget.Bill{
		Study:      s.Name,
		Hash:       cmp.Or(p.Recorded, s.Hash()).String(),
		Table:      table,
		Patients:   p.Patients,
		Charge:     s.Charge(),
		PerExample: s.ProtectsExamples(),
	}, err
}
