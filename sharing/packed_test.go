package sharing

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"consilium/internal/test/require"
	"consilium/internal/test/seeds"
)

// dealPacked deals l blocks of secrets.
func dealPacked(t *testing.T, n, k, l int, secrets [][]Element) [][]Element {
	t.Helper()
	dealer, err := NewDealer(n, k, l, 3)
	require.NoError(t, err)
	shares := make([][]Element, n)
	random := NewExpander([SeedSize]byte{byte(n), byte(k), byte(l)}, 0)
	for i := range shares {
		shares[i] = make([]Element, len(secrets[0]))
		if Seeded(n, k, l, 3, i+1) {
			random.Fill(shares[i])
		}
	}
	dealer.Extend(shares, secrets)
	return shares
}

// TestEverySubsetOfKReconstructsPacked: any k openings reconstruct all packed secrets.
func TestEverySubsetOfKReconstructsPacked(t *testing.T) {
	const n, k, l = 7, 5, 3
	secrets := [][]Element{{1, 2, Prime - 1}, {4, 0, 6}, {7, 8, MaxInt}}
	shares := dealPacked(t, n, k, l, secrets)
	for mask := range 1 << n {
		xs := members(mask)
		if len(xs) != k {
			continue
		}
		for j, at := range SecretsAt(l) {
			if got := reconstruct(t, xs, shares, at); !slices.Equal(got, secrets[j]) {
				t.Errorf("parties %v reconstruct %v at %d, want %v", xs, got, at, secrets[j])
			}
		}
	}
}

// TestTooFewPackedSharesFitEverySecret: with packing, k−l shares reveal nothing. An attacker with k−l shares tries candidates for
// all secrets. For each candidate there is exactly one polynomial through the attacker's shares, and the dealer could have drawn
// it. So no candidate is excluded, and none is more likely. With one more share only the true secrets fit, which proves that the
// attack works.
func TestTooFewPackedSharesFitEverySecret(t *testing.T) {
	const n, k, l = 7, 5, 2
	true1 := Element(424242)
	true2 := Element(31337)
	shares := dealPacked(t, n, k, l, [][]Element{{true1}, {true2}})
	fits := func(held []int, candidate []Element) bool {
		given := SecretsAt(l)
		values := slices.Clone(candidate)
		for _, x := range held[:k-l] {
			given = append(given, x)
			values = append(values, shares[x-1][0])
		}
		for _, x := range held[k-l:] {
			value := Element(0)
			for i, w := range lagrange(given, x) {
				value = Add(value, Mul(w, values[i]))
			}
			if value != shares[x-1][0] {
				return false
			}
		}
		return true
	}
	for mask := range 1 << n {
		held := members(mask)
		for _, candidate := range [][]Element{{0, 0}, {true1, 0}, {true1, true2}, {Prime - 1, 5}} {
			isTrue := candidate[0] == true1 && candidate[1] == true2
			if len(held) == k-l && !fits(held, candidate) {
				t.Errorf("parties %v exclude %v", held, candidate)
			}
			if len(held) == k && fits(held, candidate) != isTrue {
				t.Errorf("parties %v: candidate %v fits is %v", held, candidate, !isTrue)
			}
		}
	}
}

func TestDealerRefuses(t *testing.T) {
	for _, c := range []struct{ n, k, l int }{{3, 4, 1}, {3, 0, 1}, {3, 2, 2}, {7, 4, 4}, {7, 4, 0}, {MaxParties + 1, 2, 1}} {
		if _, err := NewDealer(c.n, c.k, c.l, 0); err == nil {
			t.Errorf("n %d, k %d, %d packed: accepted", c.n, c.k, c.l)
		}
	}
}

// TestWeighAgainstAccumulate compares sums that are reduced late with sums that are reduced at once. It includes extreme values.
func TestWeighAgainstAccumulate(t *testing.T) {
	seeds.Check(t, func(t *rapid.T) {
		rows := make([][]Element, rapid.IntRange(0, 14).Draw(t, "rows"))
		weights := make([]Element, len(rows))
		const width = 5
		want := make([]Element, width)
		got := make([]Element, width)
		for j := range rows {
			rows[j] = make([]Element, width)
			weights[j] = element(t, "weight")
			for i := range rows[j] {
				rows[j][i] = element(t, "value")
			}
			accumulate(want, weights[j], rows[j])
		}
		Weigh(got, weights, rows)
		if !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

func TestWeighAtItsBounds(t *testing.T) {
	for count := range 14 {
		rows := make([][]Element, count)
		weights := make([]Element, count)
		want := make([]Element, 1)
		got := []Element{7}
		for j := range rows {
			rows[j] = []Element{Prime - 1}
			weights[j] = Prime - 1
			accumulate(want, Prime-1, rows[j])
		}
		Weigh(got, weights, rows)
		if got[0] != want[0] {
			t.Errorf("%d products: %d, want %d", count, got[0], want[0])
		}
	}
}
