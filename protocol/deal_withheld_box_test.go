package protocol

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// ends lets ticks pass, and each fetched part takes some of them. It returns the tick at which hospital 1 finished.
func (w *world) ends(ticks, takes int, carries func(to Party, m *Message) bool, served func(from Party) bool) (ended int) {
	w.t.Helper()
	coming := map[int][]wanted{}
	for tick := range ticks {
		w.until(1, carries)
		coming[tick+takes] = append(coming[tick+takes], w.wanted...)
		w.wanted = nil
		for _, x := range coming[tick] {
			if source, ok := w.served[x.want.Ref.Root]; ok && served(x.want.From) {
				require.NoError(w.t, w.step(x.by, Fetched{Ref: x.want.Ref, Source: source}))
			}
		}
		if ended == 0 && w.rounds[1].Outcome() != nil {
			ended = tick + 1
		}
	}
	return ended
}

// largeWorld makes a world whose shares do not fit into a message.
func largeWorld(t *testing.T, round uint64) *world {
	t.Helper()
	d := testDescription(4)
	d.Round = round
	d.Length = 5000
	d.Deadlines = Deadlines{Commit: 50, Deal: 50, Attest: 50, View: 10}
	w := newWorldOf(t, d)
	for p := Party(1); p <= 4; p++ {
		require.NoError(t, w.step(p, Trained{make(Vector, d.Length)}))
	}
	return w
}

// TestWithheldBoxBlocksNobody: a dealer twice sends no box to one hospital, and then does not open. That does not stop a round,
// even if the dealer leads or does not attest the victim's deal. Hospitals do not vote for a set with such a dealer. An empty box
// counts as none, and so does a large one that no hospital serves.
func TestWithheldBoxBlocksNobody(t *testing.T) {
	long.SkipIfShort(t)

	const liar, victim = 2, 1 // the victim's shares are not sent as a seed
	for what, withheld := range map[string]func(w *world, m *Message) bool{
		"nothing": func(*world, *Message) bool { return false },
		"an empty box": func(w *world, m *Message) bool {
			*m = w.message(liar, m.Slot, boxPayload{}.encode())
			return true
		},
		"a large one": nil,
	} {
		for round := range uint64(8) { // from the fourth on the liar does not attest its victim's deal
			worlds := []*world{largeWorld(t, round)}
			if withheld != nil {
				worlds = nil
				for _, d := range []Description{testDescription(4), maskedDescription(4, 0, 2, 64)} {
					d.Round = round
					w := newWorldOf(t, d)
					w.train()
					worlds = append(worlds, w)
				}
			}
			for _, w := range worlds {
				if round >= 4 {
					w.rounds[liar].scheme = blind{w.rounds[liar].scheme, victim}
				}
				ended := w.ends(600, 1, func(_ Party, m *Message) bool {
					if isBox(m, liar) && m.Slot.Subject == victim && withheld != nil {
						return withheld(w, m)
					}
					return m.From != liar || m.Slot.Phase != Open
				}, func(from Party) bool { return from != liar })
				if o := w.rounds[victim].Outcome(); o == nil || NewSet(o.Included...) != NewSet(1, 3, 4) {
					t.Errorf("%s, %s, hospital %d leads: %d, %+v, %+v", w.d.Scheme, what, w.d.leader(0), ended, o,
						w.rounds[victim].Status())
				}
			}
		}
	}
}

// TestSlowPublishedPartExcludesNobody: one hospital calls an honest dealer's box useless. The dealer publishes the part, which takes all
// hospitals longer than a view. The dealer is still in the sum.
func TestSlowPublishedPartExcludesNobody(t *testing.T) {
	const caller, dealer = 2, 3
	for round := range uint64(4) {
		w := largeWorld(t, round)
		w.rounds[caller].scheme = blind{w.rounds[caller].scheme, dealer}
		w.ends(600, 30, nil, func(Party) bool { return true })
		w.finishedFor(t, dealer, AllOf(4))
		if slots, _ := w.answers(); len(slots) != 1 {
			t.Errorf("published: %v", slots)
		}
	}
}

// TestPrivateMalformedMessageDelaysNobody: a hospital sends only one other a message that no honest hospital signs. The others do not
// know that it lies. Their votes must not differ for that, which would take thirty times the deadline of a view.
func TestPrivateMalformedMessageDelaysNobody(t *testing.T) {
	const liar, victim = 2, 4
	for _, d := range []Description{testDescription(4), maskedDescription(4, 0, 2, 64)} {
		for d.Round = range uint64(4) {
			w := newWorldOf(t, d)
			w.train()
			ended := w.ends(400, 1, func(_ Party, m *Message) bool {
				if isBox(m, liar) && m.For() == victim {
					*m = w.message(liar, m.Slot, []byte("no box"))
				}
				return m.From != liar || m.Slot.Phase <= Attest
			}, nil)
			if ended == 0 || ended > 6*int(d.Deadlines.View) {
				t.Errorf("%s, hospital %d leads: finished after %d ticks", d.Scheme, d.leader(0), ended)
			}
			w.convicted(t, "no box", victim, liar, Malformed)
		}
	}
}
