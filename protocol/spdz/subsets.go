package spdz

import (
	"fmt"
	"math/bits"
	"slices"

	"consilium/sharing/wide"
)

// MaxParties limits n, because the number of PRSS seeds grows as C(n, t).
const MaxParties = 10

// subset is a set of n−t parties that share a seed for pseudorandom secret sharing (PRSS). The remaining t parties know nothing about
// the values drawn from it. If every set draws a value r, then Σ weight·r over a party's own sets is its Shamir share of Σ r.
type subset struct {
	members []int
	weight  wide.Element // f(self) for the f of degree t with f(0) = 1 that vanishes at the parties outside
}

// has reports whether a party belongs to the set.
func (s *subset) has(party int) bool { return slices.Contains(s.members, party) }

// subsets lists all sets of n−t out of n parties, in an order that is the same at every party.
func subsets(n, t int) []subset {
	var list []subset
	for mask := range 1 << n {
		if bits.OnesCount(uint(mask)) != n-t {
			continue
		}
		var s subset
		for party := 1; party <= n; party++ {
			if mask>>(party-1)&1 == 1 {
				s.members = append(s.members, party)
			}
		}
		list = append(list, s)
	}
	return list
}

// weightOf evaluates the set's polynomial at self: Π (j−self)/j over the parties j outside the set.
func (s *subset) weightOf(self, n int) wide.Element {
	num := wide.FromInt(1)
	den := wide.FromInt(1)
	for j := 1; j <= n; j++ {
		if !s.has(j) {
			num = wide.Mul(num, wide.FromInt(int64(j-self)))
			den = wide.Mul(den, wide.FromInt(int64(j)))
		}
	}
	return wide.Mul(num, wide.InvVarTime(den))
}

// checkSizes rejects thresholds and numbers of parties for which Shamir shares cannot be multiplied.
func checkSizes(n, t int) error {
	switch {
	case t < 1:
		return fmt.Errorf("threshold %d: with t = 0 every share is the secret itself; t is at least 1", t)
	case n < 2*t+1:
		return fmt.Errorf("%d parties with threshold %d: multiplication needs %d", n, t, 2*t+1)
	case n > MaxParties:
		return fmt.Errorf("there are %d parties, and at most %d are supported", n, MaxParties)
	}
	return nil
}
