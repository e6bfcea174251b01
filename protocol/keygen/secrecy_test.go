package keygen

import (
	"bytes"
	"fmt"
	"io"
	"math/big"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
	"consilium/protocol/protocoltest/interactivetest"
)

// smallBatch returns a layout, and picks in which candidate i uses the tries 2i and 2i+1.
func smallBatch(t *testing.T, n, bits int) (*layout, [][]int) {
	t.Helper()
	l, err := newLayout(n, n/2+1, bits, 32)
	require.NoError(t, err)

	tries := make([]int, 2*l.candidates)
	for i := range tries {
		tries[i] = i
	}
	return l, slices.Repeat([][]int{tries}, len(l.groups))
}

func seedsFrom(l *layout, root [32]byte) *seeds { return deriveSeeds(root[:], nil, 2, 0, l.seeds) }

func TestAllThatAPartyDealsChangesWithItsRoot(t *testing.T) {
	l, picks := smallBatch(t, 3, 256)
	secrecy.DependsOnSeed(t, "the shares of a batch", func(root [32]byte) []byte {
		s := seedsFrom(l, root)
		return slices.Concat(slices.Concat(s.list...), l.dealProduct(s, picks, 2, false)[1])
	})

	s, own := sharingOf(l, picks)
	secrecy.DependsOnSeed(t, "the shares of θ'", func(root [32]byte) []byte {
		return s.deal(s.draw(root[:], 2, own))[1][:3*l.thetaRing.bytes]
	})

	secrecy.DependsOnRandom(t, "a root", 32, func(random io.Reader) []byte {
		root, err := (&ceremony{config: Config{Random: random}}).drawSeed()
		require.NoError(t, err)
		return root
	})
}

// A multiplication deals two factors with degree t' and zero with degree 2t'. So t'+1 shares of each factor, which stand for the
// factor and t' shares, and 2t' shares of zero must be independent.
func TestTooFewSharesFitAnyFactor(t *testing.T) {
	for _, n := range []int{3, 4, 7} {
		l, picks := smallBatch(t, n, 256)
		s := seedsFrom(l, secrecy.Seed(n))
		degree := (n - 1) / 2

		for _, c := range []struct {
			name    string
			modulus *big.Int
			size    int
			dealt   [][]byte
		}{
			{"the sieve", l.groups[0].product, 8, l.dealSieve(s)},
			{"the product", l.product.m, l.product.bytes, l.dealProduct(s, picks, l.candidates, false)},
		} {
			view := make([][]*big.Int, l.candidates)
			for i := range view {
				for which, count := range []int{degree + 1, degree + 1, 2 * degree} {
					for _, shares := range c.dealt[1 : count+1] {
						view[i] = append(view[i], new(big.Int).SetBytes(shares[(3*i+which)*c.size:][:c.size]))
					}
				}
			}
			secrecy.Independent(t, fmt.Sprintf("n = %d: the shares of %s", n, c.name), c.modulus, view)
		}
	}
}

// Without its share of zero, the share that a party opens would be a product of two that it holds.
func TestOpenedProductsAreRerandomised(t *testing.T) {
	l, picks := smallBatch(t, 3, 256)
	s, _ := sharingOf(l, picks)
	for _, c := range []struct {
		name         string
		size, length int // of a number, and of a message
		open         func(received [][]byte) []byte
	}{
		{"the sieve", 8, 24 * l.seeds, l.sieveShares},
		{"N", l.product.bytes, 3 * l.product.bytes, func(received [][]byte) []byte { return l.productShares(received, 1) }},
		{"θ'", l.thetaRing.bytes, 3*l.thetaRing.bytes + s.maskBytes(), func(received [][]byte) []byte {
			share, _, err := s.thetaShare(received)
			require.NoError(t, err)
			return share
		}},
	} {
		for from := 1; from <= 3; from++ {
			received := slices.Repeat([][]byte{make([]byte, c.length)}, 4)
			before := c.open(received)
			received[from] = make([]byte, c.length)
			received[from][3*c.size-1] = 1
			if bytes.Equal(c.open(received), before) {
				t.Errorf("the opened share of %s does not depend on the third share from party %d", c.name, from)
			}
		}
	}
}

// sharingOf returns the last stage of a ceremony with an N of the right length, and the summands of a party that does not lead.
func sharingOf(l *layout, picks [][]int) (*sharing, summands) {
	own, _ := l.summandsOf(seedsFrom(l, secrecy.Seed()).at(l.seedIndexes(picks, 0)), false)
	n := new(big.Int).Lsh(big.NewInt(3), uint(l.bits-2))
	return &sharing{ceremony: &ceremony{layout: l}, n: n, leader: 1}, own
}

func TestSummandsMasksAndCoefficientsHaveTheirFullLength(t *testing.T) {
	var pool secrecy.Pool
	for _, n := range []int{3, 4, 7} {
		l, picks := smallBatch(t, n, 512)
		s, own := sharingOf(l, picks)
		root := secrecy.Seed(n)
		d := s.draw(root[:], 2, own)
		add := func(name string, x *big.Int, length int) {
			pool.AddNumber(t, fmt.Sprintf("n = %d: %s", n, name), x, length)
		}

		add("β", d.product[0][0], l.bits)
		add("R", new(big.Int).Div(d.product[2][0], s.n), l.sizes.Mask)
		degree := (n - 1) / 2
		for i, c := range []struct {
			polynomial     []*big.Int
			degree, length int
		}{
			{d.product[0], degree, l.thetaRing.m.BitLen()},
			{d.product[1], degree, l.thetaRing.m.BitLen()},
			{d.product[2], 2 * degree, l.thetaRing.m.BitLen()},
			{d.masks, n / 2, l.sizes.Coefficient},
		} {
			if got := len(c.polynomial) - 1; got != c.degree {
				t.Fatalf("n = %d: polynomial %d has degree %d, want %d", n, i, got, c.degree)
			}
			for j, coefficient := range c.polynomial[1:] {
				add(fmt.Sprintf("coefficient %d of polynomial %d", j+1, i), coefficient, c.length)
			}
		}

		// Beyond the residues of the sieve, each summand has a random multiple of step.
		seeds := seedsFrom(l, root)
		longestP, longestQ := 0, 0
		for candidate := range l.candidates {
			own, _ := l.summandsOf(seeds.at(l.seedIndexes(picks, candidate)), false)
			add(fmt.Sprint("the summand of p in candidate ", candidate), own.p, l.step.BitLen()+spanBits)
			add(fmt.Sprint("the summand of q in candidate ", candidate), own.q, l.step.BitLen()+spanBits)
			longestP = max(longestP, own.p.BitLen())
			longestQ = max(longestQ, own.q.BitLen())
		}
		if want := l.step.BitLen() + spanBits - 1; min(longestP, longestQ) < want {
			t.Errorf("n = %d: the longest summands have %d and %d bits, want at least %d", n, longestP, longestQ, want)
		}
	}
}

// The audit opens the seeds of all other candidates. The chosen one leaves the checkpoint before it is shared, so that no restart
// shares it again.
func TestACeremonyKeepsTheSeedsOfItsKeyAndUsesThemOnce(t *testing.T) {
	var drawn bytes.Buffer
	p := newParties(3, 2, 256, 1, func(party int, c *Config) {
		if party == 1 {
			c.Random = io.TeeReader(c.Random, &drawn)
		}
	})
	var options interactivetest.Options
	views := recorded(3, &options)
	require.NoError(t, interactivetest.Run(options, p.programs...).Err())

	var secrets secrecy.Pool
	secrets.Add(t, "the seeds of the chosen candidate", slices.Concat(p.found(1).Seeds...))
	secrets.Add(t, "the roots of the last batch, the sharing and the proof", drawn.Bytes()[drawn.Len()-3*seedSize:])
	secrets.Add(t, "the key share", p.results[1].Share.Encode()[64:])
	for _, view := range views[2:] {
		for number, message := range view[1] {
			secrets.CheckHidden(t, fmt.Sprint("message ", number), message)
		}
	}

	history := p.history[1]
	if last := history[len(history)-2:]; last[0].Found != nil || last[0].Made != nil || last[1].Found != nil {
		t.Error("the candidate is still in the checkpoint while its key is shared")
	}
}
