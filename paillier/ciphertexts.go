package paillier

import (
	"cmp"
	"errors"
	"fmt"
)

// Ciphertexts is an ordered list of ciphertexts under one key. The zero value is the neutral element of addition, so a sum can start
// from it.
type Ciphertexts struct {
	key    *PublicKey
	values batch

	formerKey *PublicKey // of a receiver that has read the zero value, and still has to decode what comes next
}

// DecodeCiphertexts decodes big-endian ciphertexts of CiphertextSize bytes each. It rejects values ≥ N² and values that are not
// units, such as 0.
func (k *PublicKey) DecodeCiphertexts(data []byte) (*Ciphertexts, error) {
	if k.isEmpty() {
		return nil, fmt.Errorf("open ciphertexts: %w", errEmptyKey)
	}

	c := &Ciphertexts{key: k.clone()}
	if err := c.Extend(data); err != nil {
		return nil, err
	}
	return c, nil
}

// Extend decodes a chunk of whole ciphertexts as DecodeCiphertexts does, and appends them. After an error c is unchanged.
func (c *Ciphertexts) Extend(chunk []byte) error {
	key := c.decodingKey()
	if key == nil {
		return errNoKey
	}

	values, err := key.modulus.decode(chunk)
	if err != nil {
		return fmt.Errorf("open ciphertexts from number %d on: %w", c.Len(), err)
	}
	c.key = key
	c.values = key.modulus.join(c.values, values)
	return nil
}

func (c *Ciphertexts) decodingKey() *PublicKey { return cmp.Or(c.key, c.formerKey) }

// Len returns the number of ciphertexts.
func (c *Ciphertexts) Len() int { return c.values.len() }

// Append appends the canonical encoding of the ciphertexts [from, to) to dst, as big-endian numbers of CiphertextSize bytes each.
// Extend decodes such a chunk.
func (c *Ciphertexts) Append(dst []byte, from, to int) []byte {
	if c.key == nil {
		return dst
	}
	return c.key.modulus.appendTo(dst, c.values, from, to)
}

// Encode returns the canonical encoding of all ciphertexts.
func (c *Ciphertexts) Encode() []byte { return c.Append(nil, 0, c.Len()) }

// Add returns the elementwise homomorphic sum of c and other, which encrypts the sums of their plaintexts mod N. The result is not
// rerandomised.
func (c *Ciphertexts) Add(other *Ciphertexts) (*Ciphertexts, error) {
	sum := &Ciphertexts{key: c.key, values: c.values}
	if err := sum.AddTo(other); err != nil {
		return nil, err
	}
	return sum, nil
}

// AddTo is Add in place: it adds other to c. If c is the zero value, it becomes a copy of other.
func (c *Ciphertexts) AddTo(other *Ciphertexts) error {
	switch {
	case other == nil:
		return errors.New("add ciphertexts: the second summand is nil")
	case other.key == nil:
		return nil
	case c.key == nil:
		*c = *other.copyOf(0, other.Len())
		return nil
	case !c.key.Equal(other.key):
		return errors.New("add ciphertexts: they are under different keys")
	case c.Len() != other.Len():
		return fmt.Errorf("add ciphertexts: the lengths %d and %d differ", c.Len(), other.Len())
	}
	c.values = c.key.modulus.mulVarTime(c.values, other.values)
	return nil
}
