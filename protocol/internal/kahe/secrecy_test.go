package kahe

import (
	"fmt"
	"math/big"
	"reflect"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
)

func TestAMaskerErasesWhatItHasDerived(t *testing.T) {
	layout, err := NewLayout(1<<20, 3, 100)
	require.NoError(t, err)
	c := New(layout, Seed{1})
	m := c.newMasker(c.drawKey(1, Seed{2}), []int{1})
	c.maskChunk(m, 0)
	pads := m.pads

	m.forget()
	if pads[0] != (Seed{}) || !reflect.ValueOf(m).Elem().IsZero() {
		t.Error("the seed of a pad, a secret or a mask is left in memory")
	}
}

func TestKeysAndPadsChangeWithEveryByteOfTheSeed(t *testing.T) {
	layout, err := NewLayout(1<<20, 3, 100)
	require.NoError(t, err)
	c := New(layout, Seed{1})

	secrecy.DependsOnSeed(t, "a key and the seed of its pad", func(seed [32]byte) []byte {
		key := c.drawKey(2, seed)
		pad := c.padSeed(key, 2)
		// Eight coefficients have too little entropy to be compared, so 32 at a time are hashed.
		all := pad[:]
		for _, at := range []int{0, degree / 2, degree - 32} {
			hash := secrecy.Seed(key[at:][:32])
			all = append(all, hash[:]...)
		}
		return all
	})

	key := c.drawKey(2, secrecy.Seed())
	digits := c.digitsOf(key, 2)
	var pool secrecy.Pool
	packed := new(big.Int)
	for i, digit := range digits {
		packed.Or(packed.Lsh(packed, digitBits), big.NewInt(digit))
		digits[i] ^= KeyLimit
		pad := c.padSeed(key, 2)
		pool.Add(t, fmt.Sprint("the seed of a pad after a change of digit ", i), pad[:])
	}
	pool.AddNumber(t, "the digits of a pad's seed", packed, 256)
}
