package protocol

import (
	"encoding/binary"
	"fmt"
)

// This file encodes and validates the three messages of an attempt at a masked sum. The type presum in mask_presum.go describes the
// protocol.

// rollCallPayload begins a later attempt, and says that its sender is still there.
type rollCallPayload struct{}

func (rollCallPayload) encode() []byte { return nil }

func decodeRollCall(data []byte) (p rollCallPayload, err error) {
	r := reader{data: data}
	return p, r.end()
}

// presumPayload has the roots of the sender's slices of a masked sum, in ascending order of the slices.
type presumPayload struct {
	Roots []Hash
	Set   Set // whose updates were added; empty in the first attempt, which is over all that joined
}

func (p presumPayload) encode() []byte {
	if p.Set == (Set{}) {
		return appendHashes(nil, p.Roots)
	}
	return p.Set.append(appendHashes(nil, p.Roots))
}

func decodePresum(data []byte) (p presumPayload, err error) {
	r := reader{data: data}
	p.Roots = r.roots()
	if r.err == nil && len(r.data) > 0 {
		if p.Set = r.set(); p.Set == (Set{}) {
			r.fail("a masked sum over no hospital")
		}
	}
	return p, r.end()
}

// holdsSumPayload attests that the sender has the whole masked sum of a choice on its disk.
type holdsSumPayload struct{ Choice Hash }

func (p holdsSumPayload) encode() []byte { return p.Choice[:] }

func decodeHoldsSum(data []byte) (p holdsSumPayload, err error) {
	r := reader{data: data}
	p.Choice = r.hash()
	return p, r.end()
}

// checkAttempt rejects a message that belongs to no attempt of the round.
func (r validator) checkAttempt(m Message, content any) error {
	d := r.description
	number := int(m.Slot.View)
	if !d.mayPresum() {
		return fmt.Errorf("a masked sum in a round that does not add before it opens")
	}
	if limit := d.Thresholds.maxAttempts(); number >= limit {
		return fmt.Errorf("attempt %d at a masked sum, at most %d", number+1, limit)
	}

	switch p := content.(type) {
	case rollCallPayload:
		if number == 0 {
			return fmt.Errorf("a roll call before the first attempt")
		}
	case presumPayload:
		valid := p.Set.Has(m.From) && p.Set.Within(AllOf(d.Thresholds.Parties)) && p.Set.Len() >= d.SmallestSet()
		if number == 0 && p.Set != (Set{}) || number > 0 && !valid {
			return fmt.Errorf("attempt %d at a masked sum cannot be over %v", number+1, p.Set)
		}
	}
	return nil
}

func appendHashes(dst []byte, list []Hash) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(list)))
	for _, h := range list {
		dst = append(dst, h[:]...)
	}
	return dst
}

// roots reads the roots of one slice or more.
func (r *reader) roots() (list []Hash) {
	for range r.count(MaxParties) {
		list = append(list, r.hash())
		if r.err != nil {
			return nil
		}
	}
	if len(list) == 0 {
		r.fail("an empty list of roots")
	}
	return list
}
