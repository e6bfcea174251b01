package paillier

import (
	"math/big"

	"filippo.io/bigmod"
)

// integers is constant-time arithmetic on secret integers in [0, 2^bits−1). They are represented as residues modulo the odd number
// 2^bits−1, so the caller must choose bits such that no result reaches it.
//
// Dealing, the proofs and decryption with the factors need sums and reductions of secrets, but little speed. The kernel has no such
// operations, so they use bigmod.
type integers struct {
	modulus *bigmod.Modulus
	size    int // bytes of an encoded integer
}

func newIntegers(bits int) *integers {
	power := new(big.Int).Lsh(big.NewInt(1), uint(bits))
	m, err := bigmod.NewModulus(power.Sub(power, big.NewInt(1)).Bytes())
	if err != nil {
		panic("paillier: " + err.Error()) // 2^bits−1 is odd and above 1
	}
	return &integers{modulus: m, size: m.Size()}
}

// from reads a big-endian integer that is known to be in range.
func (z *integers) from(b []byte) *bigmod.Nat { return natOf(b, z.modulus) }

// fromBig converts an integer whose length is public.
func (z *integers) fromBig(v *big.Int) *bigmod.Nat { return z.from(v.Bytes()) }

// mulAdd returns a·b + c without modifying its arguments.
func (z *integers) mulAdd(a, b, c *bigmod.Nat) *bigmod.Nat {
	// bigmod computes in place, so a is copied first.
	return z.from(z.bytes(a)).Mul(b, z.modulus).Add(c, z.modulus)
}

// bytes returns x in z.size big-endian bytes.
func (z *integers) bytes(x *bigmod.Nat) []byte { return x.Bytes(z.modulus) }

// natOf reads a big-endian number below m.
func natOf(b []byte, m *bigmod.Modulus) *bigmod.Nat {
	x, err := bigmod.NewNat().SetBytes(b, m)
	if err != nil {
		panic("paillier: a number is not below its modulus")
	}
	return x
}

// reduced returns b mod m in constant time, for b of any length.
func reduced(b []byte, m *bigmod.Modulus) *bigmod.Nat {
	// bigmod needs a modulus to hold b. A power of 256 above b leaves it unchanged.
	wide := make([]byte, len(b)+2)
	wide[0] = 1
	container, err := bigmod.NewModulus(wide)
	if err != nil {
		panic("paillier: " + err.Error()) // the top byte is one
	}
	return bigmod.NewNat().Mod(natOf(b, container), m)
}

// modulusOf converts n to a bigmod modulus. The length of n must be public.
func modulusOf(n *big.Int) *bigmod.Modulus {
	m, err := bigmod.NewModulus(n.Bytes())
	if err != nil {
		panic("paillier: " + err.Error()) // callers have checked n > 1
	}
	return m
}

// bytesFor returns how many bytes hold that many bits.
func bytesFor(bits int) int { return (bits + 7) / 8 }
