package driver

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
func (n *Node) withBackOff(absent protocol.Set) protocol.Set {
	if !n.isTrainingStep() {
		return absent
	}

	var stragglers, skipped protocol.Set
	offline := n.hospital.Offline()
	for _, p := range n.hospital.Others() {
		if b := n.backOffs[p]; b.misses > 0 && !offline.Has(p) && n.admits(p) {
			stragglers.Add(p)
			if n.round < b.resume {
				skipped.Add(p)
			}
		}
	}

	absent = absent.Minus(stragglers)
	if skipped.Len() > 0 && n.suffice(n.lastIncluded.Minus(absent).Minus(skipped)) {
		return absent.Or(skipped)
	}
	return absent
}

func (n *Node) isTrainingStep() bool {
	return n.study.TrainingStep != "" && n.step.Name == n.study.TrainingStep
}

// suffice reports whether the updates of these hospitals make an admissible sum. A retry shows that they did not. The guard's Admits
// is not asked, because it takes a refusal for a reason to give up the study.
func (n *Node) suffice(set protocol.Set) bool {
	r := n.session.Round()
	set = set.Minus(n.rule.Barred)
	return r != nil && n.tries == 0 && set.Len() >= r.Described().SmallestSet() && n.rule.Required.Within(set)
}

// countMisses updates the records with a round that has ended.
func (n *Node) countMisses(o protocol.Outcome, status protocol.Status) {
	if o.Unopened != "" || n.step.IsOptional() {
		return
	}
	n.lastIncluded = protocol.NewSet(o.Included...)

	// The margin allows for a program that the straggler's own node has stopped at the deadline.
	deadline := n.study.Tick * time.Duration(max(n.study.Deadlines.Commit, n.study.Deadlines.Training))
	margin := deadline / 10
	overdue := time.Since(n.started) >= deadline-margin

	offline := n.hospital.Offline()
	for _, p := range n.hospital.Others() {
		b := &n.backOffs[p]
		waitedOut := overdue && n.waits.waited[p] >= margin
		switch {
		case n.lastIncluded.Has(p) || offline.Has(p): // one that restarts may have been repaired
			*b = backOff{}
		case n.round < b.resume:
		case status.Abstained.Has(p) && !waitedOut: // it has answered in time
			*b = backOff{}
		case waitedOut || b.misses > 0:
			b.miss(n.round)
		}
	}
}
