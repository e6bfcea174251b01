package driver

import (
	"bytes"
	"encoding/json"

	"consilium/protocol"
)

// Released keeps choices of earlier releases that show on the wire or on disk, so that hospitals which finish the same round before
// and after an upgrade reach the same position. A new kind of study leaves it zero.
type Released struct {
	StepSuffix       string // follows the name of each step, so that no deal of another release is summed with ours
	FirstSlicing     bool   // scheme.Sliced decides whether to slice, unless the values wrap
	ReplicatesSlices bool   // the slices of every update are replicated instead of added first, unless the values wrap
	LocalAbsences    bool   // the position has no absences, and each hospital knows only those that it has witnessed
}

// witnessedAbsences reconstructs the absences from the history of the rounds that this hospital finished, for
// Released.LocalAbsences. This hospital was itself missing from the rounds that it skipped,
// except perhaps from the first, in which it may have posted its update before it went offline.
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
			p.round = r.Round
			p.tries = 0
		}
		if r.Unopened != "" {
			p = p.again()
		} else {
			p = p.after(nil, protocol.AllOf(parties).Minus(protocol.NewSet(r.Included...)), 0)
		}
	}
	return p.absences
}
