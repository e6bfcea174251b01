package rounds

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
)

func TestSumOfVectors(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 4)
		defer f.Simulate().Close()

		var online []*node.Hospital // the third member is offline
		for _, i := range []int{0, 1, 3} {
			h, err := f.Open(i, f.Options(i))
			require.NoError(t, err)
			defer h.Close()
			online = append(online, h)
		}

		sum := func(name string, scale int64) {
			var all sync.WaitGroup
			for _, h := range online {
				all.Go(func() {
					got, included, err := Sum(t.Context(), h, name, []int64{scale * int64(h.Self), -100}, 100)
					if err != nil || !slices.Equal(got, []int64{7 * scale, -300}) || !slices.Equal(included, []string{"h1", "h2", "h4"}) {
						t.Errorf("%s at hospital %d: %v over %v, %v", name, h.Self, got, included, err)
					}
				})
			}
			all.Wait()
		}
		sum("first", 1)
		sum("second", 10)
		sum("first", 1) // the stored result

		refused := map[string][]int64{"choose a new name": {2, -100}, "value 1 is beyond": {1, -101}, "at least one value": nil}
		for want, vector := range refused {
			if _, _, err := Sum(t.Context(), online[0], "first", vector, 100); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v: got %v, want an error with %q", vector, err, want)
			}
		}
	})
}

func TestSumRefusesAValueThatCouldOverflowAndKeepsTheNameFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		defer f.Simulate().Close()

		const limit, largest = 1 << 60, (1<<60 - 1) / 3
		var hospitals []*node.Hospital
		for i := range 3 {
			h, err := f.Open(i, f.Options(i))
			require.NoError(t, err)
			defer h.Close()
			hospitals = append(hospitals, h)
		}

		var all sync.WaitGroup
		for _, h := range hospitals {
			all.Go(func() {
				got, _, err := Sum(t.Context(), h, "totals", []int64{1 << 59}, limit)
				if err == nil || !strings.Contains(err.Error(), "overflow") {
					t.Errorf("three values of 2⁵⁹ give %v, %v; want a refusal", got, err)
				}

				got, _, err = Sum(t.Context(), h, "totals", []int64{largest, -largest, 1}, limit)
				if want := []int64{3 * largest, -3 * largest, 3}; err != nil || !slices.Equal(got, want) {
					t.Errorf("got %v, %v; want %v", got, err, want)
				}
			})
		}
		all.Wait()
	})
}
