package garbled

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/gtank/ristretto255"

	"consilium/protocol/interactive"
)

// Reach bounds weights and measurements: none is beyond ±Reach.
const Reach = 1<<(numberBits-1) - 1

const (
	numberBits = 12
	sumBits    = 32 // enough for 500 weights
	pointSize  = 32
)

// ErrMalformed says that the other hospital's message does not belong to this protocol.
var ErrMalformed = errors.New("the message does not belong to a garbled prediction")

// label is what a wire carries in place of a bit. One label stands for 0. For 1 it is the same, xor a difference that all wires
// have in common. The garbler knows both. The first bit selects the entry of a gate, and reveals nothing else.
type label [16]byte

func (a label) xor(b label) label {
	subtle.XORBytes(a[:], a[:], b[:])
	return a
}

// when returns a if the last bit of bit is 1, and zeros otherwise, in constant time.
func (a label) when(bit byte) label {
	for i := range a {
		a[i] &= -(bit & 1)
	}
	return a
}

// hash returns truncated SHA-256, for the random oracle of the half gates. No number is used twice with a label.
func (a label) hash(number int) label {
	h := sha256.Sum256(binary.LittleEndian.AppendUint32(append(make([]byte, 0, len(a)+4), a[:]...), uint32(number)))
	return label(h[:len(a)])
}

// circuit evaluates the gates. Both hospitals do so in the same order, the garbler with the labels of 0 and the difference, and
// the other with the labels of the actual bits.
type circuit struct {
	difference label
	message    []byte // from the garbler: written, or what is left to read
	reads      bool
	short      bool // there was less to read than the circuit takes
	hashed     int
}

func (c *circuit) write(l label) { c.message = append(c.message, l[:]...) }

func (c *circuit) read() (l label) {
	if c.short = c.short || len(c.message) < len(l); !c.short {
		l = label(c.message[:len(l)])
		c.message = c.message[len(l):]
	}
	return l
}

// and follows figure 2 of Zahur, Rosulek and Evans.
func (c *circuit) and(a, b label) label {
	i, j := c.hashed, c.hashed+1
	c.hashed += 2
	hashA := a.hash(i)
	hashB := b.hash(j)
	var first, second label
	if c.reads {
		first = c.read()
		second = c.read()
	} else {
		first = hashA.xor(a.xor(c.difference).hash(i)).xor(c.difference.when(b[0]))
		second = hashB.xor(b.xor(c.difference).hash(j)).xor(a)
		c.write(first)
		c.write(second)
	}
	return hashA.xor(first.when(a[0])).xor(hashB).xor(second.xor(a).when(b[0]))
}

// negative adds numbers in two's complement, lowest bit first, and returns the label of the sum's sign. Number n is a weight times bit
// n%numberBits of its measurement, so it is added shifted by that many bits, as in schoolbook multiplication.
func (c *circuit) negative(numbers [][numberBits]label) label {
	c.hashed = numberBits // hashes up to here were for the transfer
	var all [sumBits]label
	for n, number := range numbers {
		sum := all[n%numberBits:]
		carry := label{} // zeros: a 0 that both know
		for i := range sum {
			bit := number[min(i, numberBits-1)] // the sign is extended
			if n == 0 {
				sum[i] = bit
				continue
			}
			// A full adder with one AND gate: the next carry is c ⊕ ((x ⊕ c) ∧ (y ⊕ c)). XOR gates are free.
			a, b := sum[i].xor(carry), bit.xor(carry)
			sum[i] = a.xor(bit)
			if i+1 < len(sum) {
				carry = carry.xor(c.and(a, b))
			}
		}
	}
	return all[sumBits-1]
}

// Garble answers one question of a party: whether Σ weights·measurements ≥ 0. Weights are within ±Reach. This hospital only
// learns that it was asked.
func Garble(c *interactive.Channel, asks int, weights []int) error {
	secret, public := randomPoint()
	first := public.Bytes()
	c.Send(asks, slices.Clone(first))
	choices, err := c.Receive(asks)
	if err != nil {
		return err
	}
	numbers := make([][numberBits]label, len(weights)*numberBits)
	if len(choices) != len(numbers)*pointSize {
		return fmt.Errorf("%w: it has %d bytes, and %d weights need %d", ErrMalformed, len(choices), len(weights), len(numbers)*pointSize)
	}

	// The two labels of a wire must differ in their first bit, for point-and-permute.
	g := &circuit{}
	rand.Read(g.difference[:])
	g.difference[0] |= 1

	// One oblivious transfer for each bit of a measurement. With A = a·G public, the other hospital has sent B = b·G for a 0, or b·G +
	// A for a 1. So of the keys a·B and a·B − a·A it knows exactly one, as b·A.
	squared := ristretto255.NewIdentityElement().ScalarMult(secret, public)
	for n := range numbers {
		choice := choices[n*pointSize:][:pointSize]
		point, err := ristretto255.NewIdentityElement().SetCanonicalBytes(choice)
		if err != nil {
			return fmt.Errorf("%w: choice %d is not a point of ristretto255", ErrMalformed, n)
		}
		forZero := transferKey(first, choice, point.ScalarMult(secret, point))
		forOne := transferKey(first, choice, point.Subtract(point, squared))
		weight := weights[n/numberBits]
		if n%numberBits == numberBits-1 {
			weight = -weight // a measurement's sign counts below zero
		}
		// The key for 0 yields the labels of the number 0. The key for 1, with this correction, yields those of the weight.
		for i := range numberBits {
			numbers[n][i] = forZero.hash(i)
			g.write(forOne.hash(i).xor(numbers[n][i]).xor(g.difference.when(byte(weight >> i))))
		}
	}
	// The first bit of the output's label for 0 lets the other hospital decode the answer.
	sign := g.negative(numbers)
	c.Send(asks, append(g.message, sign[0]&1))
	return nil
}

// Evaluate asks a party's model about a patient: whether the weighted sum of the measurements is 0 or more. There are as many
// measurements as weights, within ±Reach. This hospital learns the answer. Many answers reveal the model.
func Evaluate(c *interactive.Channel, garbles int, patient []int) (bool, error) {
	first, err := c.Receive(garbles)
	if err != nil {
		return false, err
	}
	public, err := ristretto255.NewIdentityElement().SetCanonicalBytes(first)
	if err != nil {
		return false, fmt.Errorf("%w: the garbler's public key is not a point of ristretto255", ErrMalformed)
	}
	numbers := make([][numberBits]label, len(patient)*numberBits)
	keys := []label{}
	bit := func(n int) byte { return byte(patient[n/numberBits] >> (n % numberBits) & 1) }

	var choices []byte
	for n := range numbers {
		secret, point := randomPoint()
		choice := point.Bytes()
		subtle.ConstantTimeCopy(int(bit(n)), choice, point.Add(point, public).Bytes())
		keys = append(keys, transferKey(first, choice, point.ScalarMult(secret, public)))
		choices = append(choices, choice...)
	}
	c.Send(garbles, choices)
	last, err := c.Receive(garbles)
	if err != nil {
		return false, err
	}

	e := &circuit{message: last, reads: true}
	for n, key := range keys {
		for i := range numberBits {
			numbers[n][i] = key.hash(i).xor(e.read().when(bit(n)))
		}
	}
	sign := e.negative(numbers)
	if e.short || len(e.message) != 1 {
		return false, fmt.Errorf("%w: its %d bytes are not the circuit for %d measurements", ErrMalformed, len(last), len(patient))
	}
	return (sign[0]^e.message[0])&1 == 0, nil
}

// transferKey returns a key that the receiver knows for only one of the two choices.
func transferKey(public, choice []byte, shared *ristretto255.Element) label {
	h := sha256.Sum256(append(append(append([]byte{}, public...), choice...), shared.Bytes()...))
	return label(h[:len(label{})])
}

// randomPoint returns a secret, and the generator times that secret.
func randomPoint() (*ristretto255.Scalar, *ristretto255.Element) {
	var b [64]byte
	rand.Read(b[:])
	secret, _ := ristretto255.NewScalar().SetUniformBytes(b[:]) // its only error is of another length
	return secret, ristretto255.NewIdentityElement().ScalarBaseMult(secret)
}
