package protocol

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// choice is the value of an agreement: the deals or masked updates in the sum, by root, and the holders that attest all of them.
// The empty choice ends the round without a sum.
type choice struct {
	Holders  Set         // in an empty choice: the hospitals that abstained, if that is the reason
	Included []partyHash // ascending by party
	Sums     []Hash      // roots of the slices of their masked sum, if the holders hold that instead of the updates
}

// presummed reports whether the included updates were added up before the agreement.
func (c choice) presummed() bool { return len(c.Sums) > 0 }

// aborts reports whether the choice is empty. Once that is decided, no set of the round has been or will be opened.
func (c choice) aborts() bool { return len(c.Included) == 0 }

func (c choice) encode() []byte {
	holders := c.Holders.Parties()
	b := binary.BigEndian.AppendUint16(nil, uint16(len(holders)))
	for _, p := range holders {
		b = p.Append(b)
	}
	b = appendPartyHashes(b, c.Included)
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

	c.Included = r.partyHashes()
	if r.err == nil && len(r.data) > 0 {
		c.Sums = r.roots()
	}
	return c, r.end()
}

// id identifies the choice in votes, openings and the certificate. The holders of a non-empty choice are only its justification,
// and do not affect the ID.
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

// proposalPayload is a leader's proposal with the signed attestations that justify it. Each is compressed to a bitmap over one
// shared table of roots, so that those of a hundred hospitals fit into one message.
type proposalPayload struct {
	ValidView uint32 // 1 + the paper's validRound, so 0 for a fresh choice
	Choice    choice
	Roots     []partyHash // ascending by party, then by hash
	Attests   []attestRow
}

// attestRow is one compressed attestation in a proposal.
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
	b = appendPartyHashes(b, p.Roots)
	b = binary.BigEndian.AppendUint16(b, uint16(len(p.Attests)))

	for _, row := range p.Attests {
		b = row.From.Append(b)
		b = binary.BigEndian.AppendUint32(b, row.View)
		b = append(b, row.Held...)
		b = append(b, row.Signature...)
	}

	// Only a sliced round has claims. They form an optional last field: their common length, and then one claim for each row.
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
		e := partyHash{r.party(), r.hash()}
		if last := len(p.Roots) - 1; r.err == nil && (e.Party < 1 || last >= 0 && !lessPartyHash(p.Roots[last], e)) {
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

func lessPartyHash(a, b partyHash) bool {
	return a.Party < b.Party || a.Party == b.Party && bytes.Compare(a.Hash[:], b.Hash[:]) < 0
}

// attestation expands a row into the message that its signature covers.
func (p proposalPayload) attestation(slot Slot, row attestRow, description Hash, round uint64) Message {
	var held []partyHash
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

// justified is the external validity predicate of the agreement in the given phase. A non-empty choice needs enough deals and
// enough holders, each with a signed attestation of all those deals, and enough replicas of every slice. An empty choice carries no
// attestations, and may list abstainers only if they leave too few hospitals for a sum.
func (p proposalPayload) justified(d Description, hash Hash, phase Phase, signed func(Message) bool) bool {
	c := p.Choice
	t := d.Thresholds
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

	// Rebuild each attestation from its row, and verify its signature and that it lists all included deals.
	slicing := d.slicingAt(d.attestSlot(phase))
	claims := make([]claim, t.Parties+1)
	var attesting Set
	var m Message
	var content attestPayload
	for i, row := range p.Attests {
		if row.From < 1 || !all.Has(row.From) {
			return false
		}

		// Most rows attest the same as the one before, and share its payload and that payload's hash.
		if i == 0 || !bytes.Equal(row.Held, p.Attests[i-1].Held) || !bytes.Equal(row.Claim, p.Attests[i-1].Claim) {
			m = p.attestation(d.attestSlot(phase), row, hash, d.Round)
			m.payloadHash()
			var err error
			if content, err = decodeAttest(m.Payload); err != nil || !slicing.fits(content.Claim) || !attestsAll(content, c.Included) {
				return false
			}
		}

		m.From = row.From
		m.Slot.View = row.View
		m.Signature = row.Signature
		if !signed(m) {
			return false
		}
		attesting.Add(row.From)
		claims[row.From] = content.Claim
	}
	return c.Holders.Within(attesting) && len(slicing.uncovered(c.Holders, func(p Party) claim { return claims[p] })) == 0
}

// choiceWithID extracts a choice from the first message, which is a proposal or, on the fast path, an attestation. It returns an
// error unless the choice has the given ID.
func choiceWithID(messages []Message, description, id Hash) (c choice, err error) {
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
