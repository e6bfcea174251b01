package protocol

import (
	"fmt"
	"slices"
)

// This file has two parts. The first turns what a hospital observes into Evidence (accuse and the blame functions), which
// evidence_verify.go checks for third parties. The second holds the reasons for which a hospital refuses or delays its prevote on a valid
// proposal (objectsTo, censors, premature). These add to Tendermint, and keep a leader from choosing the set at will.

// EvidenceKind is the kind of Byzantine behaviour that an Evidence proves.
type EvidenceKind uint8

// Kinds of behaviour that no honest hospital shows, whatever it receives and however often it crashes.
const (
	Equivocation        EvidenceKind = iota + 1 // two different messages for one slot
	Malformed                                   // a message that no honest hospital signs
	BrokenCommitment                            // a commitment, and a deal that does not match it
	InvalidDeal                                 // a deal whose public part does not verify
	WrongOpening                                // an opening that does not verify
	InvalidAnswer                               // a deal, and a published part that does not belong to it or is not valid
	UnjustifiedProposal                         // a proposal without the attestations that it needs
	WrongResult                                 // a result, and those of f+1 others
	WrongSum                                    // sums of slices, and those of f+1 others that differ in one
)

var evidenceNames = [...]string{"", "equivocation", "malformed message", "broken commitment", "invalid deal", "wrong opening",
	"invalid answer", "unjustified proposal", "wrong result", "wrong sum of a slice"}

func (k EvidenceKind) String() string {
	if k >= 1 && int(k) < len(evidenceNames) {
		return evidenceNames[k]
	}
	return fmt.Sprintf("evidence kind %d", uint8(k))
}

// Evidence is a transferable proof that a hospital, Liar, was Byzantine in a round. Anybody who knows the roster can verify it. It
// never invalidates a certificate.
type Evidence struct {
	Kind        EvidenceKind
	Liar        Party
	Description Description
	Messages    []Message // in the order that the kind names, and then the messages that they refer to
	Parts       []Part    // content of these messages that was not inline
}

// accuse records evidence against a hospital and convicts it, at most once a round. The culprit's messages are stored and relayed,
// so that the others convict it too. Evidence that contains a private message convicts nobody: the others cannot see it, and this
// hospital would vote against every set that they vote for.
func (r *Round) accuse(kind EvidenceKind, culprit Party, messages ...Message) {
	if culprit == r.cfg.Self || r.convicted.Has(culprit) {
		return
	}

	if !slices.ContainsFunc(messages, func(m Message) bool { return m.For() != 0 }) {
		r.convicted.Add(culprit)
	} else if slices.ContainsFunc(r.evidence, func(e Evidence) bool { return e.Liar == culprit }) {
		return
	}

	r.evidence = append(r.evidence, Evidence{
		Kind:        kind,
		Liar:        culprit,
		Description: r.cfg.Description,
		Messages:    messages,
	})

	for _, m := range messages {
		if m.From == culprit && !r.hasMessage(&m) {
			r.storeConflict(m)
		}
	}
	r.changed = true
}

// validateProposals checks every proposal, including those on which this hospital does not vote. All hospitals must convict the
// leader of an unjustified proposal, or some would keep voting for sets with its deal and others for sets without it.
func (b *byzantineAgreement) validateProposals() {
	for _, v := range b.order {
		for _, p := range v.proposals {
			b.isValid(p)
		}
	}
}

// objectsTo reports whether to prevote nil on a fresh choice. The empty choice is refused unless the round has stalled here too. A
// set is refused if this hospital could not open it or does not admit it, if it censors a dealer, or if it includes a disputed
// dealer or a convicted one that it does not need.
func (b *byzantineAgreement) objectsTo(c choice) bool {
	r := b.r
	if c.aborts() {
		return !b.stalled() || !c.Holders.Within(r.freshAbstainers())
	}

	if b.lacksBoxes(c) || b.censors(c) || !r.admits(c.set()) || b.attests == r.attests && c.set().And(r.disputed(false)) != (Set{}) {
		return true
	}
	return c.set().And(b.attests.toExclude()) != (Set{}) && r.heldFor(b).Minus(r.convicted).Len() >= r.minSet
}

// lacksBoxes reports whether, with f = 0, this hospital lacks its part of a deal in the choice. Since nobody prevotes such a
// choice, a quorum holds all deals of a set before anyone locks on it, and the set can be opened even if dealers drop out. With f >
// 0 the complaints ensure this. A choice of masked updates is opened with the parts of the first agreement's deals.
func (b *byzantineAgreement) lacksBoxes(c choice) bool {
	if !b.r.usesBoxes || b.r.t.Liars > 0 {
		return false
	}
	if deals := b.r.dealAgreement(); b != deals {
		if deals.decided == nil {
			return true
		}
		c = *deals.decided
	}

	return slices.ContainsFunc(c.Included, func(e partyHash) bool {
		if int(e.Party) >= len(b.r.peers) { // the choice has not been validated yet
			return true
		}
		_, _, held := b.r.dealOf(e)
		return !held
	})
}

// censors reports whether a choice omits an eligible hospital: one that is neither convicted nor disputed, and whose deal enough
// holders attest. No single leader or attester may determine the set, because two sums of nearly the same step that differ in one
// hospital reveal its update. Omitting maskers may also leave too few survivors.
//
// Attestations reach hospitals at different times, so for liveness the rule lapses once every hospital has led a view. With f > 0
// it never lapses for a masker whose deal could be added to the choice without losing too many holders.
func (b *byzantineAgreement) censors(c choice) bool {
	if b.passesOver(c) && !b.allHaveLed() {
		return true
	}
	if c.presummed() {
		return false
	}

	r := b.r
	a := b.attests
	enough := func(included ...partyHash) bool { return a.holdersOf(included).Len() >= r.t.LeastHolders() }

	omitted := r.all.Minus(c.set()).Minus(r.convicted)
	if a == r.attests {
		omitted = omitted.Minus(r.disputed(true))
	}
	return slices.ContainsFunc(a.commonRoots(omitted), func(e partyHash) bool {
		return !b.allHaveLed() && enough(e) || b.phase == Mask && r.t.Liars > 0 && enough(append(slices.Clone(c.Included), e)...)
	})
}

// allHaveLed reports whether, since its last restart, this hospital has precommitted in a view of every leader while there was
// something to propose. Other views do not count, because a Byzantine hospital can claim to be in any view, and can make the others
// vote while they are still training.
func (b *byzantineAgreement) allHaveLed() bool { return b.led == b.r.all }

// hasChoice reports whether this hospital would have something to propose as the leader.
func (b *byzantineAgreement) hasChoice() bool {
	_, ok := b.attests.candidate()
	return ok || b.proposableSum() != nil || b.stalled()
}

// premature reports whether it is too early to vote on a fresh choice, so that a fast leader gains nothing by proposing before the
// objections are known. That is so while another set may have been decided on the fast path, while a relevant complaint may still
// be answered, and while the choice omits an expected hospital and attestations are still outstanding.
func (b *byzantineAgreement) premature(c choice) bool {
	r := b.r
	// own is the set that others may have decided on the fast path. A vote on another choice must wait. So must a vote on that
	// set itself, if it includes a convicted hospital and too few of the others attest it.
	if own, _ := b.attests.possiblyDecided(); own != nil && (!slices.Equal(own, c.Included) ||
		c.set().And(r.convicted) != (Set{}) && b.attests.holdersOf(own).Minus(r.convicted).Len() < r.t.LeastHolders()) {
		return true
	}

	if c.aborts() && !b.stalled() { // the leader may have heard a little earlier of a hospital that sits out or abstains
		if needs, due := r.needsSitter(); needs && !due || r.cfg.IdleTimeout > 0 && r.tooFewUpdatesPresent() {
			return true
		}
	}

	// With f = 0, wait while an included dealer may still answer a recent complaint. With f > 0, wait while an omitted one may.
	if b == r.dealAgreement() && !c.aborts() {
		included := c.set()
		awaited := false
		r.eachComplaint(func(by, about Party, _, young bool) {
			if r.t.Liars == 0 {
				awaited = awaited || young && included.Has(about) && !r.boxRelayable(by, about)
				return
			}
			awaited = awaited || young && !r.absent.Has(about) && !included.Has(about)
		})
		if awaited {
			return true
		}
	}

	// The agreement on deals expects all dealers. The one on masked updates expects the hospitals that joined.
	expected := r.expectedDeals()
	if b.attests != r.attests {
		expected = Set{}
		if joined := r.masking.join.decided; joined != nil {
			expected = joined.set()
		}
	}

	return !c.aborts() && b.attests.own() != nil && expected.Minus(c.set()).Minus(r.convicted) != (Set{}) &&
		!b.attests.complete(uint64(r.cfg.Description.Deadlines.Attest))
}

// publiclyInvalid returns the message of an invalid deal if a third party can verify the fault, because the deal has no private
// parts or its public part is invalid by itself.
func (r *Round) publiclyInvalid(p Party, d *dealState) (Message, bool) {
	if d.payload.Body.Private != (Hash{}) {
		ref := d.payload.Body.Part
		if ref == (Ref{}) {
			return Message{}, false
		}
		public := Body{
			Public: d.payload.Body.Public,
			Parts:  map[Party]Source{0: r.localContent(ref, d.payload.Body.Inline)},
			Name:   d.payload.Body.dealName(r.hash, p),
		}
		if public.Parts[0] == nil || !isInvalid(r.scheme.Check(p, public)) {
			return Message{}, false
		}
	}

	return r.dealMessage(p, d.root())
}

// dealMessage returns the message of the deal with this root.
func (r *Round) dealMessage(p Party, root Hash) (Message, bool) {
	return r.findMessage(p, Slot{Phase: Deal}, func(content any) bool {
		deal, ok := content.(dealPayload)
		return ok && deal.Body.root() == root
	})
}

// findMessage returns the message of p for a slot whose content satisfies match, searching conflicting messages too.
func (r *Round) findMessage(p Party, slot Slot, match func(content any) bool) (Message, bool) {
	if first, filled := r.peers[p].posts[slot.key()]; filled {
		if content, err := decodePayload(slot, first.message.Payload); err == nil && match(content) {
			return first.message, true
		}
	}

	for _, s := range r.peers[p].conflicts {
		if s.message.Slot == slot && s.content != nil && match(s.content) {
			return s.message, true
		}
	}
	return Message{}, false
}

// blameDealer records a deal that does not match its commitment.
func (r *Round) blameDealer(p Party, deal dealPayload) {
	root := deal.Body.root()
	committed, ok := r.findMessage(p, Slot{Phase: Commit}, func(content any) bool {
		c := content.(commitPayload).Commitment
		return c != commitment(r.hash, p, deal.Nonce, root)
	})

	dealt, found := r.findMessage(p, Slot{Phase: Deal}, func(content any) bool {
		d := content.(dealPayload)
		return d.Nonce == deal.Nonce && d.Body.root() == root
	})

	if ok && found {
		r.accuse(BrokenCommitment, p, committed, dealt)
	}
}

// blameOpener accuses the sender of a wrong opening. The evidence consists of the opening, the certified choice and the deals
// against which it fails to verify, or of the other openings if the scheme cannot verify one alone.
func (r *Round) blameOpener(p Party, c choice) {
	if _, ok := r.scheme.(OpeningsChecker); ok {
		r.blameByOthers(p)
		return
	}
	if _, ok := r.scheme.(OpeningChecker); !ok {
		return
	}

	opened := r.peers[p].posts[Slot{Phase: Open}.key()]
	decision, ok := r.agreement.decisionMessage()
	if !ok {
		return
	}
	messages := []Message{opened.message, decision}
	if r.masking != nil {
		// The opening is verified against the deals of all that joined, so c becomes that set. Any masked update of the sum names it,
		// and the first is included to tie the two sets together (see Evidence.verifyOpening).
		masked, ok := r.findMessage(c.Included[0].Party, Slot{Phase: Mask, Step: stepMasked}, func(content any) bool {
			return content.(maskedPayload).id() == c.Included[0].Hash
		})
		joined, known := r.masking.join.decisionMessage()
		if !ok || !known {
			return
		}
		messages = append(messages, masked, joined)
		c = *r.masking.join.decided
	}

	var parts []Part
	attach := func(h header, held Body) {
		if ref := h.Part; ref != (Ref{}) && h.Inline == nil {
			parts = append(parts, Part{ref, held.Parts[0]})
		}
	}
	attach(r.peers[p].opening.payload.Body, *r.peers[p].opening.held)
	for _, e := range c.Included {
		m, ok := r.dealMessage(e.Party, e.Hash)
		post, public, _ := r.dealOf(e)
		if !ok || !public {
			return
		}
		messages = append(messages, m)
		attach(r.peers[e.Party].deal.payload.Body, post.Body)
	}

	r.accuse(WrongOpening, p, messages...)
	r.attachParts(p, parts...)
}

// blameByOthers accuses the sender of an opening that is inconsistent with the other openings, which form the evidence.
func (r *Round) blameByOthers(p Party) {
	slot := Slot{Phase: Open}
	messages := []Message{r.peers[p].posts[slot.key()].message}
	var parts []Part
	for _, post := range append([]Post{{p, *r.peers[p].opening.held}}, r.openingsOf(r.usableOpeners())...) {
		h := r.peers[post.From].opening.payload.Body
		if ref := h.Part; ref != (Ref{}) && h.Inline == nil {
			parts = append(parts, Part{ref, post.Body.Parts[0]})
		}
		if post.From != p {
			messages = append(messages, r.peers[post.From].posts[slot.key()].message)
		}
	}

	r.accuse(WrongOpening, p, messages...)
	r.attachParts(p, parts...)
}

// minWitnesses returns how many hospitals must sign the same result to prove a different one wrong. Among f+1 one is honest. With f
// = 0 it takes two, since a single witness could be the faulty machine.
func (t Thresholds) minWitnesses() int { return max(2, t.Liars+1) }

// blameResult accuses a hospital whose result differs from this hospital's, once enough witnesses have signed the latter.
func (r *Round) blameResult(p Party) {
	slot := Slot{Phase: Combine}
	if len(r.peers[p].results) == 0 || r.result.hash == (Hash{}) {
		return
	}
	if wrong := r.peers[p].results[0]; wrong.Reason != "" || wrong.Sum == r.result.hash {
		return
	}

	messages := []Message{r.peers[p].posts[slot.key()].message}
	for _, other := range r.resultSenders().Parties() {
		if r.peers[other].results[0].Sum == r.result.hash && len(messages) <= r.t.minWitnesses() {
			messages = append(messages, r.peers[other].posts[slot.key()].message)
		}
	}

	if len(messages) == r.t.minWitnesses()+1 {
		r.accuse(WrongResult, p, messages...)
	}
}

// attachParts adds content to the latest evidence, if that is against the culprit and has none yet.
func (r *Round) attachParts(culprit Party, parts ...Part) {
	last := len(r.evidence) - 1
	if last >= 0 && r.evidence[last].Liar == culprit && r.evidence[last].Parts == nil {
		r.evidence[last].Parts = parts
	}
}
