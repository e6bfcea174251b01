package protocol

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Steps of phases that have several messages.
const (
	stepCommitment uint8 = 0 // Commit: the sender's own commitment
	stepList       uint8 = 1 // Commit: the commitments that the sender holds
	stepTraining   uint8 = 2 // Commit: a commitment will come

	stepDeal uint8 = 0 // Deal: the deal itself
	stepBox  uint8 = 1 // Deal: a box for the subject; in view 1 it is sent again, to all

	stepAnswer  uint8 = 0 // Check: the subject's part, published
	stepUseless uint8 = 1 // Check: the subject's second box is invalid, like the first

	stepPropose   uint8 = 0 // agreements
	stepPrevote   uint8 = 1
	stepPrecommit uint8 = 2

	stepSum uint8 = 1 // Combine: sums of slices

	stepMasked       uint8 = 3 // Mask: an update, masked for the hospitals that joined
	stepAttestMasked uint8 = 4 // Mask: the masked updates that the sender holds
	stepPresum       uint8 = 5 // Mask: the sender's slices of the masked sum
	stepHoldsSum     uint8 = 6 // Mask: the masked sum that the sender holds
)

// payload is the content of a message.
type payload interface{ encode() []byte }

// messageType describes one kind of message, and the slots that it fills.
type messageType struct {
	phase  Phase
	step   uint8
	viewed bool    // the slot has a view, or a number for repeated messages
	about  subject // whether the slot is about a hospital
	decode func([]byte) (payload, error)
}

type subject uint8

const (
	aboutNobody subject = iota
	aboutSomebody
	aboutEither
)

// messageTypes lists all kinds of message. No others can be sent.
var messageTypes = []messageType{
	{Describe, 0, false, aboutNobody, decoder(decodeDescribe)},
	{Commit, stepCommitment, false, aboutNobody, decoder(decodeCommit)},
	{Commit, stepList, false, aboutNobody, decoder(decodeList)},
	{Commit, stepTraining, false, aboutNobody, decoder(decodeTraining)},
	{Deal, stepDeal, false, aboutNobody, decoder(decodeDeal)},
	{Deal, stepBox, true, aboutSomebody, decoder(decodeBox)},
	{Check, stepAnswer, false, aboutSomebody, decoder(decodeAnswer)},
	{Check, stepUseless, false, aboutSomebody, decoder(decodeUseless)},
	{Attest, 0, true, aboutNobody, decoder(decodeAttest)},
	{Mask, stepPropose, true, aboutNobody, decoder(decodeProposal)},
	{Mask, stepPrevote, true, aboutNobody, decoder(decodeVote)},
	{Mask, stepPrecommit, true, aboutNobody, decoder(decodeVote)},
	{Mask, stepMasked, false, aboutNobody, decoder(decodeMasked)},
	{Mask, stepAttestMasked, true, aboutNobody, decoder(decodeAttest)},
	{Mask, stepPresum, false, aboutNobody, decoder(decodePresum)},
	{Mask, stepHoldsSum, false, aboutNobody, decoder(decodeHoldsSum)},
	{Agree, stepPropose, true, aboutNobody, decoder(decodeProposal)},
	{Agree, stepPrevote, true, aboutNobody, decoder(decodeVote)},
	{Agree, stepPrecommit, true, aboutNobody, decoder(decodeVote)},
	{Open, 0, false, aboutNobody, decoder(decodeOpen)},
	{Combine, 0, false, aboutNobody, decoder(decodeResult)},
	{Combine, stepSum, false, aboutEither, decoder(decodeSum)},
}

func decoder[P payload](decode func([]byte) (P, error)) func([]byte) (payload, error) {
	return func(data []byte) (payload, error) { return decode(data) }
}

// decodePayload decodes the payload of a slot. It refuses slots that no message fills.
func decodePayload(s Slot, data []byte) (any, error) {
	for _, t := range messageTypes {
		if t.phase != s.Phase || t.step != s.Step {
			continue
		}
		if (s.Subject != 0) != (t.about == aboutSomebody) && t.about != aboutEither || s.View != 0 && !t.viewed || s.View > maxView {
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

// describePayload opens a round. It has the full description, so that a hospital with another one can name the differences. It
// also has the sender's key for boxes.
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

// commitPayload binds the sender to the deal that it will post. The zero hash means that it will not deal in this round.
type commitPayload struct{ Commitment Hash }

func (p commitPayload) encode() []byte { return p.Commitment[:] }

func decodeCommit(data []byte) (p commitPayload, err error) {
	r := reader{data: data}
	p.Commitment = r.hash()
	return p, r.end()
}

// trainingPayload says that its sender still computes its update.
type trainingPayload struct{}

func (trainingPayload) encode() []byte { return nil }

func decodeTraining(data []byte) (p trainingPayload, err error) {
	r := reader{data: data}
	return p, r.end()
}

// commitment returns H(sender, round, nonce, payload root). The hash of the description identifies the round.
func commitment(description Hash, from Party, nonce, root Hash) Hash {
	return Digest("consilium/commitment/1", description[:], from.Append(nil), nonce[:], root[:])
}

// named holds a hash of one hospital: a commitment, or the root of a deal.
type named struct {
	Party Party
	Hash  Hash
}

func appendNamed(dst []byte, list []named) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(list)))
	for _, e := range list {
		dst = append(e.Party.Append(dst), e.Hash[:]...)
	}
	return dst
}

// named reads a list with each hospital at most once, in ascending order.
func (r *reader) named() []named {
	list := make([]named, 0, 8)
	for range r.count(MaxParties) {
		e := named{r.party(), r.hash()}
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

// find returns the hash of p in an ascending list.
func find(list []named, p Party) (Hash, bool) {
	i, found := slices.BinarySearchFunc(list, p, func(e named, p Party) int { return cmp.Compare(e.Party, p) })
	if !found {
		return Hash{}, false
	}
	return list[i].Hash, true
}

// listPayload is the signed list of commitments that the sender holds.
type listPayload struct{ Commitments []named }

func (p listPayload) encode() []byte { return appendNamed(nil, p.Commitments) }

func decodeList(data []byte) (p listPayload, err error) {
	r := reader{data: data}
	p.Commitments = r.named()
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

// boxPayload announces the box for the subject of its slot, and contains a small box. The content is checked against the deal, so
// the box's own name needs no proof.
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

// attestPayload lists, by root, the deals that the sender holds and has verified. It may also list masked updates. In a sliced
// round the sender holds the claimed slices of these.
type attestPayload struct {
	Held  []named
	Claim claim
}

func (p attestPayload) encode() []byte { return append(appendNamed(nil, p.Held), p.Claim...) }

func decodeAttest(data []byte) (p attestPayload, err error) {
	r := reader{data: data}
	p.Held = r.named()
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

// votePayload is a prevote or precommit: the hash of a value, or zero for none.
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

// resultPayload ends the round for its sender. It has the hash of the sum, or the reason to abort. Both share one slot, so an
// honest hospital signs only one.
type resultPayload struct {
	Sum    Hash
	At     Ref    // where the sum is served; zero if no liars are tolerated, or there is no sum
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

// printable reports whether another hospital's text can be shown to people.
func printable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(c rune) bool { return !unicode.IsPrint(c) })
}
