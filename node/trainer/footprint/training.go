package footprint

import (
	"consilium/node/trainer"
	"consilium/protocol"
)

// Training is what a whole training costs each hospital, without the program's own time and without dropouts.
type Training struct {
	Seconds       float64
	Sent, Written int64 // bytes
}

// These constants are fitted to docs/reference/performance.md, which assumes a delay of 20 ms.
const (
	RoundDelay   = 0.1  // seconds of a round's messages
	BytesPerPeer = 10e3 // of signatures and keys in a round

	usualBandwidth = 100e6 / 8 // bytes a second
)

// Those for the disk are fitted to within a factor of 1.6, to models of 200 to 600,000 weights at four hospitals.
const (
	writtenPerSent  = 2.5   // a round keeps what it sends and receives, for restarts
	writtenPerWord  = 5     // bytes of the log of sums, and of its checkpoints
	writtenPerRound = 100e3 // bytes of small messages and of the status
)

// Written estimates the bytes that a round writes to disk, given those that it sends and the length of its update. A round that adds
// before it opens keeps only the update and the masked sum.
func Written(sent float64, length uint64, addsFirst bool) float64 {
	kept := writtenPerSent * sent
	if addsFirst {
		kept = 2 * 4 * float64(length)
	}
	return kept + writtenPerWord*float64(length) + writtenPerRound
}

// OfTraining estimates the cost of a plan over so many examples of all hospitals, including the short rounds of its evaluations.
func OfTraining(plan *trainer.Plan, scheme string, hybrid bool, t protocol.Thresholds, examples int) (cost Training) {
	sum := TrainingSum(plan)
	sum.Scheme = scheme
	sum.Hybrid = hybrid
	sum.Thresholds = t

	add := func(rounds int) {
		sent := float64(sum.Sent()) + BytesPerPeer*float64(t.Parties-1)
		cost.Seconds += float64(rounds) * (RoundDelay + sum.Seconds() + sent/usualBandwidth)
		cost.Sent += int64(float64(rounds) * sent)
		cost.Written += int64(float64(rounds) * Written(sent, sum.Length, sum.addsFirst()))
	}
	add(plan.RoundsFor(examples))

	const shortLength = 32
	sum.Length = shortLength
	add(plan.LastRoundFor(examples) - plan.RoundsFor(examples))
	return cost
}
