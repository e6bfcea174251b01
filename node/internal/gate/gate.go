package gate

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"consilium/sharing"
)

// A number modulo 2⁶⁴ travels as three words of 22 bits, which a secure sum of 32 bits adds up for 256 hospitals.
const (
	words    = 3
	wordBits = 22
)

// seed is the key of a contributor's mask, or a share of it: 122 bits.
type seed [2]sharing.Element

const slotWords = len(seed{}) * words

// Gate is a part of a sum. It has the masked values, a flag for each hospital, and a slot for each ordered pair of hospitals.
type Gate struct {
	Parties   int
	Threshold int // contributors needed to reveal the totals; below 2 the values are summed without masks
	Values    int
}

// ErrMalformed reports a sum that honest hospitals cannot have made.
var ErrMalformed = errors.New("the flags of a gate are neither 0 nor 1")

func (g Gate) isPlain() bool { return g.Threshold < 2 }

// Length returns the number of words that the gate takes in a sum.
func (g Gate) Length() int {
	if g.isPlain() {
		return words * g.Values
	}
	return words*g.Values + g.Parties + slotWords*g.Parties*g.Parties
}

func (g Gate) flags(v []int64) []int64 { return v[words*g.Values:][:g.Parties] }

// slot returns the words in which the dealer's share for the holder travels. Both count from 1.
func (g Gate) slot(v []int64, dealer, holder int) []int64 {
	return v[words*g.Values+g.Parties+slotWords*((dealer-1)*g.Parties+holder-1):][:slotWords]
}

// Seal writes a contributor's values into v, which has Length zeros. A hospital without values leaves v as it is. The label must
// be the same at all hospitals and different for every gate that is summed under these keys.
func (g Gate) Seal(v []int64, keys *Keys, label string, values []int64) {
	if g.isPlain() {
		for i, x := range values {
			put(v[words*i:], uint64(x), 1)
		}
		return
	}

	var fresh [sharing.SeedSize]byte
	rand.Read(fresh[:])
	random := sharing.NewExpander(fresh, 0)
	polynomial := make([]seed, g.Threshold)
	for i := range polynomial {
		random.Fill(polynomial[i][:])
	}

	for i, mask := range masks(polynomial[0], len(values)) {
		put(v[words*i:], uint64(values[i])+mask, 1)
	}
	g.flags(v)[keys.self-1] = 1

	for other := 1; other <= g.Parties; other++ {
		share := evaluate(polynomial, other)
		dealt, held := keys.pad(label, keys.self, other), keys.pad(label, other, keys.self)
		for i := range share {
			put(g.slot(v, keys.self, other)[words*i:], uint64(share[i])+dealt[i], 1)
			put(g.slot(v, other, keys.self)[words*i:], held[i], -1)
		}
	}
}

// Open returns the totals in a sum, or nil if it has fewer than Threshold contributors. A gate without masks names no contributors.
func (g Gate) Open(sum []int64) (totals []int64, contributors []int, err error) {
	totals = make([]int64, g.Values)
	for i := range totals {
		totals[i] = int64(get(sum[words*i:]))
	}
	if g.isPlain() {
		return totals, nil, nil
	}

	for i, flag := range g.flags(sum) {
		if flag != 0 && flag != 1 {
			return nil, nil, ErrMalformed
		}
		if flag == 1 {
			contributors = append(contributors, i+1)
		}
	}
	if len(contributors) < g.Threshold {
		return nil, contributors, nil
	}

	holders := contributors[:g.Threshold]
	weights, err := sharing.Lagrange(holders, 0)
	if err != nil {
		return nil, nil, err
	}
	for _, dealer := range contributors {
		for i, mask := range masks(g.reconstruct(sum, dealer, holders, weights), g.Values) {
			totals[i] -= int64(mask)
		}
	}
	return totals, contributors, nil
}

// reconstruct interpolates a dealer's seed from the slots of the holders.
func (g Gate) reconstruct(sum []int64, dealer int, holders []int, weights []sharing.Element) (s seed) {
	for h, holder := range holders {
		for i := range s {
			share := sharing.Element(get(g.slot(sum, dealer, holder)[words*i:]) % sharing.Prime)
			s[i] = sharing.Add(s[i], sharing.Mul(weights[h], share))
		}
	}
	return s
}

// evaluate returns a polynomial's value at x, by Horner's rule.
func evaluate(polynomial []seed, x int) (y seed) {
	for degree := len(polynomial) - 1; degree >= 0; degree-- {
		for i := range y {
			y[i] = sharing.Add(sharing.Mul(y[i], sharing.Element(x)), polynomial[degree][i])
		}
	}
	return y
}

// masks expands a seed into n uniform numbers.
func masks(s seed, n int) []uint64 {
	stream := make([]byte, 8*n)
	_, _ = sharing.NewExpander(sha256.Sum256(sharing.Append(nil, s[:])), 0).Read(stream) // it never fails

	all := make([]uint64, n)
	for i := range all {
		all[i] = binary.LittleEndian.Uint64(stream[8*i:])
	}
	return all
}

// put adds the words of x to v, or subtracts them if sign is −1.
func put(v []int64, x uint64, sign int64) {
	for i := range words {
		v[i] += sign * int64(x>>(i*wordBits)&(1<<wordBits-1))
	}
}

// get returns the number whose words, or sums of words, are in v.
func get(v []int64) (x uint64) {
	for i := range words {
		x += uint64(v[i]) << (i * wordBits)
	}
	return x
}
