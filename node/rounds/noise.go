package rounds

import (
	"cmp"
	"encoding/binary"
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

// sampler is a Work whose noisy steps are sums over secret random samples of the patients. For these steps the node calls
// UpdateSampled in place of Update.
type sampler interface {
	UpdateSampled(state []byte, seed [32]byte) (protocol.Vector, error)
}

// noisyUpdate returns this hospital's update in a round, with its noise.
func (n *Node) noisyUpdate(round uint64, state []byte) (protocol.Vector, error) {
	work, samples := n.cfg.Work.(sampler)
	if !samples {
		update, err := n.cfg.Work.Update(state)
		if err != nil {
			return nil, err
		}
		return update, n.hide(state, update)
	}

	// A restart repeats the sample and the noise of its round. A retry has the same state and another number, and draws both anew,
	// as does a run on another table.
	table, err := "", error(nil)
	if n.cfg.Sums != nil {
		if table, err = n.cfg.Sums.content(); err != nil {
			return nil, err
		}
	}
	purpose := SamplePurpose(n.cfg.Study.Hash(), round, table)

	seed, err := n.hospital.SampleSeed(purpose, state)
	if err != nil {
		return nil, err
	}
	update, err := work.UpdateSampled(state, seed)
	if err != nil {
		return nil, err
	}
	return update, n.hospital.AddNoise(purpose, state, update)
}

// SamplePurpose names the round for which a hospital draws a sample and its noise. table is the checksum of the hospital's table, and
// empty in a testnet, which repeats the draws to check the sums.
func SamplePurpose(study protocol.Hash, round uint64, table string) protocol.Hash {
	return protocol.Digest("consilium/sampled round/1", study[:], binary.BigEndian.AppendUint64(nil, round), []byte(table))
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
	return n.paying(func(b budget.Bill) error {
		return budget.PayFor(n.hospital.Home, budget.Cost{Study: b.Study, Hash: b.Hash, Table: b.Table}, fresh)
	})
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
		return n.paying(func(b budget.Bill) error { return b.Recall(n.hospital.Home) })
	}

	return n.paying(func(b budget.Bill) error {
		if paid, err := os.ReadFile(n.paidFile()); err == nil && string(paid) == b.Hash+" "+b.Table {
			return nil
		}
		return b.Pay(n.hospital.Home)
	})
}

func (n *Node) paidFile() string { return filepath.Join(n.dir, budget.PaidFile) }

// paying leaves a mark in the study's folder when it is paid, so that a line cut from the record is missed.
func (n *Node) paying(pay func(budget.Bill) error) error {
	content, err := n.cfg.Sums.content()
	if err != nil {
		return err
	}
	s := n.cfg.Study
	b := budget.Bill{Study: s.Name, Hash: cmp.Or(n.cfg.Recorded, s.Hash()).String(), Table: content, Charge: s.Charge()}
	if err := pay(b); err != nil {
		return err
	}
	return durable.WriteFile(n.paidFile(), []byte(b.Hash+" "+b.Table), 0o600)
}
