package poster

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// One ciphertext gives the key, and the key gives the patient. A simple division also reveals most of the patient. The same holds
// for other keys.
func TestVectorsAreBroken(t *testing.T) {
	long.SkipIfShort(t)

	for seed := range uint64(3) {
		r, err := Vectors(seed)
		require.NoError(t, err)
		for _, p := range r.Patient {
			if p.Found != p.Hidden || p.Divided != p.Hidden {
				t.Errorf("seed %d: %+v", seed, p)
			}
		}
	}
}

// The encryption is a real one: the right key decrypts, and another key does not.
func TestVectorsDecrypt(t *testing.T) {
	x := []int64{0, 1, 999, 123456}
	key := [][]int64{{1, 99}, {0, 0}, {50, 3}, {98, 99}}
	c := encryptVector(rand.New(rand.NewPCG(1, 1)), key, x)
	if got := decryptVector(key, c); !slices.Equal(got, x) {
		t.Errorf("%v, want %v", got, x)
	}
	if _, err := findVectorKey(len(x), [][]*big.Int{c}); err == nil {
		t.Error("one ciphertext gives two columns")
	}
}
