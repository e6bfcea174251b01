package protocol

import "testing"

// TestRequiredAndBarredHospitals: the round waits for a hospital that must be in the sum, however long that takes. It leaves out one that
// must not be, even if that is connected. Hospital 4 has neither rule.
func TestRequiredAndBarredHospitals(t *testing.T) {
	for _, scheme := range []string{SchemeShamir, SchemeMasked} {
		for name, c := range map[string]struct {
			must     Set
			barred   Set
			included Set
			late     bool
		}{
			"late, and nobody minds": {included: NewSet(1, 2, 3), late: true},
			"late, and waited for":   {must: AllOf(4), included: AllOf(4), late: true},
			"there, and left out":    {must: NewSet(1, 2, 3), barred: NewSet(4), included: NewSet(1, 2, 3)},
		} {
			t.Run(scheme+" "+name, func(t *testing.T) {
				d := testDescription(4)
				d.Scheme = scheme
				if scheme == SchemeMasked {
					d.Modulus = 64
				}
				w := newWorldOf(t, d)
				for p := 1; p <= 3; p++ {
					w.rounds[p].cfg.Barred = c.barred
					w.rounds[p].cfg.Admits = func(s Set) bool { return c.must.Within(s) && s.And(c.barred) == Set{} }
				}
				w.train()
				if c.late {
					w.withoutFourth(100)
				}
				w.until(100, nil)
				w.finished(c.included)
			})
		}
	}
}

// withoutFourth lets time pass, and delays all messages from and to hospital 4.
func (w *world) withoutFourth(ticks int) {
	var held []Message
	w.until(ticks, func(to Party, m *Message) bool {
		if m.From == 4 && to == 1 || to == 4 {
			held = append(held, *m)
		}
		return m.From != 4 && to != 4
	})
	w.sent = append(w.sent, held...)
}

// TestNobodyVotesForASetThatItDoesNotAdmit: that holds for any leader.
func TestNobodyVotesForASetThatItDoesNotAdmit(t *testing.T) {
	for _, admits := range []bool{true, false} {
		w, r, good := atAgreement(t)
		r.cfg.Admits = func(Set) bool { return admits }
		id := good.Choice.id(r.hash)
		w.deliver(1, w.message(2, Slot{Phase: Agree}, good.encode()), w.vote(2, 0, stepPrevote, id), w.vote(3, 0, stepPrevote, id),
			w.vote(4, 0, stepPrevote, id))
		for _, step := range []uint8{stepPrevote, stepPrecommit} {
			if v := voted(r, 0, step); v != nil && (*v == id) != admits || v == nil && admits {
				t.Errorf("it admits the set: %v; vote %d: %v", admits, step, v)
			}
		}
	}
}
