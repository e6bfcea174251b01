package kahe

import (
	"math"
	"testing"
)

// primalBlockSize returns the least block size of BKZ with which the primal attack succeeds, for these standard deviations.
func primalBlockSize(secret, noise float64) int {
	const logQ = primeCount * primeBits
	for beta := 100.0; ; beta++ {
		logDelta := math.Log2(math.Pow(math.Pi*beta, 1/beta)*beta/(2*math.Pi*math.E)) / (2 * (beta - 1))
		projected := math.Log2(noise * math.Sqrt(beta))
		scaling := degree * math.Log2(noise/secret)

		for samples := 0.0; samples <= 4*degree; samples += 16 {
			d := degree + samples + 1
			if projected <= (2*beta-d)*logDelta+(samples*logQ+scaling)/d {
				return int(beta)
			}
		}
	}
}

// TestSecurityEstimate repeats the calculation of docs/design/hybrid-format.md.
func TestSecurityEstimate(t *testing.T) {
	for _, c := range []struct {
		secret, noise   float64
		blockSize, bits int
	}{
		{4.5, 4.5 * math.Sqrt2, 746, 217},
		{4.5 / math.Sqrt2, 4.5, 741, 216},
		{2.25, 2.25, 735, 214},
	} {
		if beta := primalBlockSize(c.secret, c.noise); beta != c.blockSize || int(0.292*float64(beta)) != c.bits {
			t.Errorf("the block size is %d, want %+v", beta, c)
		}
	}
}
