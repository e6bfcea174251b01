package protocol

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"strconv"
	"strings"
)

// Party is a hospital's number in the roster, 1…n. 0 stands for none.
type Party uint16

// MaxParties limits a roster, and so every list in a message.
const MaxParties = 256

func (p Party) String() string { return strconv.Itoa(int(p)) }

// Append adds p to a canonical encoding: two bytes, big-endian.
func (p Party) Append(dst []byte) []byte { return binary.BigEndian.AppendUint16(dst, uint16(p)) }

// Set is a set of parties, as a bitmap in which party p is bit p%64 of word p/64.
type Set [MaxParties/64 + 1]uint64

// NewSet returns the set of the given parties.
func NewSet(parties ...Party) Set {
	var s Set
	for _, p := range parties {
		s.Add(p)
	}
	return s
}

// AllOf returns {1…n}.
func AllOf(n int) Set {
	var s Set
	for word := 0; 64*word <= n; word++ {
		s[word] = 1<<(n+1-64*word) - 1 // all ones if the shift is 64 or more
	}
	s.remove(0)
	return s
}

// Add puts p into s.
func (s *Set) Add(p Party) { s[p/64] |= 1 << (p % 64) }

func (s *Set) remove(p Party) { s[p/64] &^= 1 << (p % 64) }

// Has reports whether p is in s.
func (s Set) Has(p Party) bool { return int(p/64) < len(s) && s[p/64]>>(p%64)&1 == 1 }

// Len returns the number of parties in s.
func (s Set) Len() int {
	n := 0
	for _, word := range s {
		n += bits.OnesCount64(word)
	}
	return n
}

// Minus returns the parties of s that are not in t.
func (s Set) Minus(t Set) Set {
	for i := range s {
		s[i] &^= t[i]
	}
	return s
}

// And returns the parties in both sets.
func (s Set) And(t Set) Set {
	for i := range s {
		s[i] &= t[i]
	}
	return s
}

// Or returns the parties in either set.
func (s Set) Or(t Set) Set {
	for i := range s {
		s[i] |= t[i]
	}
	return s
}

// Within reports whether s is a subset of t.
func (s Set) Within(t Set) bool { return s.Minus(t) == Set{} }

// Parties lists s in ascending order.
func (s Set) Parties() []Party {
	parties := make([]Party, s.Len())
	i := 0
	for p := range s.members {
		parties[i] = p
		i++
	}
	return parties
}

// members iterates over s in ascending order. Unlike Parties it does not allocate, which matters in rules that run at every step.
func (s Set) members(yield func(Party) bool) {
	for i, word := range s {
		// Each pass clears the lowest set bit.
		for ; word != 0; word &= word - 1 {
			if !yield(Party(64*i + bits.TrailingZeros64(word))) {
				return
			}
		}
	}
}

func (s Set) String() string {
	names := []string{}
	for _, p := range s.Parties() {
		names = append(names, p.String())
	}
	return "{" + strings.Join(names, " ") + "}"
}

// Thresholds is the fault model that a federation fixes when it is founded (docs/design/protocol.md, Thresholds).
type Thresholds struct {
	Parties  int // n: hospitals in the roster
	Liars    int // f: Byzantine hospitals, which may deviate in any way
	Dropouts int // c: further hospitals that may be offline or slow

	// SafeQuorum sizes the quorum as if f were at least 1, and makes rounds with packed shares vote. It is a choice of a study's
	// rounds, and never set in a roster. [Thresholds.WithSafeQuorum] sets it where it changes the quorum.
	SafeQuorum bool
	// StrictQuorum makes the quorum all hospitals but the tolerated dropouts. [Thresholds.WithStrictQuorum] sets it, together with
	// SafeQuorum.
	StrictQuorum bool
}

// Quorum returns q = ⌊(n+f)/2⌋+1. Any two quorums intersect in more than f hospitals, hence in an honest one, so two sets cannot
// both be certified. With SafeQuorum it returns ⌊(n+max(f, 1))/2⌋+1, and with StrictQuorum n−max(c, 1).
func (t Thresholds) Quorum() int {
	if t.StrictQuorum { // even with c = 0, the others must be able to end a round without a hospital that has lost its log
		return t.Parties - max(t.Dropouts, 1)
	}

	f := t.Liars
	if t.SafeQuorum {
		f = max(f, 1)
	}
	return (t.Parties+f)/2 + 1
}

// WithSafeQuorum returns thresholds in which any two quorums share at least two hospitals, with c lowered to fit if necessary.
//
// Two majorities of an odd n share just one hospital. If that one equivocates and controls who hears whom, it has two sets opened, and
// reads single updates. The safe quorum prevents that at the price of one dropout.
//
// The thresholds are returned as they are if n is even or f > 0, where they are safe already, and among three, where the only
// possible set has all hospitals.
func (t Thresholds) WithSafeQuorum() Thresholds {
	if t.Liars > 0 || t.Parties%2 == 0 || t.Parties <= 3 {
		return t
	}

	t.SafeQuorum = true
	t.Dropouts = min(t.Dropouts, t.Parties-t.Quorum())
	return t
}

// WithStrictQuorum returns thresholds in which any two quorums share more hospitals than colluders, with c lowered to fit if
// necessary. This is the condition 2t > n+n_C of Bonawitz et al. (CCS 2017).
//
// Two quorums never share more than n−2, so a value above n−3 has the effect of n−3. The thresholds are returned as they are if f > 0,
// and among three.
func (t Thresholds) WithStrictQuorum(colluders int) Thresholds {
	if t.Liars > 0 || t.Parties <= 3 {
		return t
	}

	colluders = min(max(colluders, 1), t.Parties-3)
	t.SafeQuorum = true
	t.StrictQuorum = true
	t.Dropouts = min(t.Dropouts, (t.Parties-colluders-1)/2)
	return t
}

// Openings returns the reconstruction threshold k: k openings determine a sum, and k−1 reveal nothing. It equals the quorum, so a
// set that was not certified cannot be opened.
func (t Thresholds) Openings() int { return t.Quorum() }

// SmallestSet returns the minimum number of hospitals in a revealed sum. A hospital can always subtract its own update, so a sum
// over two would reveal the other's.
func (t Thresholds) SmallestSet() int { return max(t.Openings(), 3) }

// Missing returns f+c, the number of hospitals that a phase may proceed without.
func (t Thresholds) Missing() int { return t.Liars + t.Dropouts }

// LeastHolders returns n−f−c, the minimum number of hospitals that must hold every deal of a set. With f = 0 it returns one fewer,
// as long as a quorum remains, because a single hospital could otherwise exclude a dealer by claiming to lack its deal.
func (t Thresholds) LeastHolders() int {
	return max(t.Quorum(), t.Parties-max(t.Liars, 1)-t.Dropouts)
}

// Validate returns an error, which names the remedy, unless the thresholds allow secure aggregation: n ≥ 3 and n ≥ q+f+c.
func (t Thresholds) Validate() error {
	n := t.Parties
	f := t.Liars
	c := t.Dropouts
	switch {
	case n < 1 || n > MaxParties:
		return fmt.Errorf("a federation has 3 to %d hospitals, not %d", MaxParties, n)
	case n == 1:
		return fmt.Errorf("one hospital has nobody to train with: a sum over one hospital is its update")
	case n == 2:
		return fmt.Errorf("a sum over two hospitals hides neither: each would subtract its own part and have the other's; three is " +
			"the least")
	case f < 0:
		return fmt.Errorf("the number of liars, %d, must not be negative", f)
	case c < 0:
		return fmt.Errorf("the number of dropouts, %d, must not be negative", c)
	case f > MaxParties || c > MaxParties || minParties(f, c) > MaxParties:
		return fmt.Errorf("no federation tolerates %d dishonest and %d offline hospitals: it has at most %d hospitals, more than three "+
			"for each liar and two for each dropout", f, c, MaxParties)
	case t.StrictQuorum && (f > 0 || !t.SafeQuorum || t.overlap() < 2):
		return fmt.Errorf("the strict quorum does not fit %d hospitals with %d dishonest and %d offline ones: let WithStrictQuorum set it",
			n, f, c)
	case t.SafeQuorum && f == 0 && n < t.Quorum()+c:
		return fmt.Errorf("%d hospitals do not tolerate %d offline ones with the safe quorum: %d must remain; %d hospitals would do",
			n, c, t.Quorum(), 2*c+2)
	case n < t.Quorum()+f+c:
		return fmt.Errorf("%d hospitals do not tolerate %d dishonest and %d offline ones: a quorum of %d must remain; %d hospitals "+
			"would do",
			n, f, c, t.Quorum(), minParties(f, c))
	}
	return nil
}

// ValidateFederation is like Validate, but also accepts a roster of two. Two hospitals cannot use secure aggregation, but they can
// run a two-party computation in which either may be malicious.
func (t Thresholds) ValidateFederation() error {
	if t.Parties != 2 {
		return t.Validate()
	}
	if t.Liars != 0 || t.Dropouts != 0 {
		return fmt.Errorf("of two hospitals both have to be there, and neither has to trust the other: leave the numbers of liars " +
			"and dropouts out")
	}
	return nil
}

// minParties returns the smallest n with n ≥ q+f+c. With q = ⌊(n+f)/2⌋+1 that means n > 3f+2c.
func minParties(f, c int) int { return max(3, 3*f+2*c+1) }

// MostDropouts returns the largest c that n hospitals tolerate beside f Byzantine ones, or −1 if n is too small for f.
func MostDropouts(n, f int) int {
	c := n - Thresholds{Parties: n, Liars: f}.Quorum() - f
	return max(c, -1)
}

// append adds s to a canonical encoding as a bitmap, preceded by its length in bytes. Party 0 is the lowest bit of the first byte.
func (s Set) append(dst []byte) []byte {
	var bits []byte
	for _, p := range s.Parties() {
		for len(bits) <= int(p/8) {
			bits = append(bits, 0)
		}
		bits[p/8] |= 1 << (p % 8)
	}
	return append(append(dst, uint8(len(bits))), bits...)
}

// set reads a bitmap of parties. It rejects trailing zero bytes, so that every set has one encoding.
func (r *reader) set() (s Set) {
	bits := r.take(int(r.uint8()))
	for i := range 8 * len(bits) {
		if bits[i/8]>>(i%8)&1 == 0 {
			continue
		}
		if i < 1 || i > MaxParties {
			r.fail("hospital %d in a set", i)
			return Set{}
		}
		s.Add(Party(i))
	}

	if last := len(bits) - 1; last >= 0 && bits[last] == 0 {
		r.fail("a set that is longer than it takes")
	}
	return s
}
