package rounds

import (
	"cmp"

	"consilium/node/budget"
)

// chargeBudget charges a training with differential privacy to the home's budget, before anything is computed. It does so once,
// unless the study is resumed on another table. Synthetic rows and testnets cost nothing. Questions are charged for each sum (see
// addNoise), but a restored home that resumes them cannot know which were paid, and is charged for all.
func (p *part) chargeBudget(restored bool) error {
	if p.Study.Privacy == nil {
		return nil
	}
	bill, err := p.bill()
	if err != nil {
		return err
	}

	home := p.hospital.Home
	if _, asks := p.Work.(NoisyQuestions); !asks {
		return bill.PayOnce(home, p.dir()) // a training is paid for as a whole
	}
	if !restored {
		return nil
	}
	if begun, err := budget.Paid(home, p.dir()); err != nil || !begun { // questions that had not begun are charged sum by sum
		return err
	}
	// A restored home has resumed its questions. Recall charges what the record lacks of their full cost.
	return budget.InRun(p.dir(), bill.Hash, bill.Table, func(string) error { return bill.Recall(home) })
}

// chargeSum charges one sum of a study with questions, unless the record has paid for that very noise.
func (p *part) chargeSum(sum budget.Sum) error {
	fresh, err := budget.Fresh(p.hospital.Home, []budget.Sum{sum})
	if err != nil || len(fresh) == 0 {
		return err
	}

	bill, err := p.bill()
	if err != nil {
		return err
	}
	return budget.InRun(p.dir(), bill.Hash, bill.Table, func(string) error {
		return budget.PayFor(p.hospital.Home, budget.Cost{Study: bill.Study, Hash: bill.Hash, Table: bill.Table}, fresh)
	})
}

func (p *part) bill() (budget.Bill, error) {
	s := p.Study
	table, err := p.Sums.content()
	return budget.Bill{Study: s.Name, Hash: cmp.Or(p.Recorded, s.Hash()).String(), Table: table, Charge: s.Charge()}, err
}
