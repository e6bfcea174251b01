package rounds

import (
	"cmp"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/budget"
	"consilium/protocol"
)

// NoisyQuestions is the work of a study that asks questions with noise, which the node adds.
type NoisyQuestions struct {
	Ask       *analysis.Noisy
	Rows      *table.Table
	Hospitals int // in the roster: all are in every sum
}

var _ Work = NoisyQuestions{}

// Start returns empty knowledge.
func (q NoisyQuestions) Start() ([]byte, error) { return analysis.Known{}.MarshalBinary() }

// Next returns the sum that the questions need.
func (q NoisyQuestions) Next(state []byte) (Step, bool, error) {
	parts, err := q.parts(state)
	step := Step{
		Name:     "ask",
		Limit:    analysis.Limit,
		Smallest: q.Hospitals,
		Noisy:    true,
	}
	for _, p := range parts {
		step.Length += p.Length
	}
	return step, step.Length > 0, err
}

// Update returns this hospital's part, without noise.
func (q NoisyQuestions) Update(state []byte) (protocol.Vector, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	return q.Ask.Add(known, q.Rows), nil
}

// Apply returns what is known after the sum.
func (q NoisyQuestions) Apply(state []byte, sum protocol.Vector) ([]byte, error) {
	return afterSum(state, func(known analysis.Known) (analysis.Known, error) { return q.Ask.Take(known, sum) })
}

func (q NoisyQuestions) parts(state []byte) ([]analysis.Hidden, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	return q.Ask.Next(known), nil
}

// hide adds this hospital's noise to its update. The seed depends on the study, so no two studies share noise, and only a restart
// within one study repeats it. Questions pay for each sum before it leaves; a training has paid when it began.
func (n *Node) hide(state []byte, update protocol.Vector) error {
	q, asks := n.cfg.Work.(NoisyQuestions)
	study := n.cfg.Study.Hash()
	if !asks || n.cfg.Sums == nil {
		return n.hospital.AddNoise(study, state, update)
	}

	// A study that is started by hand can be restarted on another table. Equal answers must not show that the same patients are in
	// it.
	table, err := n.cfg.Sums.content()
	if err != nil {
		return err
	}
	var sum budget.Sum
	purpose := protocol.Digest("consilium/noise of a table/1", study[:], []byte(table))
	if sum.Name, err = n.hospital.DrawNoise(purpose, state, update); err != nil {
		return err
	}

	parts, err := q.parts(state)
	if err != nil {
		return err
	}
	for _, p := range parts {
		sum.Rho += p.Cost
	}
	fresh, err := budget.Fresh(n.hospital.Home, []budget.Sum{sum})
	if err != nil || len(fresh) == 0 {
		return err
	}
	return n.paying(func(c budget.Cost) error { return budget.PayFor(n.hospital.Home, c, fresh) })
}

// chargeBudget takes the cost of a training with noise from the budget of this home, before it computes anything. It does so once,
// unless the study is restarted or resumed with another table. Invented rows, and those of a testnet, cost nothing. Questions pay
// for each sum (see hide), but a restored home that resumes them cannot know for which, and pays for all.
func (n *Node) chargeBudget() error {
	if n.cfg.Study.Privacy == nil || n.cfg.Sums == nil || !n.more || n.aborted != nil {
		return nil
	}

	if _, asks := n.cfg.Work.(NoisyQuestions); asks {
		if _, err := os.Stat(n.paidFile()); err != nil || n.recall == nil {
			return nil
		}
		return n.paying(func(c budget.Cost) error {
			c.Rho = n.cfg.Study.Cost()
			return budget.Recall(n.hospital.Home, c)
		})
	}

	return n.paying(func(c budget.Cost) error {
		c.Rho = n.cfg.Study.Cost()
		if paid, err := os.ReadFile(n.paidFile()); err == nil && string(paid) == c.Hash+" "+c.Table {
			return nil
		}
		return budget.Pay(n.hospital.Home, c)
	})
}

func (n *Node) paidFile() string { return filepath.Join(n.dir, budget.PaidFile) }

// paying leaves a mark in the study's folder when it is paid, so that a line cut from the record is missed.
func (n *Node) paying(pay func(budget.Cost) error) error {
	content, err := n.cfg.Sums.content()
	if err != nil {
		return err
	}
	c := budget.Cost{Study: n.cfg.Study.Name, Hash: cmp.Or(n.cfg.Recorded, n.cfg.Study.Hash()).String(), Table: content}
	if err := pay(c); err != nil {
		return err
	}
	return durable.WriteFile(n.paidFile(), []byte(c.Hash+" "+c.Table), 0o600)
}
