package protocol

import (
	"errors"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// TestTrailingBytesAreRejected: signed data has only one encoding, so no bytes may follow the last field.
func TestTrailingBytesAreRejected(t *testing.T) {
	w := newWorld(t, 4)
	w.run(Done)
	kinds := 0
	for p := 1; p <= 4; p++ {
		for _, held := range w.rounds[1].postsOf(Party(p)) {
			m := held.message
			content, err := decodePayload(m.Slot, append(slices.Clone(m.Payload), 0))
			if err == nil && w.rounds[1].validator().check(m, content) == nil {
				t.Errorf("slot %v: a byte behind the last field", m.Slot)
			}
			if _, err := DecodeMessage(append(m.Encode(), 0)); err == nil {
				t.Errorf("slot %v: a byte behind the message", m.Slot)
			}
			kinds++
		}
	}
	if _, err := DecodeDescription(append(w.d.Encode(), 0)); err == nil || kinds < 30 {
		t.Errorf("a byte behind the description; %d messages", kinds)
	}
}

// TestMalformedMessagesAreOnlyEvidence: a message that no honest hospital signs is kept as evidence, and has no other effect.
// It may be decodable, and belong to a phase that the round lacks, or have fewer slices than the round. A restart finds it again.
func TestMalformedMessagesAreOnlyEvidence(t *testing.T) {
	whole := newWorld(t, 4)
	whole.run(Agree)
	answered := liarWorld(t)
	sliced := slicedDescription(8, 1, 0, 16*8, 32)
	adder := sliced.slicing().partyAt(0, 0)
	for what, c := range map[string]struct {
		d    Description
		r    *Round
		from Party
		slot Slot
		load []byte
	}{
		"a vote on who masks": {whole.d, whole.rounds[1], 2, Slot{Phase: Mask, Step: stepPrevote}, votePayload{}.encode()},
		"who masks":           {whole.d, whole.rounds[2], 3, Slot{Phase: Mask, View: 1}, proposalPayload{}.encode()},
		"a masked update":     {whole.d, whole.rounds[3], 1, Slot{Phase: Mask, Step: stepMasked}, maskedPayload{}.encode()},
		"an opening for one": {whole.d, whole.rounds[4], 2, Slot{Phase: Open}, openPayload{
			Body: header{
				Part:    Ref{Root: Hash{1}},
				Private: Hash{3},
			},
		}.encode()},
		"a call for nobody's part": {whole.d, newWorld(t, 4).rounds[1], 3, Slot{
			Phase:   Check,
			Step:    stepReject,
			Subject: 9,
		}, nil},
		"a call where none is needed": {answered.d, answered.rounds[1], 3, Slot{
			Phase:   Check,
			Step:    stepReject,
			Subject: 2,
		}, nil},
		"too few sums": {sliced, slicedRound(t, sliced, sliced.slicing().partyAt(0, 7)), adder, sumSlot(0),
			sumPayload{[]Hash{{2}}}.encode()},
	} {
		t.Run(what, func(t *testing.T) {
			if c.r.sums != nil {
				require.NoError(t, c.r.says(sliced.slicing().partyAt(0, 1), 0, Hash{1}))
			}
			m := signedMessage(c.d, c.from, c.slot, c.load)
			effects, err := c.r.Step(Received{m})
			if refusal := (*Refusal)(nil); !errors.As(err, &refusal) || !refusal.Lie {
				t.Fatalf("got %v, want a refusal of a lie", err)
			}
			e := c.r.Evidence()
			if len(e) != 1 || e[0].Kind != Malformed || e[0].Liar != c.from {
				t.Fatalf("it holds %+v", e)
			}
			if err := e[0].Verify(testSigner{}.Verify, testSealer{}, c.r.scheme); err != nil {
				t.Fatalf("the evidence does not convince: %v", err)
			}
			again, err := Restore(testConfig(c.r.cfg.Self, c.d), c.r.scheme, effects.Save)
			if err == nil {
				_, err = again.Step(Ticked{})
			}
			if err != nil || len(again.Evidence()) != 1 {
				t.Fatalf("after a restart it holds %+v, %v", again.Evidence(), err)
			}
		})
	}
}
