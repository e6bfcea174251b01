//go:build !purego

package kahe

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/long"
)

// requireSameBothWays fails unless compute gives the same with the assembly and without it.
func requireSameBothWays[T comparable](t *testing.T, compute func() []T) {
	t.Helper()
	if !hasVectors {
		long.SkipInapplicable(t, "the processor lacks AVX-512")
	}
	got := compute()

	hasVectors = false
	defer func() { hasVectors = true }()
	for i, want := range compute() {
		if got[i] != want {
			t.Fatalf("result %d is %v with the assembly, and %v without", i, got[i], want)
		}
	}
}

func TestVectorsGiveTheSameCiphertextsAndSums(t *testing.T) {
	for _, coefficients := range []int{1, 9, degree + 251} {
		c := newCipher(t, math.MaxInt32/4, 4, 7*coefficients)
		requireSameBothWays(t, func() []byte {
			a := encryptAll(t, c, 1, 3)
			if sum, err := a.decrypt(); err != nil || !slices.Equal(sum, a.want) {
				t.Errorf("decrypted a wrong sum, with error %v", err)
			}
			return bytes.Join(a.ciphertexts[3], nil)
		})
	}
}

func TestVectorsInterpolateExtremeValues(t *testing.T) {
	r := newRing()
	requireSameBothWays(t, func() (results []uint64) {
		random := rand.New(rand.NewPCG(1, 2))
		for i, q := range primes {
			var p residues
			for k := range p {
				p[k] = []uint64{2*q - 1, 0, q, random.Uint64N(2 * q)}[random.IntN(4)]
			}

			r.fields[i].interpolate(&p)
			for _, x := range &p {
				if x >= 2*q {
					t.Fatalf("prime %d: %d is not below 2q", i, x)
				}
				results = append(results, x%q)
			}
		}
		return results
	})
}

// Random bits never come near a threshold's low word, or reach the tails.
func TestVectorsSampleBothSidesOfEveryThreshold(t *testing.T) {
	if !hasVectors {
		long.SkipInapplicable(t, "the processor lacks AVX-512")
	}

	for _, g := range []gaussian{secretGaussian, noiseGaussian} {
		for k, entry := range g {
			low, borrow := bits.Sub64(entry.low, 1, 0)
			var drawn []byte
			for _, x := range []threshold{entry, {entry.high - borrow, low}, {entry.high, math.MaxUint64}, {entry.high - 1, 0}} {
				for _, sign := range []byte{0xfe, 1} {
					drawn = binary.LittleEndian.AppendUint64(drawn, x.low)
					drawn = append(binary.LittleEndian.AppendUint64(drawn, x.high), sign)
				}
			}

			samples := make([]int64, 8)
			g.sampleVectors(samples, drawn)
			for i, got := range samples {
				if want := g.sample((*[sampleSize]byte)(drawn[i*sampleSize:])); got != want {
					t.Errorf("sample %d around entry %d is %d, want %d", i, k, got, want)
				}
			}
		}
	}
}

func TestVectorsFindEveryUnreducedResidue(t *testing.T) {
	const coefficients = 5
	c := newCipher(t, math.MaxInt32/4, 4, 7*coefficients)
	requireSameBothWays(t, func() (accepted []bool) {
		for at := range coefficients * primeCount {
			q := primes[at%primeCount]
			for _, residue := range []uint64{q - 1, q, math.MaxUint64} {
				chunk := make([]byte, c.Size())
				binary.LittleEndian.PutUint64(chunk[8*at:], residue)
				accepted = append(accepted, c.CheckChunk(0, chunk) == nil)
			}
		}
		return accepted
	})
}
