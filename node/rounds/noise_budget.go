package rounds

import (
	"cmp"

	"consilium/node/budget"
	"consilium/node/internal/charges"
)

// chargeBudget charges a training with differential privacy to the home's budget, before anything is computed. It does so once,
// unless the study is resumed on another table. Synthetic rows and testnets cost nothing. Questions are charged for each sum (see
// addNoise), but a restored home that resumes them cannot know which were paid, and is charged for all.
func (n *Node) chargeBudget() error {
	if n.cfg.Study.Privacy == nil || n.cfg.Sums == nil || !n.more || n.aborted != nil {
		return nil
	}
	bill, err := n.bill()
	if err != nil {
		return err
	}

	home := n.hospital.Home
	if _, asks := n.cfg.Work.(NoisyQuestions); !asks {
		return bill.PayOnce(home, n.dir) // a training is paid for as a whole
	}
	if n.recovery == nil { // not a restored home
		return nil
	}
	if begun, err := charges.Paid(home, n.dir); err != nil || !begun { // questions that had not begun are charged sum by sum
		return err
	}
	// A restored home has resumed its questions. Recall charges what the record lacks of their full cost.
	return charges.InRun(n.dir, bill.Hash, bill.Table, func(string) error { return bill.Recall(home) })
}

// chargeSum charges one sum of a study with questions, unless the record has paid for that very noise.
func (n *Node) chargeSum(sum budget.Sum) error {
	fresh, err := budget.Fresh(n.hospital.Home, []budget.Sum{sum})
	if err != nil || len(fresh) == 0 {
		return err
	}

	bill, err := n.bill()
	if err != nil {
		return err
	}
	return charges.InRun(n.dir, bill.Hash, bill.Table, func(string) error {
		return budget.PayFor(n.hospital.Home, budget.Cost{Study: bill.Study, Hash: bill.Hash, Table: bill.Table}, fresh)
	})
}

func (n *Node) bill() (budget.Bill, error) {
	s := n.cfg.Study
	table, err := n.cfg.Sums.content()
	return budget.Bill{Study: s.Name, Hash: cmp.Or(n.cfg.Recorded, s.Hash()).String(), Table: table, Charge: s.Charge()}, err
}
