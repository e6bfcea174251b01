package pacing

import "slices"

// Numbering relates the two ways to number the rounds of a study. The protocol counts every attempt at any sum. The lines of progress
// count, from 1, only the rounds of training that have a sum. Retries, evaluations and votes depend on who is away, so the relation
// is known only as far as the study has come. The zero value has seen no round.
type Numbering struct {
	attempts []uint64 // rounds of the protocol that attempt a round of training, in ascending order
	sums     []uint64 // those of them that have a sum
}

// NoteTraining records that a round of the protocol attempts a round of training. It may be called more than once for a round.
func (n *Numbering) NoteTraining(round uint64) { n.attempts = withRound(n.attempts, round) }

// NoteSum records that a round of the protocol has a sum. It may be called more than once for a round.
func (n *Numbering) NoteSum(round uint64) {
	if n.Trains(round) {
		n.sums = withRound(n.sums, round)
	}
}

// Trains reports whether a round of the protocol attempts a round of training.
func (n *Numbering) Trains(round uint64) bool {
	_, found := slices.BinarySearch(n.attempts, round)
	return found
}

// Trained returns how many rounds of training were completed before a round of the protocol.
func (n *Numbering) Trained(round uint64) uint64 {
	count, _ := slices.BinarySearch(n.sums, round)
	return uint64(count)
}

// Locate returns the number that a round of training would have in the protocol if the rounds between it and round now were all
// rounds of training. So the result is below now if it has been completed, now if it is being attempted, and above now otherwise.
func (n *Numbering) Locate(training, now uint64) uint64 {
	trained := n.Trained(now)
	if training > trained && !n.Trains(now) {
		now++
	}
	return now + training - trained - 1
}

func withRound(rounds []uint64, round uint64) []uint64 {
	at, found := slices.BinarySearch(rounds, round)
	if found {
		return rounds
	}
	return slices.Insert(rounds, at, round)
}
