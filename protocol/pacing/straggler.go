package pacing

import (
	"time"

	"consilium/protocol"
)

// A hospital that keeps missing the deadline for training would cost the others that deadline in every round. So each node stops
// waiting for it, and grants it the full wait again with exponential back-off. Like any timeout this affects liveness only: the
// straggler still votes and opens, and its update counts whenever it comes in time.
const (
	maxMisses  = 2  // deadlines in a row that are waited out
	maxBackOff = 32 // rounds
)

// backOff is the record of one hospital's missed deadlines. The zero value has none.
type backOff struct {
	misses  int
	skipped uint64 // length of the latest back-off, in rounds
	resume  uint64 // the first round that waits again
}

// miss records that a round has waited in vain.
func (b *backOff) miss(round uint64) {
	if b.misses++; b.misses < maxMisses {
		return
	}

	b.skipped = min(max(2, 2*b.skipped), maxBackOff)
	b.resume = round + 1 + b.skipped

	// A round is delayed if any one node waits. Nodes that began to count at different rounds, as after a restart, meet at the same
	// multiples.
	if b.skipped == maxBackOff {
		b.resume = (round/maxBackOff + 1) * maxBackOff
	}
}

// withBackOff corrects the set of absent hospitals for those that have missed a deadline: it adds those whose wait is skipped, and
// removes those that are granted it.
func (p *Pacer) withBackOff(absent, offline protocol.Set) protocol.Set {
	if !p.round.Step.Training {
		return absent
	}

	var stragglers, skipped protocol.Set
	for _, party := range p.others {
		if b := p.backOffs[party]; b.misses > 0 && !offline.Has(party) {
			stragglers.Add(party)
			if p.round.Description.Round < b.resume {
				skipped.Add(party)
			}
		}
	}

	absent = absent.Minus(stragglers)
	if skipped.Len() > 0 && p.round.suffice(p.lastIncluded.Minus(absent).Minus(skipped)) {
		return absent.Or(skipped)
	}
	return absent
}

// suffice reports whether the updates of these hospitals make an admissible sum. A retry shows that they did not. Config.Admits is not
// asked, because a node's guard takes a refusal for a reason to give up the study.
func (r *Round) suffice(set protocol.Set) bool {
	set = set.Minus(r.Barred)
	return r.Tries == 0 && set.Len() >= r.Description.SmallestSet() && r.Required.Within(set)
}

// End counts the deadlines that hospitals have missed in a round that has ended with this outcome and status.
func (p *Pacer) End(o protocol.Outcome, status protocol.Status, offline protocol.Set, now time.Duration) {
	if o.Unopened != "" || p.round.Step.Optional {
		return
	}
	p.lastIncluded = protocol.NewSet(o.Included...)

	// The margin allows for a program that the straggler's own node has stopped at the deadline.
	d := &p.round.Description
	deadline := p.tick * time.Duration(max(d.Deadlines.Commit, d.Deadlines.Training))
	margin := deadline / 10
	overdue := now-p.began >= deadline-margin

	for _, party := range p.others {
		b := &p.backOffs[party]
		waitedOut := overdue && p.waits.waited[party] >= margin
		switch {
		case p.lastIncluded.Has(party) || offline.Has(party): // one that restarts may have been repaired
			*b = backOff{}
		case d.Round < b.resume:
		case status.Abstained.Has(party) && !waitedOut: // it has answered in time
			*b = backOff{}
		case waitedOut || b.misses > 0:
			b.miss(d.Round)
		}
	}
}
