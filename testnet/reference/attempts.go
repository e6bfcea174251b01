package reference

import (
	"slices"

	"consilium/protocol/spdz"
	"consilium/protocol/spdz/learning"
	"consilium/sharing/wide"
)

// Attempts follows the computations of a training on secret shares. Every one after the first resumes from a checkpoint. With the
// hospitals' seeds they can be replayed in the clear, bit for bit.
type Attempts []*attempt

// attempt is one computation of a committee.
type attempt struct {
	name    [32]byte
	plan    *learning.Plan
	members []int                 // the hospitals, in the order of their parties
	seeds   [][wide.SeedSize]byte // by party; known if the hospitals run in this process
	first   int                   // rounds finished when its training began; −1: it has not

	// These are party 1's costs when the training began, before the model was opened, and at the end.
	before, after, end spdz.Cost
}

// Note records a hospital's progress and its latest seed. plan and members are those of the current committee. It reports whether
// the moment is the first of a resumed computation.
func (all *Attempts) Note(m learning.Moment, plan *learning.Plan, members []int, hospital int, seed [wide.SeedSize]byte) (resumed bool) {
	i := slices.IndexFunc(*all, func(a *attempt) bool { return a.name == m.Run })
	if i < 0 {
		i = len(*all)
		resumed = i > 0
		seeds := make([][wide.SeedSize]byte, 1+len(members))
		*all = append(*all, &attempt{name: m.Run, plan: plan, members: members, seeds: seeds, first: -1})
	}

	a := (*all)[i]
	party := 1 + slices.Index(a.members, hospital)
	a.seeds[party] = seed
	// All parties pass the same moments, so the costs are taken from one of them.
	if party != 1 {
		return resumed
	}

	// Round 0 shares the rows, rounds 1 to Epochs train, and the round after them opens the model.
	if a.first < 0 && m.Round > 0 {
		a.first = m.Round - 1
		a.before = m.Cost
	}
	if m.Round == a.plan.Training.Epochs+1 && m.Phase == learning.PhaseOpen {
		a.after = m.Cost
	}
	a.end = m.Cost
	return resumed
}

// Replayed returns the computations that reached the training.
func (all Attempts) Replayed() (list []learning.Replayed) {
	for _, a := range all {
		if a.first >= 0 {
			list = append(list, learning.Replayed{Plan: a.plan, Seeds: a.seeds, First: a.first})
		}
	}
	return list
}

// Cost returns the communication rounds of all computations, and the rounds and bytes per epoch of the last that finished training.
func (all Attempts) Cost() (rounds int, roundsPerEpoch, bytesPerEpoch float64) {
	for _, a := range all {
		rounds += a.end.Rounds
		if epochs := float64(a.plan.Training.Epochs - a.first); a.after.Rounds > 0 && epochs > 0 {
			roundsPerEpoch = float64(a.after.Rounds-a.before.Rounds) / epochs
			bytesPerEpoch = float64(a.after.Bytes-a.before.Bytes) / epochs
		}
	}
	return rounds, roundsPerEpoch, bytesPerEpoch
}
