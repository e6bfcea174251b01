package protocol

import "slices"

// Forge returns a validly signed message that conflicts with m, for a Byzantine hospital in a simulation. Its payload is garbage,
// or one that an honest hospital could have sent in another situation. pick selects among the forgeries, and vote is the value of a
// forged vote. Forge returns false if m does not decode.
func Forge(m Message, d Description, signer Signer, pick uint64, vote Hash) (Message, bool) {
	content, err := decodePayload(m.Slot, m.Payload)
	if err != nil {
		return m, false
	}

	// pick is a random number. Its residues and bits only choose among the variants, here and in the forged methods.
	flip := func(h Hash) Hash { h[0] ^= 1; return h }
	if pick%16 == 15 {
		content = garbage{byte(pick >> 8), 2, 3}
	}

	switch p := content.(type) {
	case describePayload:
		p.Key = slices.Clone(p.Key)
		if pick%4 == 0 {
			p.Key = p.Key[1:] // no key
		} else {
			p.Key[0] ^= 1
		}
		content = p
	case commitPayload:
		p.Commitment = flip(p.Commitment)
		content = p
	case listPayload:
		content = listPayload{forgePartyHashes(p.Commitments, pick)}
	case dealPayload:
		content = p.forged(pick)
	case boxPayload:
		content = p.forged(pick)
	case answerPayload:
		p.Membership.Salt = flip(p.Membership.Salt)
		content = p
	case attestPayload:
		content = attestPayload{forgePartyHashes(p.Held, pick), p.Claim}
	case proposalPayload:
		content = p.forged(d.SmallestSet(), pick)
	case maskedPayload:
		content = p.forged(pick)
	case votePayload:
		content = votePayload{vote}
	case openPayload:
		if pick%2 == 0 {
			p.Set = flip(p.Set)
		} else {
			p.Body.Public = append(slices.Clone(p.Body.Public), 1)
		}
		content = p
	case sumPayload:
		p.Roots = slices.Clone(p.Roots)
		p.Roots[int(pick/2)%len(p.Roots)][0] ^= 1
		content = p
	case presumPayload:
		content = p.forged(pick)
	case holdsSumPayload:
		content = holdsSumPayload{flip(p.Choice)}
	case resultPayload:
		if pick%2 == 0 {
			content = resultPayload{Reason: "the others are to blame"}
		} else {
			content = resultPayload{Sum: flip(p.Sum)}
		}
	}

	return Resigned(m, content.(payload).encode(), d, signer), true
}

// FalseUpdate returns a copy of an update whose first value is out of range, by more than the honest updates can cancel.
func FalseUpdate(update Vector, d Description) Vector {
	update = slices.Clone(update)
	update[0] = 2 * int64(d.Limit) * int64(d.Thresholds.Parties)
	return update
}

// garbage is a payload of arbitrary bytes.
type garbage []byte

func (g garbage) encode() []byte { return g }

// forgePartyHashes drops or alters one entry of a list.
func forgePartyHashes(list []partyHash, pick uint64) []partyHash {
	if len(list) == 0 {
		return nil
	}
	list = slices.Clone(list)
	i := int(pick/2) % len(list)
	if pick%2 == 0 {
		return slices.Delete(list, i, i+1)
	}
	list[i].Hash[0] ^= 1
	return list
}

// forged withholds the content, or returns a deal that does not match its commitment.
func (p dealPayload) forged(pick uint64) dealPayload {
	switch {
	case pick%3 == 0 && p.Body.Inline != nil:
		p.Body.Inline = nil
	case pick%3 == 1:
		p.Nonce[0] ^= 1
	default:
		p.Body.Public = append(slices.Clone(p.Body.Public), 1)
	}
	return p
}

// forged returns a box that does not decrypt, or a reference to a box that nobody can serve.
func (p boxPayload) forged(pick uint64) boxPayload {
	if len(p.Inline) > 0 && pick%2 == 0 {
		p.Inline = slices.Clone(p.Inline)
		p.Inline[0] = append(slices.Clone(p.Inline[0]), 1)
		return p
	}
	p.Ref.Root[0] ^= 1
	p.Inline = nil
	return p
}

// forged returns an update that is masked for another set, or a reference to content that nobody can serve. Merely changing the
// content would give another valid update.
func (p maskedPayload) forged(pick uint64) maskedPayload {
	if pick%2 == 0 {
		p.Joined[0] ^= 1
		return p
	}
	p.Body.Part.Root[0] ^= 1
	p.Body.Inline = nil
	return p
}

// forged alters the root of one slice, or omits a hospital from the set of a later attempt.
func (p presumPayload) forged(pick uint64) presumPayload {
	if members := p.Set.Parties(); len(members) > 0 && pick%2 == 1 {
		p.Set = p.Set.Minus(NewSet(members[int(pick/2)%len(members)]))
		return p
	}
	p.Roots = slices.Clone(p.Roots)
	p.Roots[int(pick/2)%len(p.Roots)][0] ^= 1
	return p
}

// forged returns another set that the same attestations allow, the empty choice, the same set with too few attestations, or a
// proposal that cites prevotes that were never cast.
func (p proposalPayload) forged(smallest int, pick uint64) proposalPayload {
	switch included := p.Choice.Included; {
	case p.Choice.aborts():
		p.Roots = []partyHash{{Party: 1}}
	case pick%16 == 10:
		return proposalPayload{} // to end the round
	case pick>>40%2 == 1 && p.ValidView == 0: // fewer holders, which leaves the ID unchanged
		p.Choice.Holders = NewSet(p.Choice.Holders.Parties()[1:]...)
	case pick%4 == 0:
		p.Attests = p.Attests[:len(p.Attests)-1]
	case pick%4 == 1 && p.ValidView == 0:
		p.ValidView = 1
	case len(included) > smallest:
		i := int(pick/4) % len(included)
		p.Choice.Included = slices.Delete(slices.Clone(included), i, i+1)
	default:
		p.Choice.Holders = NewSet(p.Choice.Holders.Parties()[1:]...)
	}
	return p
}

// IsVote reports whether a message is a vote in one of the agreements of a round.
func IsVote(m Message) bool {
	return (m.Slot.Phase == Agree || m.Slot.Phase == Mask) && (m.Slot.Step == stepPrevote || m.Slot.Step == stepPrecommit)
}

// ProposedSet returns the ID of the set that a message proposes, or false if the message is no proposal.
func ProposedSet(m Message) (Hash, bool) {
	if m.Slot.Phase != Agree && m.Slot.Phase != Mask || m.Slot.Step != stepPropose {
		return Hash{}, false
	}
	p, err := decodeProposal(m.Payload)
	if err != nil {
		return Hash{}, false
	}
	return p.Choice.id(m.Description), true
}
