package protocol

import (
	"reflect"
	"slices"
)

// Corruptions returns the mutations of m's payload that differ from it in one field, for Byzantine hospitals to sign in
// simulations. Numbers, hashes and strings are altered, and lists are emptied, shortened, extended or altered in one entry. The
// fields are found by reflection, so new fields are covered too.
func Corruptions(m Message) (list [][]byte) {
	content, err := decodePayload(m.Slot, m.Payload)
	if err != nil {
		return nil
	}

	p := reflect.New(reflect.TypeOf(content)).Elem()
	p.Set(reflect.ValueOf(content))
	c := corrupter{
		from: m.From,
		emit: func() {
			if data := p.Interface().(payload).encode(); envelopeSize+len(data) <= MaxMessage && !slices.Equal(data, m.Payload) {
				list = append(list, data)
			}
		},
	}
	c.mutate(p)
	return list
}

// corrupter changes one field at a time, calls emit, and restores the field.
type corrupter struct {
	from Party
	emit func()
}

// try emits the payload with v set to changed.
func (c corrupter) try(v, changed reflect.Value) {
	before := reflect.ValueOf(v.Interface())
	v.Set(changed)
	c.emit()
	v.Set(before)
}

// mutate emits every mutation of v.
func (c corrupter) mutate(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			c.mutate(field)
		}
	case reflect.Slice:
		c.mutateList(v)
	case reflect.Array: // a hash, or a set of hospitals
		changed := reflect.New(v.Type()).Elem()
		c.try(v, changed)
		changed.Set(v)
		first := changed.Index(0)
		// In a set, bit 1 is hospital 1; bit 0 stands for no hospital.
		first.SetUint(first.Uint() ^ 2)
		c.try(v, changed)
	case reflect.String:
		c.try(v, reflect.ValueOf(v.String()+"!").Convert(v.Type()))
	case reflect.Bool:
		c.try(v, reflect.ValueOf(!v.Bool()).Convert(v.Type()))
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		for _, n := range []uint64{0, v.Uint() + 1, uint64(c.from), MaxParties} {
			c.try(v, reflect.ValueOf(n).Convert(v.Type()))
		}
	}
}

// mutateList emits a list with entries dropped, repeated and altered.
func (c corrupter) mutateList(v reflect.Value) {
	n := v.Len()
	c.try(v, reflect.Zero(v.Type()))
	if n == 0 {
		c.try(v, reflect.MakeSlice(v.Type(), 1, 1))
		return
	}

	c.try(v, v.Slice(0, n-1))
	c.try(v, v.Slice(1, n))
	longer := reflect.MakeSlice(v.Type(), n, n+1)
	reflect.Copy(longer, v)
	c.try(v, reflect.Append(longer, v.Index(n-1)))

	copied := reflect.MakeSlice(v.Type(), n, n)
	reflect.Copy(copied, v)
	before := reflect.ValueOf(v.Interface())
	v.Set(copied)
	for _, i := range slices.Compact([]int{0, n - 1}) {
		c.mutate(v.Index(i))
	}
	v.Set(before)
}

// WithoutHospital returns the message that a censoring hospital signs instead of m: a list, an attestation or a proposal that omits
// the victim, or an empty box for it.
func WithoutHospital(m Message, d Description, signer Signer, victim Party) Message {
	content, err := decodePayload(m.Slot, m.Payload)
	if err != nil {
		return m
	}

	without := func(list []partyHash) []partyHash {
		return slices.DeleteFunc(slices.Clone(list), func(e partyHash) bool { return e.Party == victim })
	}
	switch p := content.(type) {
	case listPayload:
		content = listPayload{without(p.Commitments)}
	case attestPayload:
		content = attestPayload{without(p.Held), p.Claim}
	case boxPayload:
		if m.For() != victim { // the retransmission is public, so withholding it would be seen
			return m
		}
		content = boxPayload{}
	case proposalPayload:
		p.Choice.Included = without(p.Choice.Included)
		content = p
	default:
		return m
	}
	return Resigned(m, content.(payload).encode(), d, signer)
}

// Resigned returns m with another payload, signed by its sender.
func Resigned(m Message, payload []byte, d Description, signer Signer) Message {
	m.Payload = payload
	m.hash = nil
	m.Signature = signer.Sign(m.signedBytes(d.Federation, d.Epoch))
	return m
}
