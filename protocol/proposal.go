package protocol

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// choice is what a round agrees on: the holders, which hold every included deal and will open, and the deals in the sum, by root.
type choice struct {
	Holders  Set     // in an empty choice: hospitals without an update, if that is why
	Included []named // ascending by party
	Sums     []Hash  // roots of the slices of their masked sum, if the holders hold that instead of the updates
}

// presummed reports whether the included updates were added up before the agreement.
func (c choice) presummed() bool { return len(c.Sums) > 0 }

// aborts reports whether the choice ends the round without a set. Then no hospital has opened one, and none ever will.
func (c choice) aborts() bool { return len(c.Included) == 0 }

func (c choice) encode() []byte {
	holders := c.Holders.Parties()
	b := binary.BigEndian.AppendUint16(nil, uint16(len(holders)))
	for _, p := range holders {
		b = p.Append(b)
	}
	b = appendNamed(b, c.Included)
	if c.presummed() {
		b = appendHashes(b, c.Sums)
	}
	return b
}

func decodeChoice(data []byte) (c choice, err error) {
	r := reader{data: data}
	last := Party(0)
	for range r.count(MaxParties) {
		p := r.party()
		if r.err == nil && p <= last {
			r.fail("holders are not in ascending order")
		}
		if r.err != nil {
			break
		}
		c.Holders.Add(p)
		last = p
	}
	c.Included = r.named()
	if r.err == nil && len(r.data) > 0 {
		c.Sums = r.roots()
	}
	return c, r.end()
}

// id returns the name of the choice in votes, openings and the certificate. A set has the same name with any holders.
func (c choice) id(description Hash) Hash {
	if !c.aborts() {
		c.Holders = Set{}
	}
	return Digest("consilium/set/1", description[:], c.encode())
}

func (c choice) set() Set {
	var s Set
	for _, e := range c.Included {
		s.Add(e.Party)
	}
	return s
}

// proposalPayload is a leader's proposal, with the signed attestations that justify it. The attestations of a hundred hospitals
// have to fit into one message. So each is a row of bits over one table of roots.
type proposalPayload struct {
	ValidView uint32 // 1 + the view whose prevotes carry it, 0 for a fresh value
	Choice    choice
	Roots     []named // ascending by party, then by hash
	Attests   []attestRow
}

type attestRow struct {
	From      Party
	View      uint32
	Held      []byte // bit i: the sender attests Roots[i]
	Signature []byte
	Claim     claim // of a sliced round, as long in all rows
}

// maxRoots limits the table to two roots for each dealer.
const maxRoots = 2 * MaxParties

func (p proposalPayload) encode() []byte {
	b := binary.BigEndian.AppendUint32(nil, p.ValidView)
	b = appendBytes(b, p.Choice.encode())
	b = appendNamed(b, p.Roots)
	b = binary.BigEndian.AppendUint16(b, uint16(len(p.Attests)))
	for _, row := range p.Attests {
		b = row.From.Append(b)
		b = binary.BigEndian.AppendUint32(b, row.View)
		b = append(b, row.Held...)
		b = append(b, row.Signature...)
	}
	if len(p.Attests) > 0 && len(p.Attests[0].Claim) > 0 {
		b = append(b, uint8(len(p.Attests[0].Claim)))
		for _, row := range p.Attests {
			b = append(b, row.Claim...)
		}
	}
	return b
}

func decodeProposal(data []byte) (p proposalPayload, err error) {
	r := reader{data: data}
	p.ValidView = r.uint32()
	encoded := r.bytes(MaxMessage)
	if r.err != nil {
		return p, r.err
	}
	if p.Choice, err = decodeChoice(encoded); err != nil {
		return p, err
	}
	for range r.count(maxRoots) {
		e := named{r.party(), r.hash()}
		if last := len(p.Roots) - 1; r.err == nil && (e.Party < 1 || last >= 0 && !before(p.Roots[last], e)) {
			r.fail("roots are not in ascending order")
		}
		if r.err != nil {
			return p, r.err
		}
		p.Roots = append(p.Roots, e)
	}
	for range r.count(MaxParties) {
		row := attestRow{
			From:      r.party(),
			View:      r.uint32(),
			Held:      r.take((len(p.Roots) + 7) / 8),
			Signature: r.take(SignatureSize),
		}
		if r.err != nil {
			return p, r.err
		}
		p.Attests = append(p.Attests, row)
	}
	if len(p.Attests) > 0 && r.err == nil && len(r.data) > 0 {
		size := int(r.uint8())
		if size == 0 {
			r.fail("claims of no bytes")
		}
		for i := range p.Attests {
			p.Attests[i].Claim = r.claim(size)
		}
	}
	return p, r.end()
}

func before(a, b named) bool {
	return a.Party < b.Party || a.Party == b.Party && bytes.Compare(a.Hash[:], b.Hash[:]) < 0
}

// attestation returns the message that a row represents.
func (p proposalPayload) attestation(slot Slot, row attestRow, description Hash, round uint64) Message {
	var held []named
	for i, e := range p.Roots {
		if row.Held[i/8]>>(i%8)&1 == 1 {
			held = append(held, e)
		}
	}
	slot.View = row.View
	return Message{
		Round:       round,
		Description: description,
		From:        row.From,
		Slot:        slot,
		Payload:     attestPayload{held, row.Claim}.encode(),
		Signature:   row.Signature,
	}
}

// justified checks a proposal in the agreement of its phase.
func (p proposalPayload) justified(d Description, hash Hash, phase Phase, signed func(Message) bool) bool {
	c, t := p.Choice, d.Thresholds
	all := AllOf(t.Parties)
	if c.aborts() {
		idle := c.Holders == Set{} || c.Holders.Within(all) && t.Parties-c.Holders.Len() < d.SmallestSet()
		return len(p.Attests) == 0 && len(p.Roots) == 0 && !c.presummed() && idle
	}
	if c.Holders.Len() < t.LeastHolders() || !c.Holders.Within(all) ||
		len(c.Included) < d.SmallestSet() || !c.set().Within(all) {
		return false
	}
	if c.presummed() {
		return p.justifiesPresum(d, hash, phase, signed)
	}

	slicing, claims := d.slicingAt(d.attestSlot(phase)), make([]claim, t.Parties+1)
	var attesting Set
	for _, row := range p.Attests {
		if row.From < 1 || !all.Has(row.From) {
			return false
		}
		m := p.attestation(d.attestSlot(phase), row, hash, d.Round)
		content, err := decodeAttest(m.Payload)
		if err != nil || !slicing.fits(content.Claim) || !attestsAll(content, c.Included) || !signed(m) {
			return false
		}
		attesting.Add(row.From)
		claims[row.From] = content.Claim
	}
	return c.Holders.Within(attesting) && len(slicing.uncovered(c.Holders, func(p Party) claim { return claims[p] })) == 0
}

// choiceNamed returns the choice with this name from the first of these messages. That is a proposal of it or, without a vote, an
// attestation.
func choiceNamed(messages []Message, description, id Hash) (c choice, err error) {
	if len(messages) == 0 {
		return c, errors.New("the set is missing")
	}
	content, err := decodePayload(messages[0].Slot, messages[0].Payload)
	if err != nil {
		return c, err
	}
	switch p := content.(type) {
	case proposalPayload:
		c = p.Choice
	case attestPayload:
		c.Included = p.Held
	}
	if c.aborts() || c.id(description) != id {
		return c, errors.New("the opening is of another set")
	}
	return c, nil
}
