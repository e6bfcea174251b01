package paillier

import (
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"math/bits"
)

// KeyShare is one holder's share f(i) of a threshold key. It is secret, and never printed.
type KeyShare struct {
	holder int // 1…n
	key    [digestSize]byte
	value  []byte // big-endian, of the key's share length
}

// Holder returns the number i of the holder, 1…n.
func (s *KeyShare) Holder() int { return s.holder }

// Encode returns the canonical encoding: the holder's number in one byte, the key's digest, and the share. It is as secret as the
// share.
func (s *KeyShare) Encode() []byte {
	out := append([]byte{byte(s.holder)}, s.key[:]...)
	return append(out, s.value...)
}

// DecodeKeyShare decodes the output of Encode for a share of this key. It checks only the form; CheckShare checks the value.
func (k *ThresholdKey) DecodeKeyShare(data []byte) (*KeyShare, error) {
	if len(data) <= 1+digestSize {
		return nil, fmt.Errorf("open key share: the encoding is truncated after %d bytes", len(data))
	}
	s := &KeyShare{holder: int(data[0])}
	copy(s.key[:], data[1:])
	s.value = append([]byte(nil), data[1+digestSize:]...)
	if err := k.checkOwner(s); err != nil {
		return nil, fmt.Errorf("open key share: %w", err)
	}
	return s, nil
}

// CheckShare checks a share against its verification value v_i = V^(n!·f(i)). A holder should call it on receiving the share.
func (k *ThresholdKey) CheckShare(s *KeyShare) error {
	if err := k.checkOwner(s); err != nil {
		return fmt.Errorf("check key share: %w", err)
	}
	m := k.modulus
	v := m.declassify(m.exp(m.asSecret(k.base), [][]byte{mulSmall(s.value, factorial(k.holders))}))
	if m.ints(v)[0].Cmp(m.ints(k.verification)[s.holder-1]) != 0 {
		return errors.New("check key share: it is not the share that the key was dealt with; ask for it again")
	}
	return nil
}

// ErrOtherKey reports that a share belongs to another key.
var ErrOtherKey = errors.New("it is of another key")

// checkOwner checks that a share's key digest, holder and length match this key.
func (k *ThresholdKey) checkOwner(s *KeyShare) error {
	switch {
	case s.key != k.digest:
		return ErrOtherKey
	case s.holder < 1 || s.holder > k.holders:
		return fmt.Errorf("holder %d is not in 1…%d", s.holder, k.holders)
	case len(s.value) != k.shareBits/8:
		return fmt.Errorf("the share has %d bytes, but those of this key have %d", len(s.value), k.shareBits/8)
	}
	return nil
}

// mulSmall returns value·factor in big-endian bytes, in constant time with respect to value. factor is public and at least 2.
func mulSmall(value []byte, factor uint64) []byte {
	z := newIntegers(8*len(value) + bits.Len64(factor))
	return z.bytes(z.mulAdd(z.from(value), z.fromBig(new(big.Int).SetUint64(factor)), z.from(nil)))
}

// Format hides the share from every verb of fmt.
func (KeyShare) Format(f fmt.State, _ rune) { fmt.Fprint(f, redacted) }

// LogValue hides the share from slog.
func (KeyShare) LogValue() slog.Value { return slog.StringValue(redacted) }
