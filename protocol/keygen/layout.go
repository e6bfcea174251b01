package keygen

import (
	"fmt"
	"math/big"
	"math/bits"

	"consilium/paillier"
)

const (
	// baseModulus is the modulus for which the batch's leader alone makes p and q units; the other parties' summands are multiples
	// of it. The factor 4 gives p ≡ q ≡ 3 mod 4. The primes below 16 cannot be sieved, because Shamir sharing needs the differences
	// of the points 1…16 to be invertible.
	baseModulus = 4 * 3 * 5 * 7 * 11 * 13

	// trialBound is the bound of the trial division of N.
	trialBound = 1 << 16

	// repetitions is the number of biprimality tests of the chosen candidate. An N that is not a biprime passes each with
	// probability at most 1/2.
	repetitions = 80

	// spanBits is the least number of random bits that each party adds to a factor, beyond the residues that the sieve fixes.
	spanBits = 32
)

// layout holds the public parameters that follow from the number of parties and the length of N.
//
// A party's summand of a factor is a random multiple of step, plus one residue for each group times that group's cofactor. The
// leader adds low·step and a unit modulo baseModulus.
type layout struct {
	parties      int
	degree       int // t' = ⌊(n−1)/2⌋, the privacy threshold
	threshold    int // k
	bits         int // of N
	candidates   int // per batch
	groups       []group
	seeds        int        // per party and batch
	step         *big.Int   // baseModulus times the products of all groups
	cofactors    []*big.Int // by group: step divided by the group's product
	baseCofactor *big.Int   // step/baseModulus
	baseInverse  uint64     // 1/baseCofactor mod baseModulus
	low          *big.Int   // the multiple of step that the leader adds
	span         int        // bit length of the multiple of step that each party draws
	product      bigRing    // in which N is computed
	sizes        paillier.JointSizes
	thetaRing    bigRing  // in which θ' is computed
	primes       *big.Int // product of the odd primes below trialBound
}

// group is a set of primes whose product fits in a word, and that are sieved together.
type group struct {
	ring     wordRing
	product  *big.Int
	tries    int
	first    int      // index of the seed of its first try
	lagrange []uint64 // coefficients that interpolate a polynomial of degree 2t' at 0
}

func newLayout(parties, threshold, length, candidates int) (*layout, error) {
	if parties < 3 || parties > paillier.MaxHolders {
		return nil, fmt.Errorf("make a key: got %d parties, expected from 3 to %d", parties, paillier.MaxHolders)
	}
	if length < paillier.InsecureCeremonyBits || length > paillier.MaxBits || length%128 != 0 {
		return nil, fmt.Errorf("make a key: got %d bits, expected a multiple of 128 from %d to %d", length, paillier.InsecureCeremonyBits,
			paillier.MaxBits)
	}
	sizes, err := paillier.NewJointSizes(length, parties, threshold)
	if err != nil {
		return nil, fmt.Errorf("make a key: %w", err)
	}

	l := &layout{
		parties:    parties,
		degree:     (parties - 1) / 2,
		threshold:  threshold,
		bits:       length,
		candidates: candidates,
		product:    newBigRing(length + 1),
		sizes:      sizes,
		thetaRing:  newBigRing(sizes.Opened + 1),
	}
	l.chooseSievePrimes()
	return l, nil
}

// chooseSievePrimes packs as many small primes into groups as the length of a factor allows.
func (l *layout) chooseSievePrimes() {
	half := l.bits / 2
	// step must leave room within a factor for every party's random multiple of it: spanBits, the carries of adding the parties'
	// multiples, the restriction to the top quarter of the range, and the rounding of span to whole bytes.
	maxBits := half - 4 - bits.Len(uint(l.parties)) - spanBits - 8
	l.step = big.NewInt(baseModulus)
	word := uint64(1)
	seeds := l.candidates
	all := oddPrimesBelow(trialBound)
	l.primes = productOf(all)

	flush := func() {
		if word == 1 {
			return
		}
		m := new(big.Int).SetUint64(word)
		l.step.Mul(l.step, m)
		ring := newWordRing(word)
		// A candidate needs two units modulo the group's product, one for p and one for q.
		g := group{
			ring:     ring,
			product:  m,
			tries:    triesFor(word, all, 2*l.candidates),
			first:    seeds,
			lagrange: ring.lagrangeAt(0, 2*l.degree+1),
		}
		seeds += g.tries
		l.groups = append(l.groups, g)
		word = 1
	}

	for _, r := range all {
		// These primes are in baseModulus.
		if r <= paillier.MaxHolders {
			continue
		}
		// A group's product must stay below 2⁶², for wordRing.
		if bits.Len64(word)+bits.Len64(r) > 61 {
			flush()
		}
		if l.step.BitLen()+bits.Len64(word)+bits.Len64(r) <= maxBits {
			word *= r
		} else {
			break
		}
	}
	flush()
	l.seeds = seeds

	for _, g := range l.groups {
		l.cofactors = append(l.cofactors, new(big.Int).Div(l.step, g.product))
	}
	l.baseCofactor = new(big.Int).Div(l.step, big.NewInt(baseModulus))
	l.baseInverse = new(big.Int).ModInverse(new(big.Int).Mod(l.baseCofactor, big.NewInt(baseModulus)), big.NewInt(baseModulus)).Uint64()
	l.divideInterval(half)
}

// divideInterval chooses low and span so that the sum of all parties' summands lies between ¾·2^half and 2^half, which gives N its
// exact length.
func (l *layout) divideInterval(half int) {
	l.low = new(big.Int).Lsh(big.NewInt(3), uint(half-2))
	l.low.Add(l.low.Div(l.low, l.step), big.NewInt(1))

	// In units of step, each party gets an equal part of the room above low. Its residues take up to one unit for each group and one
	// for baseModulus, and one is spare. What remains bounds its random multiple, which is drawn in whole bytes.
	rest := new(big.Int).Lsh(big.NewInt(1), uint(half))
	rest.Sub(rest.Div(rest, l.step), l.low)
	rest.Div(rest, big.NewInt(int64(l.parties)))
	rest.Sub(rest, big.NewInt(int64(len(l.groups)+2)))
	l.span = (rest.BitLen() - 1) / 8 * 8
}

// triesFor returns a number of tries that yields wanted units modulo m with high probability. A try succeeds if both the residue
// and its mask are units.
func triesFor(m uint64, primes []uint64, wanted int) int {
	success := 1.0
	for _, r := range primes {
		if m%r == 0 {
			success *= (1 - 1/float64(r)) * (1 - 1/float64(r))
		}
	}

	// Add three standard deviations of the negative binomial distribution to its mean.
	root := new(big.Float).Sqrt(big.NewFloat(float64(wanted) * (1 - success)))
	sd, _ := root.Float64()
	return int((float64(wanted)+3*sd)/success) + 2
}

func oddPrimesBelow(bound int) []uint64 {
	composite := make([]bool, bound)
	var primes []uint64
	for i := 2; i < bound; i++ {
		if composite[i] {
			continue
		}
		if i > 2 {
			primes = append(primes, uint64(i))
		}
		for j := i * i; j < bound; j += i {
			composite[j] = true
		}
	}
	return primes
}

// productOf multiplies the factors in a balanced tree.
func productOf(factors []uint64) *big.Int {
	if len(factors) == 1 {
		return new(big.Int).SetUint64(factors[0])
	}
	half := len(factors) / 2
	return new(big.Int).Mul(productOf(factors[:half]), productOf(factors[half:]))
}

// expected returns the expected numbers of multiplied and of tested candidates. By Mertens' theorem and the prime number theorem, a
// number p without prime factors up to b is prime with probability e^γ·ln b / ln p.
func (l *layout) expected() (products, tests float64) {
	chance := 1.0 // that a number has no factor among the trial primes that are not sieved
	for _, r := range oddPrimesBelow(trialBound) {
		if new(big.Int).Mod(l.step, new(big.Int).SetUint64(r)).Sign() != 0 {
			chance *= 1 - 1/float64(r)
		}
	}

	// density is the probability that one factor is prime, given no divisor below 2¹⁶; ln p = (bits/2)·ln 2. Both factors must be
	// prime, and both must survive the trial division for the candidate to be tested.
	const eGammaLn = 1.7810724 * 11.0903549 // e^γ·ln 2¹⁶
	density := eGammaLn / (float64(l.bits/2) * 0.6931472)
	tests = 1 / (density * density)
	return tests / (chance * chance), tests
}
