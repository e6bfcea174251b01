package protocol

import (
	"testing"

	"consilium/internal/test/long"
)

// TestLateDealsAreAttestedTogether: the others verify each attestation. Where deals trickle in after the deadline, as on a busy
// machine, a hospital does not attest each of them anew.
func TestLateDealsAreAttestedTogether(t *testing.T) {
	long.SkipIfShort(t)

	const parties, late = 24, 11
	w := newWorld(t, parties)
	w.train()
	var kept []Message
	w.until(20, func(to Party, m *Message) bool {
		if to == 1 && m.Slot.Phase == Deal && m.From > parties-late {
			kept = append(kept, *m)
			return false
		}
		return m.Slot.Phase < Agree // nothing is decided meanwhile
	})
	r := w.rounds[1]
	if own := r.attests.own(); own == nil || own.set.Len() != parties-late {
		t.Fatalf("hospital 1 has not attested the deals that came in time: %+v", own)
	}
	for i, m := range kept {
		_ = w.step(1, Received{m})
		if i%8 == 7 {
			_ = w.step(1, Ticked{})
		}
	}
	for range 5 {
		_ = w.step(1, Ticked{})
	}
	if own := r.attests.own(); own.set != r.all || own.message.Slot.View > late/2 {
		t.Errorf("attestation %d has %d of %d deals", own.message.Slot.View, own.set.Len(), parties)
	}
}
