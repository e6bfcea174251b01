package protocol

import "testing"

// TestLateDealsAreNotPublished: a share is published only if its box was lost. It stays secret if the hospital is merely late,
// and receives nothing until the others have attested without it. The test uses a study's own deadlines. A hospital attests late
// deals only after a while, and a dealer answers sooner.
func TestLateDealsAreNotPublished(t *testing.T) {
	for name, newWorld := range map[string]func(*testing.T) *world{"shamir": liarWorld, "masked": maskedLiarWorld} {
		d := newWorld(t).d
		d.Deadlines = Deadlines{Commit: 100, Deal: 100, Attest: 100, View: 20}
		w := newWorldOf(t, d)
		w.train()
		var late []Message
		w.until(120, func(to Party, m *Message) bool {
			if to == 3 {
				late = append(late, *m)
			}
			return to != 3
		})
		if !w.rounds[1].hasPosted(Slot{Phase: Attest}) || w.rounds[3].hasPosted(Slot{Phase: Deal}) {
			t.Fatal("hospital 3 is not late: the test shows nothing")
		}
		for _, m := range late {
			_ = w.step(3, Received{m})
		}
		w.until(300, nil)
		if slots, from := w.answers(); len(slots) > 0 {
			t.Errorf("%s: published %v by %v", name, slots, from)
		}
		w.finished(AllOf(d.Thresholds.Parties))
	}
}
