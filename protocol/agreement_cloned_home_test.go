package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// A copied home runs twice, so hospital 2 says some things in two ways. With f = 0 no liar is tolerated. Even so, the others must
// not end with different sets, or hang for ever.

// describeTwice lets hospital 2 describe the round to all with a second key.
func (w *world) describeTwice() {
	second := w.message(2, Slot{Phase: Describe}, describePayload{w.d.Encode(), []byte{2}}.encode())
	for p := range w.rounds[1:] {
		_ = w.step(Party(p+1), Received{second}) // it is refused as a lie
	}
}

// TestFastPathWithClonedHomeAndDelays: only one hospital has received that all attest the same, and opens. Its messages come late.
func TestFastPathWithClonedHomeAndDelays(t *testing.T) {
	long.SkipIfShort(t)

	for _, d := range []Description{testDescription(4), testDescription(5), maskedDescription(4, 0, 2, 64)} {
		for _, late := range []int{5, 12, 15, 25, 60} {
			w := newWorldOf(t, d)
			w.train()
			w.describeTwice()
			w.until(late, func(_ Party, m *Message) bool { return m.From != 3 || m.Slot.Phase < Attest })
			for range 60 {
				w.compare()
				w.until(3, nil)
			}
			w.openedOnce(d.Scheme, 2)
		}
	}
}

// TestFastPathCertificateAfterAVote: a hospital has opened the set of a vote. It then learns that all had attested another set
// first, and restarts. It keeps the set that it has opened.
func TestFastPathCertificateAfterAVote(t *testing.T) {
	for _, d := range []Description{testDescription(5), maskedDescription(5, 0, 2, 64)} {
		w := newWorldOf(t, d)
		w.train()
		w.describeTwice()
		var late []Message
		for range 300 {
			if w.rounds[1].hasPosted(Slot{Phase: Open}) {
				break
			}
			w.until(1, func(to Party, m *Message) bool {
				first := m.From == 2 && m.Slot == Slot{Phase: Attest}
				if first || m.From == 3 && m.Slot.Phase >= Attest {
					late = append(late, *m)
				}
				if first { // the attestation of the other copy
					p, err := contentOf[attestPayload](*m)
					require.NoError(t, err)
					p.Held = slices.Clone(p.Held)
					p.Held[1].Hash[0] ^= 1
					*m = w.message(2, m.Slot, p.encode())
				}
				return m.Slot.Phase < Attest || m.From != 3 && to != 3 && (m.Slot.Phase != Open || to != 1)
			})
		}
		r := w.rounds[1]
		if !r.hasPosted(Slot{Phase: Open}) || !r.agreement.started {
			t.Fatalf("%s: hospital 1 has opened nothing that was voted on: the test shows nothing", d.Scheme)
		}
		for _, m := range late {
			_ = w.step(1, Received{m})
		}
		again, err := Restore(testConfig(1, w.d), r.scheme, w.saved[1])
		require.NoError(t, err)
		w.rounds[1] = again
		require.NoError(t, w.step(1, Ticked{}))
	}
}

// TestRestoredHomeStopsSigningOnItsOwnOutline: a home restored from a backup receives what it has attested since, and signs nothing more.
func TestRestoredHomeStopsSigningOnItsOwnOutline(t *testing.T) {
	w := newWorld(t, 4)
	w.train()
	var backup []Record
	w.until(1, func(Party, *Message) bool {
		if backup == nil && w.rounds[1].hasPosted(Slot{Phase: Deal}) {
			backup = slices.Clone(w.saved[1])
		}
		return true
	})
	own := w.rounds[1].peers[1].posts[Slot{Phase: Attest}.key()].message
	again, err := Restore(testConfig(1, w.d), w.rounds[1].scheme, backup)
	require.NoError(t, err)
	w.rounds[1] = again
	refused(t, w.step(1, Received{own.Outlined(w.d.Thresholds)}), 1, false, "does not remember")
	if !again.own.lostLog {
		t.Fatal("it goes on signing")
	}
}
