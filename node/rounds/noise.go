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

// NoisyQuestions is the Work of statistical questions under differential privacy. The node adds the noise.
type NoisyQuestions struct {
	Ask       *analysis.Noisy
	Rows      *table.Table
	Hospitals int // in the roster: all are in every sum
}

var _ Work = NoisyQuestions{}

// Start returns a state in which nothing is known.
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

// Update returns this hospital's contribution, before noise.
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
		return update, n.addNoise(state, update)
	}

	// A restart repeats the sample and the noise of its round. A retry has the same state but a new round number, and draws both
	// afresh, as does a run on another table.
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

// addNoise adds this hospital's share of the noise to its update. The seed depends on the study, so no two studies share noise, and
// only a restart within one study repeats it. Questions are charged for each sum before it leaves; a training was charged when it
// began.
func (n *Node) addNoise(state []byte, update protocol.Vector) error {
	q, asks := n.cfg.Work.(NoisyQuestions)
	study := n.cfg.Study.Hash()
	if !asks || n.cfg.Sums == nil {
		return n.hospital.AddNoise(study, state, update)
	}

	// A study that was started by hand can be restarted on another table. The noise depends on the table, so that equal answers
	// cannot disclose that its patients are the same.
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

// chargeBudget charges a training with differential privacy to the home's budget, before anything is computed. It does so once,
// unless the study is resumed on another table. Synthetic rows and testnets cost nothing. Questions are charged for each sum (see
// addNoise), but a restored home that resumes them cannot know which were paid, and is charged for all.
func (n *Node) chargeBudget() error {
	if n.cfg.Study.Privacy == nil || n.cfg.Sums == nil || !n.more || n.aborted != nil {
		return nil
	}

	if _, asks := n.cfg.Work.(NoisyQuestions); asks {
		if _, err := os.Stat(n.paidFile()); err != nil || n.recovery == nil {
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

// paying calls pay with the study's bill, and then leaves a mark in the study's folder, by which a charge that was cut from the
// audit record can be detected.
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
