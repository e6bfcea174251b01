package keygen

import "testing"

// TestFixedUnitsAreUnits: checking the remainders one by one gives the same units as a greatest common divisor.
func TestFixedUnitsAreUnits(t *testing.T) {
	seen := map[uint64]bool{}
	for i := range 200_000 {
		u := drawBaseUnit(newStream("test", []byte{byte(i), byte(i >> 8), byte(i >> 16)}))
		if u >= baseModulus || u%4 != 3 || !coprime(u, baseModulus) {
			t.Fatalf("%d is no unit that is 3 mod 4", u)
		}
		seen[u] = true
	}
	if want := 2 * 4 * 6 * 10 * 12; len(seen) != want {
		t.Errorf("%d units, want %d", len(seen), want)
	}
}
