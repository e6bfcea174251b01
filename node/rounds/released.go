package rounds

import (
	"bytes"
	"encoding/json"

	"consilium/node/internal/released"
	"consilium/protocol"
)

// This file serves data of earlier releases of the software: the log of sums of 0.4.0, and the positions of tasks.

// asRelease040 makes the Apply of a training take a sum of release 0.4.0. The entries of that release name no computation. They
// cannot be mistaken for later ones: their fifth byte is the size of a word, 4 or 8.
func asRelease040(apply applyFunc) applyFunc {
	return func(state []byte, sum protocol.Vector) ([]byte, error) { return apply(released.Tag(state), sum) }
}

// witnessedAbsences reconstructs the absences of a task from the history of the rounds that this hospital finished. They are not
// part of a task's position: see Node.missingFrom. This hospital was itself missing from the rounds that it
// skipped, except perhaps from the first, in which it may have posted its update before it went offline.
func witnessedAbsences(history []byte, self protocol.Party, parties int) []Absence {
	var p position
	for line := range bytes.Lines(history) {
		var r RoundReport
		if json.Unmarshal(line, &r) != nil || r.Round < p.round { // torn by a crash, or repeated after one
			continue
		}

		if r.Round > p.round+1 {
			p.absences = append(p.absences, Absence{Party: self, From: p.round + 1, To: r.Round - 1})
		}
		if r.Round > p.round {
			p.round, p.tries = r.Round, 0
		}
		if r.Unopened != "" {
			p = p.again()
		} else {
			p = p.after(nil, protocol.AllOf(parties).Minus(protocol.NewSet(r.Included...)), 0)
		}
	}
	return p.absences
}
