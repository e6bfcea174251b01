package gate

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"math/bits"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/sharing"
)

func federation(t *testing.T, n int) (keys []*Keys) {
	t.Helper()
	var private []ed25519.PrivateKey
	var public []ed25519.PublicKey
	for i := range n {
		private = append(private, ed25519.NewKeyFromSeed(bytes.Repeat([]byte{byte(i)}, 32)))
		public = append(public, private[i].Public().(ed25519.PublicKey))
	}

	for _, identity := range private {
		k, err := NewKeys(identity, public, []byte("study"))
		require.NoError(t, err)
		keys = append(keys, k)
	}
	return keys
}

// sumOf returns the sum to which the hospitals in a bit set contribute, and the totals of their values.
func sumOf(t *testing.T, g Gate, keys []*Keys, set uint) (sum, totals []int64) {
	t.Helper()
	sum, totals = make([]int64, g.Length()), make([]int64, 2)
	for i, k := range keys {
		if set>>i&1 == 0 {
			continue
		}

		v, values := make([]int64, g.Length()), []int64{int64(10 + i), -int64(i+1) << 50}
		g.Seal(v, k, "loss", values)
		for j, word := range v {
			if max(word, -word) > (1<<31-1)/256 {
				t.Fatalf("word %d is %d, and 256 of them overflow", j, word)
			}
			sum[j] += word
		}
		totals[0], totals[1] = totals[0]+values[0], totals[1]+values[1]
	}
	return sum, totals
}

func TestOpensExactlyFromTheThreshold(t *testing.T) {
	keys := federation(t, 5)
	for _, threshold := range []int{0, 3, 5} {
		g := Gate{Parties: 5, Threshold: threshold, Values: 2}
		for set := range uint(1 << 5) {
			sum, want := sumOf(t, g, keys, set)
			if bits.OnesCount(set) < threshold {
				want = nil
			}

			got, _, err := g.Open(sum)
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("threshold %d, contributors %05b: %v, %v; want %v", threshold, set, got, err, want)
			}
		}
	}
}

// A curious hospital ignores the threshold, and interpolates from the slots that it can read. It needs a second hospital's keys
// to unmask a lone contributor.
func TestALoneContributorIsHiddenFromOneOtherHospital(t *testing.T) {
	keys, g := federation(t, 4), Gate{Parties: 4, Threshold: 3, Values: 2}
	for colluders, reads := range []bool{false, false, true} {
		sum, secret := sumOf(t, g, keys, 0b0001)
		for _, k := range keys[1:][:colluders] {
			for i, pad := range k.pad("loss", 1, k.self) {
				put(g.slot(sum, 1, k.self)[words*i:], pad, -1)
			}
		}

		read := int64(get(sum)) == secret[0]
		for _, holders := range [][]int{{1}, {1, 2}, {1, 2, 3}, {1, 2, 4}, {1, 2, 3, 4}} {
			weights, err := sharing.Lagrange(holders, 0)
			require.NoError(t, err)
			read = read || int64(get(sum)-masks(g.reconstruct(sum, 1, holders, weights), 2)[0]) == secret[0]
		}
		if read != reads {
			t.Errorf("%d colluders read the value: %v", colluders, read)
		}
	}
}

func TestPadsDiffer(t *testing.T) {
	keys := federation(t, 3)
	seen := map[[2]uint64]bool{}
	for _, pad := range [][2]uint64{
		keys[0].pad("a", 1, 2), keys[0].pad("a", 2, 1), keys[0].pad("b", 1, 2), keys[0].pad("a", 1, 3), PublicPads(1, 3).pad("a", 1, 2),
	} {
		if seen[pad] {
			t.Errorf("pad %x is used twice", pad)
		}
		seen[pad] = true
	}
}

func TestFalseFlags(t *testing.T) {
	g := Gate{Parties: 4, Threshold: 3, Values: 2}
	sum, _ := sumOf(t, g, federation(t, 4), 0b0111)
	g.flags(sum)[0]++
	if _, _, err := g.Open(sum); !errors.Is(err, ErrMalformed) {
		t.Error(err)
	}
}
