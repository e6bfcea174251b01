package sweep

import (
	"cmp"
	"slices"
	"time"

	"consilium/protocol"
	"consilium/testnet/availability"
)

// A study is paused while fewer hospitals are online than its round needs, or while the round waits for particular hospitals that
// are offline, such as those that hold the shares of the agreed set.

// The causes of a pause.
const (
	lacksQuorum = iota // more hospitals are away than the federation tolerates
	needsMore          // the round needs more than a quorum, as some of nnet need all
	lacksHolder        // the round needs particular hospitals
	prepares           // a private training waits for all before its first gradient
	causes
)

// demand is how many hospitals a round needs online, from the time at which it begins.
type demand struct {
	from      time.Duration
	hospitals int
	inRetry   int // fewer in a private training, whose first attempt at a step asks for nearly all of the last set
}

// wait is what a hospital of the running round, or of the one before, was waiting for after a silence.
type wait struct {
	at time.Duration
	by protocol.Party
	protocol.Status
}

func (s *simulation) demandOfRunning() demand {
	needed := s.Thresholds.Parties - s.Thresholds.Missing()
	d := demand{from: s.now, hospitals: needed, inRetry: needed}
	if step := s.positions[s.running()].step; step.Contributors() == (protocol.Set{}) {
		d.hospitals = max(needed, s.roundConfig(s.running()).Description.SmallestSet())
		d.inRetry = max(needed, step.RoundConfig(s.Study, s.Thresholds, 1).Description.SmallestSet())
	}
	return d
}

// pauses returns the pauses up to now, and their total length by cause. The run must have its hospitals' absences.
func (s *simulation) pauses() (pauses []availability.Interval, waited [causes]time.Duration) {
	// A change takes effect at its time. A wait holds until the next change of any other kind, which may end it.
	type change struct {
		at    time.Duration
		apply func()
	}
	online := protocol.AllOf(len(s.Hospitals))
	needed := 0
	blocked := false
	var awaited protocol.Set

	var changes []change
	for i, h := range s.run.Hospitals {
		hospital := protocol.NewSet(protocol.Party(i + 1))
		for _, absence := range h.Absences {
			changes = append(changes,
				change{absence.From, func() { online = online.Minus(hospital) }},
				change{absence.To, func() {
					online = online.Or(hospital)
					blocked = false
				}})
		}
	}
	for _, d := range s.demands {
		changes = append(changes, change{d.from, func() {
			needed = d.hospitals
			awaited = protocol.Set{}
			blocked = false
		}})
	}
	for _, w := range s.waits {
		changes = append(changes, change{w.at, func() {
			if online.Has(w.by) {
				blocked = protocol.NewSet(w.Waiting...).And(online).Len() < w.Needed
				awaited = w.Awaited
			}
		}})
	}
	changes = append(changes, change{s.now, func() {}})
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.at, b.at) })

	for i, c := range changes[:len(changes)-1] {
		c.apply()
		until := changes[i+1].at
		switch {
		case !awaited.Within(online):
			waited[prepares] += until - c.at
		case online.Len() < needed && needed > s.Thresholds.Parties-s.Thresholds.Missing():
			waited[needsMore] += until - c.at
		case online.Len() < needed:
			waited[lacksQuorum] += until - c.at
		case blocked && online.Len() < len(s.Hospitals):
			waited[lacksHolder] += until - c.at
		default:
			continue
		}
		pauses = append(pauses, availability.Interval{From: c.at, To: until})
	}
	return availability.Union(pauses), waited
}
