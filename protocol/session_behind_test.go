package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// A hospital that followed the descriptions of an earlier release would find a quorum against its own, and stop.
func TestARestartedRoundDoesNotShowTheRoundBefore(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		d := testDescription(4)
		d.Round = 5
		s := NewSession(SessionConfig{
			Self:       1,
			Thresholds: d.Thresholds,
			Restarted:  func(uint64) (Set, bool) { return Set{}, restarted },
		}, d.Round)
		s.Recall(4, []Message{{Round: 4, From: 2, Slot: Slot{Phase: Describe}}})
		s.Begin(newWorldOf(t, d).rounds[1])

		answer, err := s.Answer(Query{Round: 1}, NewSet(4))
		require.NoError(t, err)
		if shown := slices.ContainsFunc(answer, func(m Message) bool { return m.Round == 4 }); shown == restarted {
			t.Errorf("restarted: %v; the round before is shown: %v", restarted, shown)
		}
	}
}
