package live

import (
	"fmt"
	"slices"

	"consilium/node/rounds"
	"consilium/node/trainer"
	"consilium/protocol"
	"consilium/testnet/rig"
)

// maxPosts limits the posts that are kept of one hospital in one round. A round without a quorum can vote for ever.
const maxPosts = 300

// round is what the nodes have reported of one round of the protocol.
type round struct {
	number uint64
	rig.RoundStart
	title   string // as people count it; empty until a node has reported a phase
	gives   string // what its sum is for, if that is not evident
	repeats int    // earlier attempts at its sum
	trains  int    // the round of training that it completes, or 0
	posts   map[protocol.Party][]*post
	agreed  protocol.Set        // the certified set; empty before there is one
	holders protocol.Set        // the hospitals that have finished the round
	report  *rounds.RoundReport // of the first of them
	struck  protocol.Set        // the hospitals that dropped out while it ran

	isRestored bool // from an earlier run of the testnet, whose posts the nodes repeat
}

// post is a message of a hospital.
type post struct {
	rig.Post
	id    int
	from  protocol.Party
	round *round
}

// stepMaskedUpdate is the step of phase Mask in which the wire format of package protocol carries the update.
const stepMaskedUpdate = 3

// isUpdate reports whether a post carries a hospital's hidden update, or a share of it.
func (p *post) isUpdate() bool {
	if p.round.Scheme == protocol.SchemeMasked {
		return p.Slot.Phase == protocol.Mask && p.Slot.Step == stepMaskedUpdate
	}
	return p.Slot.Phase == protocol.Deal
}

// attachedSize returns the bytes of the ciphertexts or partial decryptions that were too large for the message, and that peers fetch
// by the checksum in it. It is known only under scheme paillier.
func (p *post) attachedSize() int {
	content := map[protocol.Slot]int{{Phase: protocol.Deal}: p.round.DealSize, {Phase: protocol.Open}: p.round.OpeningSize}[p.Slot]
	if content <= p.Size {
		return 0
	}
	return content
}

// column returns the phase under which the page files a post.
func (p *post) column() protocol.Phase {
	switch phase := p.Slot.Phase; {
	case phase == protocol.Mask && !p.isUpdate(): // votes on who masks, and the lists of masked updates
		return protocol.Agree
	case phase == protocol.Commit && p.round.Scheme != protocol.SchemePaillier: // it still trains, or abstains
		return protocol.Describe
	case phase == protocol.Check:
		// Requests for missing shares are part of confirming what has arrived.
		return protocol.Attest
	default:
		return phase
	}
}

// method returns the round's scheme, or hybridPaillier.
func (r *round) method() string {
	if r.Hybrid {
		return hybridPaillier
	}
	return r.Scheme
}

// postsIn returns a hospital's posts in one column, in the order in which it sent them.
func (r *round) postsIn(from protocol.Party, column protocol.Phase) []*post {
	return slices.DeleteFunc(slices.Clone(r.posts[from]), func(p *post) bool { return p.column() != column })
}

func (r *round) hasUpdateOf(p protocol.Party) bool {
	return slices.ContainsFunc(r.posts[p], (*post).isUpdate)
}

// moment says how far a hospital has come in the round.
func (r *round) moment(p protocol.Party) string {
	switch {
	case r.holders.Has(p):
		return "after " + r.name()
	case r.agreed.Has(p):
		return "in " + r.name() + ", after its update was in the agreed set"
	case r.hasUpdateOf(p):
		return "in " + r.name() + ", after it had posted its update"
	}
	return "in " + r.name() + ", before it had posted its update"
}

// name returns the title for the middle of a sentence.
func (r *round) name() string { return lowerFirst(r.title) }

// setTitle names the round, given the one before it, which may be nil. People count rounds of training, of which trained have begun.
// The other sums prepare or evaluate one, or answer questions.
func (r *round) setTitle(e *rig.PhaseEntry, before *round, trained int) {
	r.trains, r.gives = e.Trains, e.Purpose.Gives
	switch {
	case e.Trains > 0:
		r.title = fmt.Sprintf("Round %d", e.Trains)
	case e.Purpose.Of > 0:
		r.title = fmt.Sprintf("Preparation %d of %d", e.Purpose.Number, e.Purpose.Of)
	case trained > 0:
		r.title = fmt.Sprintf("The test after round %d", trained)
	default:
		r.title = fmt.Sprintf("Sum %d", r.number+1)
	}

	if before != nil && before.isRepeated() {
		r.repeats = before.repeats + 1
		r.title += fmt.Sprintf(" (attempt %d)", r.repeats+1)
	}
}

func (r *round) lacksSum() bool { return r.report != nil && r.report.Unopened != "" }

// isRepeated reports whether the round has ended without a sum that the study needs. It can do without its metrics.
func (r *round) isRepeated() bool { return r.lacksSum() && !trainer.SumsMetrics(r.report.Step) }

// describeFailure completes a sentence that begins with a round without a sum.
func (r *round) describeFailure() string {
	text := fmt.Sprintf("has no sum, because the updates of fewer than %d hospitals arrived.", r.Updates)
	if r.IsNoisy {
		text += fmt.Sprintf(" Its noise was shared among %d hospitals, so a sum of fewer would have too little.", r.Updates)
	}
	if r.isRepeated() {
		text += " It is repeated."
	}
	return text
}
