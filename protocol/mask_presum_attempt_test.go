package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// kill stops hospitals, and loses their parts except where others have fetched them.
func (w *world) kill(gone Set) {
	w.wanted = slices.DeleteFunc(w.wanted, func(x wanted) bool { return gone.Has(x.by) })
	w.sent = slices.DeleteFunc(w.sent, func(m Message) bool { return gone.Has(m.From) })
	for _, p := range gone.Parties() {
		w.rounds[p] = nil
	}
}

// tick ticks every running hospital once.
func (w *world) tick(e Ticked) {
	w.t.Helper()
	for p, r := range w.rounds {
		if r != nil {
			require.NoError(w.t, w.step(Party(p), e))
		}
	}
}

// settle delivers messages and parts until there are none.
func (w *world) settle() { w.carryUpTo(func(Message) bool { return false }) }

// mustPresum checks that every running hospital of an addFirstWorld has ended with the sum of a set, without copies.
func (w *world) mustPresum(set Set) {
	w.t.Helper()
	var want int64
	for _, p := range set.Parties() {
		want += 1 << p
	}

	for p, r := range w.rounds {
		if r == nil {
			continue
		}
		if o := r.Outcome(); o == nil || !slices.Equal(o.Sum, slices.Repeat(Vector{want}, 40)) || r.masking.attests.own() != nil {
			w.t.Fatalf("hospital %d ends with %+v in %+v, with copies: %v", p, o, r.Status(), r.masking.attests.own() != nil)
		}
	}
}

func isPresumOf(p Party, attempt uint32) func(Message) bool {
	return func(m Message) bool {
		return m.From == p && m.Slot == Slot{Phase: Mask, View: attempt, Step: stepPresum}
	}
}

// Hospital 5 dies before it posts its slice, and hospital 4 at the same point of the second attempt.
func TestSurvivorsAddAgainAfterEachDeath(t *testing.T) {
	w := addFirstWorld(t, Set{})
	for attempt, gone := range []Set{NewSet(5), NewSet(4, 5)} {
		w.carryUpTo(isPresumOf(Party(5-attempt), uint32(attempt)))
		w.kill(gone)
		w.settle()
		w.tick(Ticked{Absent: gone})
	}
	w.settle()
	w.mustPresum(NewSet(1, 2, 3))
}

// A death that no failure detector notices costs one deadline for the attempt and one for the roll call.
func TestSilentDeathIsFoundByTheRollCall(t *testing.T) {
	w := addFirstWorld(t, Set{})
	w.carryUpTo(isPresumOf(5, 0))
	w.kill(NewSet(5))
	for range w.d.Deadlines.Deal + w.d.Deadlines.Attest {
		w.settle()
		w.tick(Ticked{})
	}
	w.settle()
	w.mustPresum(NewSet(1, 2, 3, 4))
}

// Hospital 4 dies while it answers the roll, which only hospital 1 hears. The survivors close it with different sets.
func TestDeathDuringTheRollCall(t *testing.T) {
	w := addFirstWorld(t, Set{})
	w.carryUpTo(isPresumOf(5, 0))
	w.kill(NewSet(5))
	w.settle()
	w.tick(Ticked{Absent: NewSet(5)})

	w.carryUpTo(func(m Message) bool { return m.From == 4 })
	require.NoError(t, w.step(1, Received{w.sent[0]}))
	w.kill(NewSet(4, 5))
	for range 2 {
		w.settle()
		w.tick(Ticked{Absent: NewSet(4, 5)})
	}
	w.settle()
	w.mustPresum(NewSet(1, 2, 3))
}

// One hospital claims in every attempt that hospital 3 is gone. The others keep it, and fall back when the attempts are used up.
func TestOneAdderCannotCensor(t *testing.T) {
	w := addFirstWorld(t, Set{})
	w.carryUpTo(isPresumOf(3, 0))
	w.sent = w.sent[1:] // its first roots are late, so that the attempt is still open
	for range 100 {
		w.settle()
		for _, p := range AllOf(5).Parties() {
			e := Ticked{}
			if p == 1 {
				e.Absent = NewSet(3)
			}
			require.NoError(t, w.step(p, e))
		}
	}

	for _, p := range AllOf(5).Parties() {
		if o := w.rounds[p].Outcome(); o == nil || len(o.Included) != 5 {
			t.Errorf("hospital %d ends with %+v in %+v", p, o, w.rounds[p].Status())
		}
	}
}

// twoSums returns a world in which the masked sums of all five and of the first four both have enough attestations, and no proposal
// was delivered. Hospital 5 seemed to be gone just when the attestations of the first attempt were under way.
func twoSums(t *testing.T) (w *world, all, four proposalPayload) {
	w = addFirstWorld(t, Set{})
	var delayed []Message
	deliver := func(delay func(Message) bool) {
		for w.carryUpTo(delay); len(w.sent) > 0; w.carryUpTo(delay) {
			delayed = append(delayed, w.sent[0])
			w.sent = w.sent[1:]
		}
	}

	deliver(func(m Message) bool { return m.Slot.Step == stepHoldsSum })
	first := delayed
	w.kill(NewSet(5))
	for range w.d.Deadlines.Deal {
		w.tick(Ticked{Absent: NewSet(5)})
	}
	deliver(func(m Message) bool { return m.Slot.Phase == Agree })

	w.sent = first
	deliver(func(m Message) bool { return m.Slot.Phase == Agree })
	attempts := w.rounds[2].masking.presum.attempts
	return w, attempts[0].proposal(), attempts[1].proposal()
}

func TestLeaderCannotChooseTheSmallerMaskedSum(t *testing.T) {
	w, all, four := twoSums(t)
	b := w.rounds[2].agreement
	if !b.justified(all) || !b.justified(four) || four.Choice.set() != AllOf(4) {
		t.Fatalf("the sums over %v and %v are not both valid", all.Choice.set(), four.Choice.set())
	}

	require.NoError(t, w.step(2, Received{w.message(w.d.leader(0), Slot{Phase: Agree, Step: stepPropose}, four.encode())}))
	if vote := b.viewAt(0).votesOf(stepPrevote, 2); !slices.Equal(vote, []Hash{{}}) || b.censors(all.Choice) {
		t.Errorf("it prevotes %v for the smaller set, and objects to the larger: %v", vote, b.censors(all.Choice))
	}
}

// After a restart a hospital serves its slices of every attempt again, since any of them may still be decided.
func TestEarlierAttemptsStayServed(t *testing.T) {
	w, all, four := twoSums(t)
	w.restart(2, true)
	require.NoError(t, w.step(2, Ticked{}))

	sums := []Hash{all.Choice.Sums[w.d.slicing().slicesRanked(2, 1)[0]], four.Choice.Sums[w.d.slicing().slicesRanked(2, 1)[0]]}
	for _, root := range sums {
		delete(w.served, root)
	}
	w.fetch()
	if sums[0] == sums[1] || w.served[sums[0]] == nil || w.served[sums[1]] == nil {
		t.Error("it does not serve both of its sums")
	}
}

func TestSurvivingAddersKeepTheirSlices(t *testing.T) {
	s := slicedDescription(50, 0, 24, 100_000, 32).slicing()
	joined := AllOf(50).Minus(NewSet(7))
	survivors := joined
	before := s.assignAdders(joined, joined)
	for p := Party(10); p < 30; p++ {
		survivors = survivors.Minus(NewSet(p))
		load := map[Party]int{}
		after := s.assignAdders(joined, survivors)
		for i, adder := range after {
			if load[adder]++; !survivors.Has(adder) || before[i] != p && before[i] != adder || load[adder] > 5 {
				t.Fatalf("without %d, slice %d moves from %d to %d, which then has %d", p, i, before[i], adder, load[adder])
			}
		}
		before = after
	}
}

func TestMessagesOfNoAttemptAreMalformed(t *testing.T) {
	roots := []Hash{{1}}
	for _, c := range []struct {
		attempt uint32
		step    uint8
		content payload
		why     string
	}{
		{0, stepRollCall, rollCallPayload{}, "before the first attempt"},
		{4, stepRollCall, rollCallPayload{}, "attempt 5 at a masked sum, at most 4"},
		{4, stepHoldsSum, holdsSumPayload{Hash{1}}, "at most 4"},
		{0, stepPresum, presumPayload{roots, AllOf(5)}, "cannot be over"},
		{1, stepPresum, presumPayload{Roots: roots}, "cannot be over"},
		{1, stepPresum, presumPayload{roots, NewSet(1, 2)}, "cannot be over"},
		{1, stepPresum, presumPayload{roots, NewSet(1, 3, 4)}, "cannot be over"},
		{1, stepPresum, presumPayload{roots, AllOf(6)}, "cannot be over"},
	} {
		w := newWorldOf(t, slicedDescription(5, 0, 2, 40, 32))
		m := w.message(2, Slot{Phase: Mask, View: c.attempt, Step: c.step}, c.content.encode())
		refused(t, w.step(1, Received{m}), 2, true, c.why)
	}
}
