package protocol

import "testing"

// TestALateDescriptionGetsItsBoxes: a hospital's description reaches the dealers only after the set is decided. The hospital
// still gets its boxes: if a liar does not open, the others cannot continue without it.
func TestALateDescriptionGetsItsBoxes(t *testing.T) {
	const late, liar = 4, 2
	for name, newWorld := range map[string]func(*testing.T) *world{"shamir": liarWorld, "masked": maskedLiarWorld} {
		w := newWorld(t)
		w.train()
		type letter struct {
			to Party
			m  Message
		}
		var held []letter
		silent := func(m *Message) bool { return m.From == liar && m.Slot.Phase >= Open }
		w.until(200, func(to Party, m *Message) bool {
			if m.From == late && m.Slot.Phase == Describe && to != liar {
				held = append(held, letter{to, *m})
				return false
			}
			return !silent(m)
		})
		if w.rounds[1].agreement.decided == nil || w.rounds[1].Outcome() != nil {
			t.Fatalf("%s: hospital %d is not late: the test shows nothing", name, late)
		}
		for _, l := range held {
			_ = w.step(l.to, Received{l.m})
		}
		w.until(200, func(_ Party, m *Message) bool { return !silent(m) })
		w.finished(AllOf(w.d.Thresholds.Parties))
	}
}
