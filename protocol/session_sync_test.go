package protocol

import (
	"bytes"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// Queries come between the messages, so the index merges batches of every size into what it has sorted before.
func TestIndexAnswersWithWhatAPeerLacks(t *testing.T) {
	var ours, theirs postIndex
	var lacked []Message
	var ids [][]byte
	for batch := range 12 {
		for i := range batch {
			m := Message{From: Party(1 + batch), Slot: Slot{Phase: Agree, View: uint32(i)}}
			id := m.id()
			ids = append(ids, id[:])
			ours.add(post{m, id}, 0)
			if i%3 == 0 {
				lacked = append(lacked, m)
			} else {
				theirs.add(post{m, id}, 0)
			}
		}
		unknown := Message{From: 100, Slot: Slot{Phase: Agree, View: uint32(batch)}}
		theirs.add(post{unknown, unknown.id()}, 0)

		slices.SortFunc(ids, bytes.Compare)
		if got, want := ours.digest(), slices.Concat(ids...); !bytes.Equal(got, want) {
			t.Fatalf("batch %d: the digest is %x, want %x", batch, got, want)
		}
		answer, err := ours.missingFrom(theirs.digest(), Set{})
		require.NoError(t, err)
		if !slices.EqualFunc(answer, lacked, func(a, b Message) bool { return a.isSame(&b) }) {
			t.Fatalf("batch %d: the answer is %v, want %v", batch, answer, lacked)
		}
	}
}

func TestACallerMayOverwriteItsQuery(t *testing.T) {
	d := testDescription(4)
	s := NewSession(SessionConfig{Self: 1, Thresholds: d.Thresholds}, d.Round)
	s.Begin(newWorldOf(t, d).rounds[1])
	_, err := s.Step(Ticked{})
	require.NoError(t, err)

	want := s.Query().Encode()
	digest := s.Query().Digest
	if len(digest) == 0 {
		t.Fatal("the round has no message")
	}

	clear(digest)
	if got := s.Query().Encode(); !bytes.Equal(got, want) {
		t.Errorf("the next query is %x, want %x", got, want)
	}
}
