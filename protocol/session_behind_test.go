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

// The hospital has not begun the round either, as during its own recall.
func TestARestoredHospitalGetsItsBufferedMessagesBack(t *testing.T) {
	description := Message{Round: 5, From: 3, Slot: Slot{Phase: Describe}}
	s := NewSession(SessionConfig{Self: 1, Thresholds: Thresholds{Parties: 4, Dropouts: 1}}, 5)
	s.future[3].buffered = []Message{description, {Round: 5, From: 3, Slot: Slot{Phase: Deal, Step: 1, Subject: 2}}}

	for asker, want := range map[Party]int{3: 1, 4: 0} { // the box is for a third hospital
		if answer, err := s.Answer(Query{Round: 5}, NewSet(asker)); len(answer) != want {
			t.Errorf("hospital %d gets %d messages (%v), want %d", asker, len(answer), err, want)
		}
	}
}
