package testnet

import (
	"consilium/protocol/protocoltest"
	"consilium/testnet/rig"
)

// A fault such as kill:west@train3+2 counts the rounds of training. Which rounds of the protocol those are shows only as the study
// runs, so such a fault is translated anew in each round.

// noteTraining records that a hospital has come to a round of training.
func (n *network) noteTraining(round uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.numbering.NoteTraining(round)
}

// seenFrom returns a fault with the numbers of the protocol, to be compared with the given round only. The caller holds the network's
// lock.
func (n *network) seenFrom(round uint64, f *protocoltest.Fault) protocoltest.Fault {
	seen := *f
	if f.Training {
		seen.Round = n.numbering.Locate(f.Round, round)
	}
	return seen
}

// trainingRoundOf returns the round of training that a round attempts or precedes, for the events of a fault that counts so. For other
// faults it returns 0. The caller holds the network's lock.
func (n *network) trainingRoundOf(f *protocoltest.Fault, round uint64) uint64 {
	if !f.Training {
		return 0
	}
	return n.numbering.Trained(round) + 1
}

// trainingAt returns how far the training has come in a round. The caller holds the network's lock.
func (n *network) trainingAt(round uint64) rig.TrainingProgress {
	return rig.TrainingProgress{
		Trained:   n.numbering.Trained(round),
		Trains:    n.numbering.Trains(round),
		IsNetwork: n.scenario.workload.traits().asks,
	}
}
