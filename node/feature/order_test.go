package feature

import (
	"slices"
	"testing"
)

func TestVersionsAreOrderedByTheirNumbers(t *testing.T) {
	got := slices.SortedFunc(slices.Values([]string{"0.10.0", "1.0.0", "0.9.0", "unknown"}), CompareVersions)
	if want := []string{"unknown", "0.9.0", "0.10.0", "1.0.0"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
