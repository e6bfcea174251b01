package protocol

import (
	"testing"

	"consilium/internal/test/require"
)

// TestAttestationsTravelAsOutlines: the short form of an attestation is signed. It gives the same list at all hospitals
// that hold the same deals.
func TestAttestationsTravelAsOutlines(t *testing.T) {
	w := newWorld(t, 4)
	w.run(Agree)
	for p := Party(1); p <= 4; p++ {
		full := w.rounds[p].attests.latest[p].message
		sent := full.Outlined(w.d.Thresholds)
		decoded, err := DecodeMessage(sent.Encode())
		require.NoError(t, err)
		if decoded.outline == nil || decoded.Payload != nil || decoded.id() != full.id() || sent.Size() != len(sent.Encode()) {
			t.Fatalf("%+v is sent for %+v", decoded, full)
		}
		if !(testSigner{}).Verify(p, decoded.signedBytes(w.d.Federation, w.d.Epoch), decoded.Signature) {
			t.Fatal("it is not signed")
		}
		for q := Party(1); q <= 4; q++ {
			if written, ok := w.rounds[q].expandOutline(decoded); !ok || string(written.Payload) != string(full.Payload) {
				t.Errorf("hospital %d writes another attestation than hospital %d has signed", q, p)
			}
		}
	}
	if lies := (Thresholds{Parties: 4, Liars: 1}); w.rounds[1].attests.latest[1].message.Outlined(lies).outline != nil {
		t.Error("where somebody may lie the list is missing")
	}
}

// TestOutlineWaitsForItsDeals: an outline may arrive before its deals. It is kept only once, even if it is sent again,
// and counts when the deals are here. The full message counts at once.
func TestOutlineWaitsForItsDeals(t *testing.T) {
	w := newWorld(t, 4)
	w.train()
	var deals, attests []Message
	w.until(1, func(to Party, m *Message) bool {
		switch {
		case to == 4 && m.Slot == Slot{Phase: Deal}:
			deals = append(deals, *m)
		case to == 4 && m.Slot == Slot{Phase: Attest}:
			attests = append(attests, *m)
		}
		return to != 4 || m.Slot.Phase < Deal
	})
	r := w.rounds[4]
	if len(deals) != 3 || len(attests) != 3 {
		t.Fatalf("%d deals and %d attestations are late", len(deals), len(attests))
	}
	for _, m := range attests {
		for range 2 * maxOutlines {
			require.NoError(t, w.step(4, Received{m.Outlined(w.d.Thresholds)}))
		}
		if len(r.peers[m.From].outlines) != 1 || r.attests.latest[m.From] != nil {
			t.Fatalf("%d outlines of hospital %d are kept, or count", len(r.peers[m.From].outlines), m.From)
		}
	}
	require.NoError(t, w.step(4, Received{attests[0]}))
	if r.attests.latest[attests[0].From] == nil {
		t.Fatal("an attestation in full does not count")
	}
	for i, m := range deals {
		if got := r.attests.senders.Len(); got != 1 {
			t.Fatalf("with %d deals %d attestations count", i, got)
		}
		require.NoError(t, w.step(4, Received{m}))
	}
	if r.attests.senders.Len() < 3 || len(r.peers[1].outlines) > 0 {
		t.Fatal("the deals are here, and the attestations do not count")
	}
}

// TestOutlinesOfInventedDealsAreBounded: a liar's outline of invented deals is no attestation, and crashes no hospital. Only a few are kept.
func TestOutlinesOfInventedDealsAreBounded(t *testing.T) {
	w := newWorld(t, 4)
	w.run(Agree)
	full := w.rounds[1].attests.latest[2].message
	for _, o := range []outline{{payload: Hash{1}, held: AllOf(4)}, {held: AllOf(MaxParties)}, {payload: full.payloadHash()},
		{payload: full.payloadHash(), held: AllOf(4), claim: claim{1}}} {
		m := full
		m.Payload = nil
		m.hash = nil
		m.outline = &o
		m.Slot.View = 1
		require.NoError(t, w.step(1, Received{w.sign(m)}))
		if w.rounds[1].attests.latest[2].message.Slot.View != 0 {
			t.Errorf("%+v counts", o)
		}
	}
	for view := range uint32(2 * maxOutlines) {
		m := full
		m.Payload = nil
		m.hash = nil
		m.outline = &outline{payload: Hash{1}, held: AllOf(4)}
		m.Slot.View = view + 2
		require.NoError(t, w.step(1, Received{w.sign(m)}))
	}
	if kept := len(w.rounds[1].peers[2].outlines); kept != maxOutlines {
		t.Errorf("%d outlines of a liar are kept, not %d", kept, maxOutlines)
	}
}
