package kahe

import (
	"crypto/rand"
	"encoding/binary"
	"math/big"
	"testing"

	"consilium/internal/test/dudect"
)

// BenchmarkLeak searches the sampler and the product a·s for times that depend on secrets. Package dudect says how to read its |t|.
// Run it by hand before a release, and again with -tags purego if the processor has AVX-512:
//
//	go test -run '^$' -bench Leak -benchtime 20s ./protocol/internal/kahe
//
// Same is a control with random secrets in both classes, whose |t| comes from the measurement alone. The controls named VarTime do
// leak, and show that a leak is found.
func BenchmarkLeak(b *testing.B) {
	b.Run("Sampler", benchmarkSamplerLeak)
	b.Run("Product", benchmarkProductLeak)
}

// recordedKeystream gives the same bytes at every call.
type recordedKeystream []byte

func (r recordedKeystream) XORKeyStream(dst, _ []byte) { copy(dst, r) }

func benchmarkSamplerLeak(b *testing.B) {
	samples := make([]int64, 64)
	drawn := make(recordedKeystream, len(samples)*sampleSize)
	random := &stream{keystream: drawn}

	draw := func(fixed bool) []byte {
		data := make([]byte, len(drawn)) // zeros give the largest sample
		if !fixed {
			rand.Read(data)
		}
		return data
	}
	measure := func(name string, secret func(bool) []byte, run func()) {
		b.Run(name, func(b *testing.B) { dudect.Measure(b, secret, func(data []byte) { copy(drawn, data) }, run) })
	}

	measure("Secret", draw, func() { secretGaussian.fill(samples, random) })
	measure("Noise", draw, func() { noiseGaussian.fill(samples, random) })
	measure("Same", func(bool) []byte { return draw(false) }, func() { noiseGaussian.fill(samples, random) })
	measure("VarTime", draw, func() {
		for i := range samples {
			samples[i] = magnitudeVarTime(binary.LittleEndian.Uint64(drawn[i*sampleSize+8:]))
		}
	})
}

// magnitudeVarTime stops at the first threshold that is not above the uniform number, as a careless sampler would.
func magnitudeVarTime(high uint64) (magnitude int64) {
	for noiseGaussian[magnitude].high > high {
		magnitude++
	}
	return magnitude
}

func benchmarkProductLeak(b *testing.B) {
	c := newCipher(b, 1, 1, 1)
	key := make(Key, c.KeyLength())
	m := c.newMasker(key, nil)

	draw := func(fixed bool) Key {
		var seed Seed
		rand.Read(seed[:])
		secret := c.drawKey(1, seed)
		if fixed {
			clear(secret)
		}
		return secret
	}
	measure := func(name string, secret func(bool) Key, run func()) {
		b.Run(name, func(b *testing.B) { dudect.Measure(b, secret, func(k Key) { copy(key, k) }, run) })
	}
	multiply := func() { m.advance(0, degree) }

	measure("Secret", draw, multiply)
	measure("Same", func(bool) Key { return draw(false) }, multiply)
	measure("VarTime", draw, func() {
		// A careless conversion to residues would use math/big, which takes shortcuts for zero and branches on the sign.
		var value, residue big.Int
		for i, q := range primes {
			prime := bigOf(q)
			for k, v := range key[:degree] {
				m.secret[i][k] = residue.Mod(value.SetInt64(v), prime).Uint64()
			}
		}
		multiply()
	})
}
