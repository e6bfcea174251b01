package testnet

import (
	"slices"
	"testing"

	"consilium/internal/test/long"
)

// This test stays in -short, so that the README's test command covers the whole path from a table to a model.
func TestEachSchemeTrainsThroughADropout(t *testing.T) {
	long.SkipIfShort(t)

	for scheme, bits := range map[string]int{"shamir": 0, "masked": 0, "paillier": 512} {
		t.Run(scheme, func(t *testing.T) {
			r, err := run(t, DemoOptions{
				Mode:         Virtual,
				Scheme:       scheme,
				Bits:         bits,
				Seed:         1,
				Rounds:       3,
				Faults:       []string{"kill:west@2:open"},
				TestFraction: noTestRows,
			})
			exact(t, r, err)

			if before, after := round(t, r, 1).Included, round(t, r, 3).Included; len(before) != 4 || slices.Contains(after, "west") {
				t.Errorf("round 1 has %v and round 3 has %v, want all four and then all but west", before, after)
			}
		})
	}
}
