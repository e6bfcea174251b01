package rounds

import (
	"cmp"
	"encoding/binary"

	"consilium/node/budget"
	"consilium/node/driver"
	"consilium/protocol"
)

// This file adds all noise, and charges all costs. It goes by the terms of a step alone, so no kind of work can forget either.

// Contributor computes what a hospital sends. Every node has one, and so have those who check or simulate its sums.
type Contributor struct {
	StudyWork
	Study protocol.Hash
	Key   noiseKey
	Sums  *Sums // whose table enters the draws; nil without one

	pay func(budget.Charge) error // nil outside a node
}

// noiseKey derives a hospital's secret samples and noise. A node.Hospital and an identity.Identity are both one.
type noiseKey interface {
	SampleSeed(purpose protocol.Hash, state []byte) ([32]byte, error)
	DrawNoise(purpose protocol.Hash, state []byte, update protocol.Vector) (name string, err error)
}

// Update returns the hospital's update with its share of the noise. The noise also depends on the state and the update, so it is only
// ever repeated on the same values, after a restart.
func (c Contributor) Update(a driver.Attempt) (protocol.Vector, error) {
	if !a.Step.Noisy {
		return c.StudyWork.Update(a.State, Draw{})
	}

	purpose, err := c.purpose(a)
	if err != nil {
		return nil, err
	}
	seed, err := c.Key.SampleSeed(purpose, a.State)
	if err != nil {
		return nil, err
	}
	update, err := c.StudyWork.Update(a.State, Draw{Seed: seed, Surplus: a.Surplus})
	if err != nil || a.Step.Noise == driver.NoNoise {
		return update, err
	}

	noise, err := c.Key.DrawNoise(purpose, a.State, update)
	if err == nil && a.Step.Noise == driver.NoiseOfTable && c.Sums != nil && c.pay != nil {
		err = c.pay(budget.Sum(noise, a.Step.Cost))
	}
	return update, err
}

// purpose names an attempt's sample and noise. Its bytes must never change, or a round that is resumed after an upgrade would reveal one
// sum under two noises.
func (c Contributor) purpose(a driver.Attempt) (_ protocol.Hash, err error) {
	if a.Step.Noise == driver.NoiseOfStudy || a.Step.Noise == driver.NoiseOfTable && c.Sums == nil {
		return c.Study, nil
	}

	// A study that was started by hand can be restarted on another table, and equal answers must not disclose that its patients are the same.
	var table string
	if c.Sums != nil {
		table, err = c.Sums.content()
	}
	if a.Step.Noise == driver.NoiseOfTable {
		return protocol.Digest("consilium/noise of a table/1", c.Study[:], []byte(table)), err
	}

	// A retry has the same state but a new round, and draws afresh. So does an update at another scale.
	purpose := protocol.Digest("consilium/sampled round/1", c.Study[:], binary.BigEndian.AppendUint64(nil, a.Round), []byte(table))
	if a.Surplus > 0 {
		purpose = protocol.Digest("consilium/surplus/1", purpose[:], binary.BigEndian.AppendUint64(nil, uint64(a.Surplus)))
	}
	return purpose, err
}

// chargeBudget is called before anything is computed, with the coming step. A training whose steps have their own costs reserves them all,
// and any other training pays in full: once, unless it is resumed on another table. Questions pay for each sum, when it gets its noise.
//
// A restored home cannot know which sums it has sent, and pays for all until the study has ended.
func (p *part) chargeBudget(step driver.Step, restored bool) error {
	switch asks := step.Noise == driver.NoiseOfTable; {
	case p.Study.Privacy == nil, asks && !restored:
		return nil
	case asks:
		if begun, err := budget.Paid(p.hospital.Home, p.dir()); err != nil || !begun {
			return err
		}
		return p.pay(budget.Rest())
	case step.Cost == 0:
		return p.pay(budget.Whole())
	case restored:
		return p.pay(budget.Rest())
	}
	return p.pay(budget.Reservation(p.hospital.Name(p.hospital.Self)))
}

// Pay charges a step of a training that has its own cost. A hospital that misses a step pays nothing for it, since that sum depends on its
// patients only through earlier ones.
func (g guard) Pay(a driver.Attempt) error {
	if a.Step.Cost == 0 {
		return nil
	}
	return g.pay(budget.Step(a.Step.Charged, a.Step.Cost))
}

func (p *part) pay(charge budget.Charge) error {
	table, err := p.Sums.content()
	if err != nil {
		return err
	}

	s := p.Study
	bill := budget.Bill{
		Study:      s.Name,
		Hash:       cmp.Or(p.Recorded, s.Hash()).String(),
		Table:      table,
		Patients:   p.Patients,
		Charge:     s.Charge(),
		PerExample: s.ProtectsExamples(),
	}
	return bill.Pay(p.hospital.Home, p.dir(), charge)
}
