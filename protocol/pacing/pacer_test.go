package pacing

import (
	"slices"
	"testing"
	"time"

	"consilium/protocol"
)

func TestPresence(t *testing.T) {
	var p presence
	hear := func(round uint64, slots ...protocol.Slot) {
		for _, slot := range slots {
			p.observe(protocol.Message{Round: round, Slot: slot}, round)
		}
	}
	greeting := protocol.Slot{Phase: protocol.Describe}
	commitment := protocol.Slot{Phase: protocol.Commit}
	vote := protocol.Slot{Phase: protocol.Agree}
	hear(0, greeting, commitment, vote)
	hear(1, greeting, commitment, vote)
	if p.last != 1 {
		t.Fatalf("one that takes part was last there in round %d", p.last)
	}
	for round := uint64(2); round < 100; round++ {
		hear(round, greeting, vote, greeting)
	}
	if p.last != 2 { // rounds 2 and 3 wait for it
		t.Errorf("one that only greets was last there in round %d", p.last)
	}
	hear(98, commitment) // late, and all the same
	hear(100, greeting)
	if p.last != 100 {
		t.Errorf("one that commits again was last there in round %d", p.last)
	}

	// It returns, and reaches every other round too late for the deals.
	p.forgive()
	for round := uint64(110); round < 200; round += 2 {
		hear(round, greeting, vote)
	}
	if p.last != 114 {
		t.Errorf("one that is always late was last there in round %d, want 114", p.last)
	}
}

func TestInLockstepAReturningHospitalIsAwaitedBeforeItIsHeard(t *testing.T) {
	for _, inLockstep := range []bool{false, true} {
		p := New(1, 2, time.Second)
		p.InLockstep = inLockstep
		awaits := func(round uint64, offline ...protocol.Party) bool {
			p.Enter(Round{Description: protocol.Description{Round: round}}, 0)
			return !p.Ticked(protocol.NewSet(offline...)).Absent.Has(2)
		}
		p.Observe(protocol.Message{From: 2, Round: 2, Slot: protocol.Slot{Phase: protocol.Commit}})

		// It is offline in round 3, and then connected but silent.
		if got, want := []bool{awaits(3, 2), awaits(4), awaits(5)}, []bool{false, inLockstep, false}; !slices.Equal(got, want) {
			t.Errorf("in lockstep: %v. Rounds 3 to 5 await it: %v, want %v", inLockstep, got, want)
		}
	}
}

func TestBackOffsMeet(t *testing.T) {
	granted := func(from uint64) (rounds []uint64) {
		var b backOff
		for round := from; round < 130; round++ {
			if round >= b.resume {
				rounds = append(rounds, round)
				b.miss(round)
			}
		}
		return rounds
	}

	if got, want := granted(0), []uint64{0, 1, 4, 9, 18, 35, 64, 96, 128}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got, want := granted(41), []uint64{41, 42, 45, 50, 59, 76, 96, 128}; !slices.Equal(got, want) {
		t.Errorf("after a restart: got %v, want %v", got, want)
	}
}

func TestWhenTheWaitIsSkipped(t *testing.T) {
	training := Step{Training: true}
	for name, c := range map[string]struct {
		round   Round
		offline protocol.Set
		skipped bool
	}{
		"a training":        {round: Round{Step: training}, skipped: true},
		"a question":        {},
		"too few others":    {round: Round{Step: training}, offline: protocol.NewSet(3)},
		"another is barred": {round: Round{Step: training, Barred: protocol.NewSet(2)}},
		"it is required":    {round: Round{Step: training, Required: protocol.NewSet(4)}},
		"a retry":           {round: Round{Step: training, Tries: 1}},
	} {
		p := New(1, 4, time.Second)
		p.backOffs[4] = backOff{misses: maxMisses, resume: 3}
		p.lastIncluded = protocol.NewSet(1, 2, 3)
		c.round.Description.Thresholds = protocol.Thresholds{Parties: 4, Dropouts: 1}
		p.Enter(c.round, 0)

		if skipped := p.Ticked(c.offline).Absent.Has(4); skipped != c.skipped {
			t.Errorf("%s: skipped is %v, want %v", name, skipped, c.skipped)
		}
	}
}

// A quiet round among twenty hospitals begins half as many exchanges as one among three.
func TestExchangesAreRarerInALargeFederation(t *testing.T) {
	for parties, want := range map[int]int{3: 4, 20: 2} {
		p := New(1, parties, time.Second)
		p.nextExchange = time.Hour

		due := 0
		for range 4 * idleTicks {
			if p.ExchangeDue(1, 0) {
				due++
			}
		}
		if due != want {
			t.Errorf("%d hospitals: exchanges at %d ticks, want %d", parties, due, want)
		}
	}
}

func TestALongSilenceLeavesOnlyThePeriodicExchange(t *testing.T) {
	p := New(1, 4, time.Second)
	p.ExchangeDue(restTicks, 0)
	if p.ExchangeDue(idleTicks, 0) || !p.ExchangeDue(1, exchangeInterval) {
		t.Error("want an exchange after the interval, and none before")
	}
	p.Stored([]protocol.Record{{Message: &protocol.Message{From: 2}}})
	if !p.ExchangeDue(idleTicks, exchangeInterval) {
		t.Error("a message has not ended the rest")
	}
}

func TestOneMemberCannotPreventASilence(t *testing.T) {
	laterView := protocol.Slot{Phase: protocol.Agree, View: 1}
	for name, c := range map[string]struct {
		everyTick []protocol.Message
		want      int
	}{
		"two senders":    {[]protocol.Message{{From: 2}, {From: 3}}, 0},
		"one sender":     {[]protocol.Message{{From: 2}}, 3},
		"provoked votes": {[]protocol.Message{{From: 2, Slot: laterView}, {From: 3, Slot: laterView}}, 3},
	} {
		p := New(1, 4, time.Second)
		p.nextExchange = time.Hour

		exchanges := 0
		for range 3 * idleTicks {
			for _, m := range c.everyTick {
				p.Stored([]protocol.Record{{Message: &m}})
			}
			if p.ExchangeDue(1, 0) {
				exchanges++
			}
		}
		if exchanges != c.want {
			t.Errorf("%s: %d exchanges, want %d", name, exchanges, c.want)
		}
	}
}

func TestWhatFollowsAnOutcome(t *testing.T) {
	empty := protocol.Outcome{Unopened: "no set"}
	idle := protocol.Outcome{Unopened: "no updates", Idle: []protocol.Party{1, 2}}
	for _, c := range []struct {
		step    Step
		outcome protocol.Outcome
		tries   int
		want    Action
	}{
		{Step{}, protocol.Outcome{Sum: protocol.Vector{1}}, 5, Apply},
		{Step{Optional: true}, protocol.Outcome{Spoiled: "out of range"}, 0, Abort},
		{Step{}, protocol.Outcome{Aborted: "inconsistent"}, 0, Abort},
		{Step{Optional: true}, idle, 5, Skip},
		{Step{}, empty, 100, Retry},
		{Step{}, idle, 1, Retry},
		{Step{}, idle, 2, AbortIdle},
		{Step{RaisesMinimum: true}, idle, 2, Retry},
		{Step{RaisesMinimum: true}, idle, 3, AbortIdle},
	} {
		if got := c.step.After(c.outcome, c.tries); got != c.want {
			t.Errorf("%+v: got action %d", c, got)
		}
	}
}

func TestAHospitalThatCatchesUpIsAwaitedInTheNextRound(t *testing.T) {
	p := New(1, 4, time.Second)
	for round := range uint64(10) {
		p.Enter(Round{Description: protocol.Description{Round: round}}, 0)
	}
	p.Observe(protocol.Message{From: 4, Round: 8})

	if absent := p.Absent(10, protocol.Set{}); absent != protocol.NewSet(2, 3) {
		t.Errorf("round 10 does not await %v, want {2 3}", absent)
	}
}

func TestAQuickRetryDoesNotDelayTheNextAttempt(t *testing.T) {
	const stall = 700
	first := Step{}.IdleTimeout(0, stall)
	second := Step{}.IdleTimeout(1, 2*stall)
	if first != 1 || second != stall {
		t.Errorf("the first two rounds wait %d and %d ticks, want 1 and %d", first, second, stall)
	}
}

func TestRecallNeedsTheQuorumOfTheStudy(t *testing.T) {
	r := NewRecall(1, 7, protocol.Thresholds{Parties: 5}.WithSafeQuorum(), protocol.Deadlines{})
	r.Answer(2, 7, 7)
	r.Answer(3, 7, 8)
	r.Answer(4, 7, 6)
	if r.IsComplete(protocol.Set{}) {
		t.Error("the recall is complete with a majority, and a peer in an earlier round")
	}

	r.Answer(4, 7, 7)
	if !r.IsComplete(protocol.Set{}) || r.IsLast() {
		t.Error("want a complete recall, and another in the round that a peer has reached")
	}
}

func TestForgeriesDoNotDisplaceAForgottenMessage(t *testing.T) {
	r := NewRecall(1, 7, protocol.Thresholds{Parties: 4}, protocol.Deadlines{})
	for range 100 {
		r.Collect(2, protocol.Message{From: 1, Round: 7})
	}
	r.Collect(3, protocol.Message{From: 1, Round: 7, Payload: []byte("genuine")})

	if own := r.Own(); len(own) != 2 || own[1].Payload == nil {
		t.Errorf("got %d messages, want one forgery and the genuine one", len(own))
	}
}
