package sharing

import (
	"fmt"
	"io"
	"math/big"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
)

func TestNoStreamOrMaskRepeats(t *testing.T) {
	var pool secrecy.Pool
	streams := []uint64{0, 3, 5}
	for bit := range 64 {
		streams = append(streams, 1<<bit)
	}
	for _, stream := range streams {
		elements := make([]Element, 3*keystreamSize/Size)
		x := NewExpander(secrecy.Seed(), stream)
		for part := range slices.Chunk(elements, 700) {
			x.Fill(part)
		}
		pool.Add(t, fmt.Sprint("stream ", stream), Append(nil, elements))
	}

	seed := secrecy.Seed("mask")
	masks := []Mask{NewMask([MaskKeySize]byte(seed[:]), false)}
	for offset := 4 * maskTile; offset < 1<<36; offset *= 2 {
		lanes := make([]byte, 3*maskTile)
		new(Masker).Add(Ring64, lanes, offset, masks)
		pool.Add(t, fmt.Sprint("the mask from byte ", offset), lanes)
	}
}

func TestSharesAndMasksDependOnAllTheirRandomness(t *testing.T) {
	secrecy.DependsOnSeed(t, "a stream", func(seed [32]byte) []byte {
		elements := make([]Element, 4)
		NewExpander(seed, 1).Fill(elements)
		return Append(nil, elements)
	})

	secrecy.DependsOnRandom(t, "a mask", 16, func(random io.Reader) []byte {
		var key [MaskKeySize]byte
		_, err := io.ReadFull(random, key[:])
		require.NoError(t, err)
		lanes := make([]byte, 16)
		new(Masker).Add(Ring32, lanes, 0, []Mask{NewMask(key, false)})
		return lanes
	})

	for party := range 4 {
		secrecy.DependsOnRandom(t, fmt.Sprint("share ", party+1), 32, func(random io.Reader) []byte {
			shares, err := Split(random, []int64{7}, 4, 3)
			require.NoError(t, err)
			return Append(nil, shares[party].Values)
		})
	}
}

func TestFeldmanCoefficientsAreFullAndFresh(t *testing.T) {
	var pool secrecy.Pool
	for k := 1; k <= 6; k++ {
		p := NewSharedSecret(k, NewExpander(secrecy.Seed(k), 0))
		for i := range k {
			encoded := p.coefficients[i].Bytes()
			slices.Reverse(encoded)
			pool.AddNumber(t, fmt.Sprintf("coefficient %d of %d", i, k), new(big.Int).SetBytes(encoded), 252)
		}
	}
}
