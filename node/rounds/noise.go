package rounds

import (
	"encoding/binary"
	"errors"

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
	return q.Ask.Next(known), q.Ask.CheckResumable(known)
}

// sampler is a Work whose noisy steps are sums over secret random samples of the patients. For these steps the node calls
// UpdateSampled in place of Update.
type sampler interface {
	UpdateSampled(state []byte, seed [32]byte) (protocol.Vector, error)
}

// surplusSampler is a sampler that can size its noise for a larger set than the study's smallest.
type surplusSampler interface {
	sampler
	UpdateWithSurplus(state []byte, seed [32]byte, surplus int) (protocol.Vector, error)
}

// noisyUpdate returns this hospital's update in a round, with its noise.
func (p *part) noisyUpdate(round uint64, state []byte, surplus int) (protocol.Vector, error) {
	if _, samples := p.Work.(sampler); !samples {
		update, err := p.Work.Update(state)
		if err != nil {
			return nil, err
		}
		return update, p.addNoise(state, update)
	}

	// A restart repeats the sample and the noise of its round. A retry has the same state but a new round number, and draws both
	// afresh, as does a run on another table.
	table := ""
	var err error
	if p.Sums != nil {
		if table, err = p.Sums.content(); err != nil {
			return nil, err
		}
	}
	return SampledUpdate(p.Work, p.hospital, SamplePurpose(p.Study.Hash(), round, table), state, surplus)
}

// noiseKey derives a hospital's secret samples and noise. A node.Hospital and an identity.Identity are both one.
type noiseKey interface {
	SampleSeed(purpose protocol.Hash, state []byte) ([32]byte, error)
	AddNoise(purpose protocol.Hash, state []byte, update protocol.Vector) error
}

// SampledUpdate returns a hospital's update, with its noise, in a round of a training by DP-SGD. surplus is 0 or, in the first attempt
// at a step, its [Step.Surplus]. Nodes call it themselves; it is exported for checking their sums.
func SampledUpdate(w Work, key noiseKey, purpose protocol.Hash, state []byte, surplus int) (update protocol.Vector, err error) {
	// An update at another scale must not repeat the sample and the noise.
	if surplus > 0 {
		purpose = protocol.Digest("consilium/surplus/1", purpose[:], binary.BigEndian.AppendUint64(nil, uint64(surplus)))
	}
	seed, err := key.SampleSeed(purpose, state)
	if err != nil {
		return nil, err
	}

	if work, sizes := w.(surplusSampler); sizes && surplus > 0 {
		update, err = work.UpdateWithSurplus(state, seed, surplus)
	} else if work, samples := w.(sampler); samples {
		update, err = work.UpdateSampled(state, seed)
	} else {
		err = errors.New("the study's work draws no samples of patients")
	}
	if err != nil {
		return nil, err
	}

	// The noise is calibrated to the hospitals with patients alone, so a helper's would only cost accuracy.
	if program, trains := w.(External); trains && program.Helps() {
		return update, nil
	}
	if network, trains := w.(interface{ needsNoise(state []byte) bool }); trains && !network.needsNoise(state) {
		return update, nil
	}
	return update, key.AddNoise(purpose, state, update)
}

// SamplePurpose names the round for which a hospital draws a sample and its noise. table is the [Sums.Content] of the hospital, and
// empty if it has no Sums.
func SamplePurpose(study protocol.Hash, round uint64, table string) protocol.Hash {
	return protocol.Digest("consilium/sampled round/1", study[:], binary.BigEndian.AppendUint64(nil, round), []byte(table))
}

// addNoise adds this hospital's share of the noise to its update. The seed depends on the study, the state and the update, so
// noise is only ever repeated on the same values, after a restart. Questions are charged for each sum before it leaves; the training
// of a task was charged when it began.
func (p *part) addNoise(state []byte, update protocol.Vector) error {
	q, asks := p.Work.(NoisyQuestions)
	study := p.Study.Hash()
	if !asks || p.Sums == nil {
		return p.hospital.AddNoise(study, state, update)
	}

	table, err := p.Sums.content()
	if err != nil {
		return err
	}
	noise, err := p.hospital.DrawNoise(NoisePurpose(study, table), state, update)
	if err != nil {
		return err
	}

	parts, err := q.parts(state)
	if err != nil {
		return err
	}
	rho := 0.0
	for _, hidden := range parts {
		rho += hidden.Cost
	}

	bill, err := p.bill()
	if err != nil {
		return err
	}
	return bill.Pay(p.hospital.Home, p.dir(), budget.Sum(noise, rho))
}

// NoisePurpose names the noise of [NoisyQuestions] on a table, given its [Sums.Content]. A study that was started by hand can be restarted
// on another table, and equal answers must not disclose that its patients are the same.
func NoisePurpose(study protocol.Hash, table string) protocol.Hash {
	return protocol.Digest("consilium/noise of a table/1", study[:], []byte(table))
}
