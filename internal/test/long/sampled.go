package long

import (
	"os"
	"testing"
)

// IsSampled reports whether CONSILIUM_LONG is "sampled". That is a long run in which the tests that would take more than about two
// minutes do a part of their work.
func IsSampled() bool { return os.Getenv("CONSILIUM_LONG") == "sampled" }

// Thin is [Some] for a sampled long run. In any other run its function is always true.
func Thin(t testing.TB, every uint64) (takes func() bool) {
	t.Helper()
	if !IsSampled() {
		every = 1
	}
	return oneIn(t, every)
}

// Size returns the size of a test for this kind of run.
func Size(usual, sampled, full int) int {
	switch {
	case IsSampled():
		return sampled
	case Run():
		return full
	}
	return usual
}
