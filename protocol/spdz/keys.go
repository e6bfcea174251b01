package spdz

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"

	"consilium/sharing/wide"
)

// This file sets up the seeds from which the parties later draw all correlated randomness without messages: one for each PRSS set (see
// subset), and one for each pair of parties. New runs it once.

// Stream numbers that separate the uses of a PRSS set's seed.
const (
	streamMasks       = iota // bounded masks for truncation
	streamUniform            // uniform field elements
	streamBits               // random bits
	streamComparisons        // bounded masks for comparisons
)

// Stream numbers that separate the uses of a pairwise seed.
const (
	streamZeros = iota
	streamZeroBits
)

// keyedSet is a PRSS set that contains this party, with its seed and pseudorandom streams.
type keyedSet struct {
	*subset
	index       int
	seed        [wide.SeedSize]byte
	masks       *wide.Expander
	uniform     *wide.Expander
	bits        *wide.Expander
	comparisons *wide.Expander
	designated  bool           // this party is the one member that adds the set's value to an additive sharing
	scaled      []wide.Element // by x, 0 or a member: weight, with the set's polynomial normalised to 1 at x
}

// pairKeys holds the streams from which this party and one other draw sharings of zero.
type pairKeys struct {
	zeros    *wide.Expander
	zeroBits *wide.Expander
}

// exchangeKeys generates the seeds of all PRSS sets and of all pairs. Every member of a set contributes to its seed, so the seed is
// fresh if one member is honest. Each party also sends a nonce, and the hash of all nonces is the session identifier.
func (e *Engine) exchangeKeys() error {
	contributions := e.drawSeeds(e.private)
	nonce := contributions[len(e.sets)+e.self][:]
	to := make([][]byte, e.n+1)
	nonces := make([][]byte, e.n)
	for j := 1; j <= e.n; j++ {
		to[j] = append(append([]byte(nil), nonce...), contributions[len(e.sets)+j][:]...)
		for i := range e.sets {
			if s := &e.sets[i]; s.has(e.self) && s.has(j) {
				to[j] = append(to[j], contributions[i][:]...)
			}
		}
	}

	from, err := e.exchange(to)
	if err != nil {
		return err
	}

	for j := 1; j <= e.n; j++ {
		if len(from[j]) != wide.SeedSize*(2+e.commonSets(j)) {
			return &CheatError{Party: j, What: "sent seeds of another length"}
		}
		nonces[j-1], from[j] = from[j][:wide.SeedSize], from[j][wide.SeedSize:]
	}

	e.run = deriveSeed("run", nonces...)
	e.checker.view = e.run
	return e.deriveKeys(contributions, from)
}

// drawSeeds draws a party's contribution to the seed of each set, followed by its contribution for each party. The entry for the
// party itself is its nonce.
func (e *Engine) drawSeeds(private *wide.Expander) [][wide.SeedSize]byte {
	own := make([][wide.SeedSize]byte, len(e.sets)+e.n+1)
	for i := range own {
		private.Bytes(own[i][:])
	}
	return own
}

// commonSets returns the number of sets that contain both this party and other.
func (e *Engine) commonSets(other int) int {
	count := 0
	for i := range e.sets {
		if e.sets[i].has(e.self) && e.sets[i].has(other) {
			count++
		}
	}
	return count
}

// deriveKeys hashes the contributions into seeds, and then checks them against the other parties' seeds. from[j] holds party j's
// contribution to the pairwise seed, followed by those to the common sets.
func (e *Engine) deriveKeys(own [][wide.SeedSize]byte, from [][]byte) error {
	e.pairs = make([]*pairKeys, e.n+1)
	digests := make([][]byte, e.n+1)
	for j := 1; j <= e.n; j++ {
		if j == e.self {
			continue
		}

		lower := own[len(e.sets)+j][:]
		higher := from[j][:wide.SeedSize]
		if j < e.self {
			lower, higher = higher, lower
		}
		pair := deriveSeed("pair", lower, higher)
		e.pairs[j] = newPairKeys(pair)
		check := deriveSeed("check", pair[:])
		digests[j] = append(append(digests[j], e.run[:]...), check[:]...)
		from[j] = from[j][wide.SeedSize:]
	}

	for i := range e.sets {
		s := &e.sets[i]
		if !s.has(e.self) {
			continue
		}

		var parts [][]byte
		for _, j := range s.members {
			part := own[i][:]
			if j != e.self {
				part = from[j][:wide.SeedSize]
				from[j] = from[j][wide.SeedSize:]
			}
			parts = append(parts, part)
		}

		seed := deriveSeed("set", parts...)
		e.ownSets = append(e.ownSets, e.newKeyedSet(s, i, seed))
		check := deriveSeed("check", seed[:])
		for _, j := range s.members {
			digests[j] = append(digests[j], check[:]...)
		}
	}

	e.findCrossTerms()
	return e.compareKeys(digests)
}

// compareKeys checks that all members of each set derived the same seed. Shares drawn from different seeds would not lie on one
// polynomial.
func (e *Engine) compareKeys(digests [][]byte) error {
	for j, text := range digests {
		digest := sha256.Sum256(text)
		digests[j] = digest[:]
	}

	received, err := e.exchange(digests)
	if err != nil {
		return err
	}
	for j := 1; j <= e.n; j++ {
		if subtle.ConstantTimeCompare(received[j], digests[j]) != 1 {
			return &CheatError{Party: j, What: "has another seed"}
		}
	}
	return nil
}

func (e *Engine) newKeyedSet(s *subset, index int, seed [wide.SeedSize]byte) *keyedSet {
	k := &keyedSet{
		subset:      s,
		index:       index,
		seed:        seed,
		designated:  s.members[0] == e.self,
		scaled:      make([]wide.Element, e.n+1),
		masks:       wide.NewExpander(seed, streamMasks),
		uniform:     wide.NewExpander(seed, streamUniform),
		bits:        wide.NewExpander(seed, streamBits),
		comparisons: wide.NewExpander(seed, streamComparisons),
	}

	s.weight = s.weightOf(e.self, e.n)
	k.scaled[0] = s.weight
	for _, j := range s.members {
		k.scaled[j] = wide.Mul(s.weight, wide.InvVarTime(s.weightOf(j, e.n)))
	}
	return k
}

func newPairKeys(seed [wide.SeedSize]byte) *pairKeys {
	return &pairKeys{zeros: wide.NewExpander(seed, streamZeros), zeroBits: wide.NewExpander(seed, streamZeroBits)}
}

// deriveSeed hashes the parts to a seed, with purpose as domain separator. The parts are not delimited, so their lengths must be
// fixed.
func deriveSeed(purpose string, parts ...[]byte) (seed [wide.SeedSize]byte) {
	h := sha256.New()
	h.Write([]byte("consilium/spdz/" + purpose + "/1"))
	for _, p := range parts {
		h.Write(p)
	}
	h.Sum(seed[:0])
	return seed
}

// CheatError reports an abort caused by a message that no honest party would send. Party is the sender, or 0 if the sender cannot
// be identified.
type CheatError struct {
	Party int
	What  string
}

func (e *CheatError) Error() string {
	if e.Party == 0 {
		return "somebody " + e.What + "; nothing was opened"
	}
	return fmt.Sprintf("party %d %s; nothing was opened", e.Party, e.What)
}
