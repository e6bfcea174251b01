package sharing_test

import (
	"bytes"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/sharing"
)

func TestAnyThresholdOfSharesCombines(t *testing.T) {
	secrets := []int64{0, 42, -1, sharing.MaxInt, -sharing.MaxInt}
	random := rand.NewChaCha8([32]byte{1})

	for n := 2; n <= 6; n++ {
		for k := 2; k <= n; k++ {
			shares, err := sharing.Split(random, secrets, n, k)
			require.NoError(t, err)

			for set := uint(1); set < 1<<n; set++ {
				some := slices.DeleteFunc(slices.Clone(shares), func(s sharing.Share) bool { return set>>(s.Party-1)&1 == 0 })
				slices.Reverse(some)

				got, err := sharing.Combine(some)
				if enough := bits.OnesCount(set) >= k; enough != (err == nil) || enough && !slices.Equal(got, secrets) {
					t.Fatalf("%d of %d, parties %b: %v, %v", k, n, set, got, err)
				}
			}
		}
	}
}

// Fewer shares than the threshold are independent of the secret. So neither a single share nor the value that k−1 shares
// interpolate at 0 may equal the secret or repeat, and each of their bits is set about half of the time.
func TestTooFewSharesLookUniform(t *testing.T) {
	const n, k, count = 5, 3, 2000
	shares, err := sharing.Split(rand.NewChaCha8([32]byte{2}), slices.Repeat([]int64{42}, count), n, k)
	require.NoError(t, err)

	var views [][]sharing.Element
	for i, a := range shares {
		views = append(views, a.Values)
		for _, b := range shares[:i] {
			weights, err := sharing.Lagrange([]int{a.Party, b.Party}, 0)
			require.NoError(t, err)
			guess := make([]sharing.Element, count)
			sharing.Weigh(guess, weights, [][]sharing.Element{a.Values, b.Values})
			views = append(views, guess)
		}
	}

	for i, view := range views {
		if slices.Contains(view, 42) || len(slices.Compact(slices.Sorted(slices.Values(view)))) != count {
			t.Errorf("view %d shows the secret, or repeats a value", i)
		}
		for bit := range 61 {
			ones := 0
			for _, v := range view {
				ones += int(v >> bit & 1)
			}
			if ones < 880 || ones > 1120 { // five standard deviations
				t.Errorf("view %d: bit %d is set in %d of %d values", i, bit, ones, count)
			}
		}
	}
}

func TestSplitAndCombineRefuse(t *testing.T) {
	random := rand.NewChaCha8([32]byte{3})
	split := func(secrets []int64, n, k int) []sharing.Share {
		shares, err := sharing.Split(random, secrets, n, k)
		require.NoError(t, err)
		return shares
	}
	a := split([]int64{7}, 3, 2)
	b := split([]int64{7}, 3, 2)
	long := split([]int64{7, 8}, 3, 2)
	failure := func(_ any, err error) error { return err }

	for want, err := range map[string]error{
		"at least 2":           failure(sharing.Split(random, []int64{1}, 3, 1)),
		"split: ":              failure(sharing.Split(random, []int64{1}, 3, 4)),
		"secret 1 is beyond":   failure(sharing.Split(random, []int64{1, sharing.MaxInt + 1}, 3, 2)),
		"read randomness":      failure(sharing.Split(bytes.NewReader([]byte{1}), []int64{1}, 3, 2)),
		"there is no share":    failure(sharing.Combine(nil)),
		"1 of the 2 shares":    failure(sharing.Combine(a[:1])),
		"party 1 is repeated":  failure(sharing.Combine([]sharing.Share{a[0], a[0]})),
		"no common polynomial": failure(sharing.Combine([]sharing.Share{a[0], a[1], b[2]})),
		"another 2":            failure(sharing.Combine([]sharing.Share{a[0], long[1]})),
		"parties 1 and 2":      failure(a[0].Add(b[1])),
		"add shares: one has":  failure(a[0].Add(long[0])),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
