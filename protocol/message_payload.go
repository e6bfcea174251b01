package protocol

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sort"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Steps of phases that have several messages.
const (
	stepCommitment uint8 = 0 // Commit: the sender's own commitment
	stepList       uint8 = 1 // Commit: the commitments that the sender holds
	stepTraining   uint8 = 2 // Commit: the sender is still training, and will commit later

	stepDeal uint8 = 0 // Deal: the deal itself
	stepBox  uint8 = 1 // Deal: a box for the subject; view 1 is its retransmission to all

	stepAnswer uint8 = 0 // Check: the subject's part, published in answer to its complaint
	stepReject uint8 = 1 // Check: the subject's retransmitted box is invalid, like the first

	stepPropose   uint8 = 0 // agreements
	stepPrevote   uint8 = 1
	stepPrecommit uint8 = 2

	stepSum uint8 = 1 // Combine: sums of slices

	stepMasked       uint8 = 3 // Mask: an update, masked for the hospitals that joined
	stepAttestMasked uint8 = 4 // Mask: the masked updates that the sender holds
	stepPresum       uint8 = 5 // Mask: the sender's slices of the masked sum
	stepHoldsSum     uint8 = 6 // Mask: the masked sum that the sender holds
	stepRollCall     uint8 = 7 // Mask: the sender takes part in a later attempt at the masked sum
)

// payload is the content of a message.
type payload interface{ encode() []byte }

// messageType describes one kind of message, and the slots that it fills.
type messageType struct {
	phase   Phase
	step    uint8
	hasView bool        // the slot has a view or a sequence number
	subject subjectRule // whether the slot names a hospital
	decode  func([]byte) (payload, error)
}

// subjectRule says whether the slot of a message type has a Subject.
type subjectRule uint8

const (
	noSubject subjectRule = iota
	needsSubject
	optionalSubject
)

// messageTypes lists all kinds of message. No others can be sent.
var messageTypes = []messageType{
	{Describe, 0, false, noSubject, decoder(decodeDescribe)},
	{Commit, stepCommitment, false, noSubject, decoder(decodeCommit)},
	{Commit, stepList, false, noSubject, decoder(decodeList)},
	{Commit, stepTraining, false, noSubject, decoder(decodeTraining)},
	{Deal, stepDeal, false, noSubject, decoder(decodeDeal)},
	{Deal, stepBox, true, needsSubject, decoder(decodeBox)},
	{Check, stepAnswer, false, needsSubject, decoder(decodeAnswer)},
	{Check, stepReject, false, needsSubject, decoder(decodeReject)},
	{Attest, 0, true, noSubject, decoder(decodeAttest)},
	{Mask, stepPropose, true, noSubject, decoder(decodeProposal)},
	{Mask, stepPrevote, true, noSubject, decoder(decodeVote)},
	{Mask, stepPrecommit, true, noSubject, decoder(decodeVote)},
	{Mask, stepMasked, false, noSubject, decoder(decodeMasked)},
	{Mask, stepAttestMasked, true, noSubject, decoder(decodeAttest)},
	{Mask, stepPresum, true, noSubject, decoder(decodePresum)},
	{Mask, stepHoldsSum, true, noSubject, decoder(decodeHoldsSum)},
	{Mask, stepRollCall, true, noSubject, decoder(decodeRollCall)},
	{Agree, stepPropose, true, noSubject, decoder(decodeProposal)},
	{Agree, stepPrevote, true, noSubject, decoder(decodeVote)},
	{Agree, stepPrecommit, true, noSubject, decoder(decodeVote)},
	{Open, 0, false, noSubject, decoder(decodeOpen)},
	{Combine, 0, false, noSubject, decoder(decodeResult)},
	{Combine, stepSum, false, optionalSubject, decoder(decodeSum)},
}

func decoder[P payload](decode func([]byte) (P, error)) func([]byte) (payload, error) {
	return func(data []byte) (payload, error) { return decode(data) }
}

// decodePayload decodes the payload of a slot, and rejects slots that match no message type.
func decodePayload(s Slot, data []byte) (any, error) {
	for _, t := range messageTypes {
		if t.phase != s.Phase || t.step != s.Step {
			continue
		}
		if (s.Subject != 0) != (t.subject == needsSubject) && t.subject != optionalSubject ||
			s.View != 0 && !t.hasView || s.View > maxView {
			break
		}

		content, err := t.decode(data)
		if err != nil {
			return nil, fmt.Errorf("slot %v: %w", s, err)
		}
		return content, nil
	}
	return nil, fmt.Errorf("no message fills slot %v", s)
}

// describePayload begins a round. It carries the sender's ephemeral public key for boxes, and the full description, so that a
// hospital with a different one can report the differences.
type describePayload struct {
	Description []byte
	Key         []byte
}

const (
	maxDescription = 4 << 10
	maxKey         = 4 << 10
)

func (p describePayload) encode() []byte {
	return appendBytes(appendBytes(nil, p.Description), p.Key)
}

func decodeDescribe(data []byte) (p describePayload, err error) {
	r := reader{data: data}
	p = describePayload{r.bytes(maxDescription), r.bytes(maxKey)}
	return p, r.end()
}

// commitPayload binds the sender to the deal that it will reveal. The zero hash means that it abstains in this round.
type commitPayload struct{ Commitment Hash }

func (p commitPayload) encode() []byte { return p.Commitment[:] }

func decodeCommit(data []byte) (p commitPayload, err error) {
	r := reader{data: data}
	p.Commitment = r.hash()
	return p, r.end()
}

// trainingPayload reports that its sender is still computing its update.
type trainingPayload struct{}

func (trainingPayload) encode() []byte { return nil }

func decodeTraining(data []byte) (p trainingPayload, err error) {
	r := reader{data: data}
	return p, r.end()
}

// commitment returns the hash commitment H(description, sender, nonce, root) to the deal with that root.
func commitment(description Hash, from Party, nonce, root Hash) Hash {
	return Digest("consilium/commitment/1", description[:], from.Append(nil), nonce[:], root[:])
}

// partyHash pairs a hospital with a hash: its commitment, or the root of its deal or masked update.
type partyHash struct {
	Party Party
	Hash  Hash
}

func appendPartyHashes(dst []byte, list []partyHash) []byte {
	dst = slices.Grow(dst, 2+len(list)*(2+len(Hash{})))
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(list)))
	for _, e := range list {
		dst = append(e.Party.Append(dst), e.Hash[:]...)
	}
	return dst
}

// partyHashes reads a list in strictly ascending order of hospitals.
func (r *reader) partyHashes() []partyHash {
	count := r.count(MaxParties)
	list := make([]partyHash, 0, count)
	for range count {
		e := partyHash{r.party(), r.hash()}
		if r.err != nil {
			return nil
		}
		if e.Party < 1 || len(list) > 0 && list[len(list)-1].Party >= e.Party {
			r.fail("hospitals are not in ascending order")
		}
		list = append(list, e)
	}
	return list
}

// findHash returns the hash of p in an ascending list.
func findHash(list []partyHash, p Party) (Hash, bool) {
	if i := searchParty(list, p); i < len(list) && list[i].Party == p {
		return list[i].Hash, true
	}
	return Hash{}, false
}

// searchParty returns the position that p has, or would have, in an ascending list.
func searchParty(list []partyHash, p Party) int {
	return sort.Search(len(list), func(i int) bool { return list[i].Party >= p })
}

// listPayload is the signed list of commitments that the sender holds.
type listPayload struct{ Commitments []partyHash }

func (p listPayload) encode() []byte { return appendPartyHashes(nil, p.Commitments) }

func decodeList(data []byte) (p listPayload, err error) {
	r := reader{data: data}
	p.Commitments = r.partyHashes()
	return p, r.end()
}

// dealPayload reveals the deal. The boxes follow, each for one hospital.
type dealPayload struct {
	Nonce Hash
	Body  header
}

func (p dealPayload) encode() []byte { return p.Body.append(append([]byte{}, p.Nonce[:]...)) }

func decodeDeal(data []byte) (p dealPayload, err error) {
	r := reader{data: data}
	p = dealPayload{Nonce: r.hash(), Body: r.header()}
	return p, r.end()
}

// boxPayload announces the box for the subject of its slot, and carries it inline if it is small. The recipient verifies the
// plaintext against the deal, so Ref itself needs no proof.
type boxPayload struct {
	Ref    Ref
	Inline Chunks
}

func (p boxPayload) encode() []byte { return appendInline(p.Ref.Append(nil), p.Inline) }

func decodeBox(data []byte) (p boxPayload, err error) {
	r := reader{data: data}
	p.Ref = r.ref()
	p.Inline = r.inline(p.Ref)
	return p, r.end()
}

// attestPayload lists, by root, the deals or the masked updates that the sender holds and has verified. In a sliced round it holds
// only the claimed slices of the masked updates.
type attestPayload struct {
	Held  []partyHash
	Claim claim
}

func (p attestPayload) encode() []byte { return append(appendPartyHashes(nil, p.Held), p.Claim...) }

func decodeAttest(data []byte) (p attestPayload, err error) {
	r := reader{data: data}
	p.Held = r.partyHashes()
	p.Claim = r.claim(len(r.data))
	return p, r.end()
}

// claim reads a claim of size bytes, or nil if size is 0.
func (r *reader) claim(size int) claim {
	if size == 0 {
		return nil
	}
	if size > maxClaim {
		r.fail("a claim of %d bytes, at most %d", size, maxClaim)
	}
	return r.take(size)
}

// votePayload is a prevote or precommit for the ID of a choice. The zero hash is Tendermint's nil.
type votePayload struct{ Value Hash }

func (p votePayload) encode() []byte { return p.Value[:] }

func decodeVote(data []byte) (p votePayload, err error) {
	r := reader{data: data}
	p.Value = r.hash()
	return p, r.end()
}

// openPayload is an opening for one certified set.
type openPayload struct {
	Set  Hash
	Body header
}

func (p openPayload) encode() []byte { return p.Body.append(p.Set[:]) }

func decodeOpen(data []byte) (p openPayload, err error) {
	r := reader{data: data}
	p = openPayload{r.hash(), r.header()}
	return p, r.end()
}

// resultPayload is a hospital's vote on the outcome: the hash of the sum, or a reason to abort. Both use one slot, so an honest
// hospital signs only one, and a round cannot have both certificates.
type resultPayload struct {
	Sum    Hash
	At     Ref    // where the sum is served; zero if f = 0 or there is no sum
	Reason string // not empty means an abort, and then Sum is zero
}

const maxReason = 200

func (p resultPayload) encode() []byte {
	return appendBytes(p.At.Append(p.Sum[:]), []byte(p.Reason))
}

// agrees reports whether two results are the same, or both are aborts.
func (p resultPayload) agrees(other resultPayload) bool {
	return p.Sum == other.Sum && (p.Reason == "") == (other.Reason == "")
}

func decodeResult(data []byte) (p resultPayload, err error) {
	r := reader{data: data}
	p = resultPayload{r.hash(), r.ref(), string(r.bytes(maxReason))}

	if (p.Sum == Hash{}) == (p.Reason == "") || p.Reason != "" && p.At != (Ref{}) {
		r.fail("neither a result nor an abort")
	}
	if !printable(p.Reason) {
		r.fail("a reason that cannot be printed")
	}
	return p, r.end()
}

// printable reports whether a peer's text is safe to print.
func printable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(c rune) bool { return !unicode.IsPrint(c) })
}
