package condition

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/node/nodetest"
	"consilium/node/rounds"
	"consilium/protocol"
)

func TestPauseAndBlame(t *testing.T) {
	set := protocol.NewSet
	members := nodetest.Honest(t, 4).Roster
	all := protocol.AllOf(4)
	for name, c := range map[string]struct {
		participants, online, incompatible, lastSum, awaited, training protocol.Set
		smallest                                                       int
		paused                                                         string
		blamed                                                         []protocol.Party
	}{
		"healthy": {participants: all, online: all, lastSum: all, awaited: set(1, 3), blamed: []protocol.Party{3}},
		"a healthy hospital waits for the lost one": {participants: all, online: set(1, 2, 3), lastSum: all, awaited: set(2),
			blamed: []protocol.Party{4}},
		"one is lost and one still trains": {participants: all, online: set(1, 2, 3), lastSum: all, awaited: set(2, 3, 4), training: set(3),
			blamed: []protocol.Party{3, 4}},
		"one left long ago and one is slow": {participants: all, online: set(1, 2, 3), lastSum: set(1, 2, 3), awaited: set(2, 4),
			blamed: []protocol.Party{2}},
		"no quorum": {participants: all, online: set(1, 2), lastSum: all, awaited: set(2, 3), blamed: []protocol.Party{3, 4},
			paused: "Paused: 2 of 4 hospitals are online, and 3 are needed."},
		"a question needs all": {participants: all, online: set(1, 2, 3), smallest: 4, blamed: []protocol.Party{4},
			paused: "Paused: 3 of 4 hospitals are online, and 4 are needed."},
		"a connected member does not take part": {participants: set(1, 2, 3), online: set(1, 2, 4), blamed: []protocol.Party{3},
			paused: "Paused: 2 of 3 hospitals are online, and 3 are needed."},
		"half have upgraded": {participants: all, online: all, incompatible: set(3, 4), blamed: []protocol.Party{3, 4},
			paused: "Paused: 2 of 4 hospitals are online with this version, and 3 are needed."},
	} {
		var tracker Tracker
		ended := time.Unix(1000, 0)
		tracker.Observe(rounds.Progress{Finished: &rounds.RoundReport{Included: c.lastSum.Parties()}}, ended)
		tracker.Observe(rounds.Progress{Smallest: c.smallest, Status: protocol.Status{Waiting: c.awaited.Parties(), Training: c.training}}, ended)
		view := View{Roster: members, Self: 1, Participants: c.participants, Online: c.online, Incompatible: c.incompatible}

		got := tracker.Condition(view, ended.Add(time.Minute))
		paused := ""
		if got.Paused != nil {
			paused = got.Paused.String()
		}
		if paused != c.paused || !slices.Equal(got.Waiting, c.blamed) {
			t.Errorf("%s: %q, waiting for %v", name, paused, got.Waiting)
		}
		if c.lastSum.Len() > 0 && tracker.Condition(view, ended.Add(time.Second)).Paused != nil {
			t.Errorf("%s: paused a second after a round has ended", name)
		}
		if soon := tracker.Condition(view, ended.Add(time.Second)); protocol.NewSet(soon.Waiting...).And(view.Available()).Len() > 0 {
			t.Errorf("%s: a second after a round has ended, it blames %v", name, soon.Waiting)
		}
	}
}

func TestAnEarlierStudyIsNamedOnlyIfItMakesAHospitalNecessary(t *testing.T) {
	members := nodetest.Honest(t, 4).Roster
	view := View{Roster: members, Self: 1, Participants: protocol.AllOf(4), Online: protocol.AllOf(3)}
	missed := &rounds.SetError{Study: "first", Hospitals: []string{members.Name(4)}}

	for smallest, want := range map[int]string{3: "first", 4: ""} {
		var tracker Tracker
		tracker.Observe(rounds.Progress{Smallest: smallest, Missed: missed}, time.Time{})
		if p := tracker.Condition(view, time.Unix(1000, 0)).Paused; p == nil || p.EarlierStudy != want {
			t.Errorf("a sum of at least %d: got %#v, want the earlier study %q", smallest, p, want)
		}
	}
}

func TestAnExhaustedRoundAwaitsNobody(t *testing.T) {
	var tracker Tracker
	tracker.Observe(rounds.Progress{Smallest: 4, Status: protocol.Status{Exhausted: true}}, time.Time{})
	view := View{Roster: nodetest.Honest(t, 4).Roster, Self: 1, Participants: protocol.AllOf(4), Online: protocol.AllOf(3)}

	const want = "Paused: this round has used up the messages that it may send. Waiting will not help."
	if c := tracker.Condition(view, time.Unix(1000, 0)); c.Paused == nil || c.Paused.Sentences("It") != want || len(c.Waiting) > 0 {
		t.Errorf("got %+v, want %q", c, want)
	}
}

// Of 20 members, the first 16 hold the key and 9 of those decrypt. A quorum of 11 may have too few of them.
func TestAPauseCountsTheHoldersOfAPaillierKey(t *testing.T) {
	all := protocol.AllOf(20)
	view := View{Roster: nodetest.Honest(t, 20).Roster, Self: 20, Participants: all, Online: all.Minus(protocol.AllOf(8))}
	if c := new(Tracker).Condition(view, time.Unix(1000, 0)); c.Paused != nil {
		t.Errorf("without a key: %v", c.Paused)
	}

	view.Scheme = protocol.SchemePaillier
	c := new(Tracker).Condition(view, time.Unix(1000, 0))
	if c.Paused == nil || c.Paused.Online != 12 || c.Paused.Needed != 13 || len(c.Paused.Missing) != 8 {
		t.Errorf("with eight holders: %+v", c)
	}

	view.Online.Add(8)
	if c := new(Tracker).Condition(view, time.Unix(1000, 0)); c.Paused != nil {
		t.Errorf("with nine holders: %v", c.Paused)
	}
}

// A roster that tolerates fewer dropouts than it could needs more hospitals than a quorum.
func TestNeeded(t *testing.T) {
	for thresholds, want := range map[protocol.Thresholds]int{
		{Parties: 2}: 2, {Parties: 3, Dropouts: 1}: 3, {Parties: 10, Dropouts: 4}: 6, {Parties: 10, Dropouts: 1}: 9, {Parties: 7, Liars: 2}: 5,
	} {
		if got := Needed(thresholds, 0); got != want {
			t.Errorf("%+v: %d, want %d", thresholds, got, want)
		}
	}
}

func TestEvaluationsKeepTheTrainingRound(t *testing.T) {
	var tracker Tracker
	tracker.Resume(1)
	view := View{Roster: nodetest.Honest(t, 3).Roster, Self: 1}

	var got []int
	for round, trains := range []int{0, 0, 1, 0, 2, 0, 0, 9} {
		tracker.Observe(rounds.Progress{Round: uint64(round), TrainingRound: trains}, time.Time{})
		got = append(got, tracker.Condition(view, time.Time{}).TrainingRound)
	}
	if fmt.Sprint(got) != "[1 1 1 1 2 2 2 9]" {
		t.Error(got)
	}
}

func TestStalledDependsOnThePace(t *testing.T) {
	all := protocol.AllOf(4)
	view := View{Roster: nodetest.Honest(t, 4).Roster, Self: 1, Participants: all, Online: all, MaxStep: time.Hour}
	dealing := protocol.Status{Phase: protocol.Deal}
	training := protocol.Status{Phase: protocol.Commit, Training: protocol.NewSet(2)}

	for name, c := range map[string]struct {
		earlierRound, stalledAfter time.Duration
		status                     protocol.Status
	}{
		"quick rounds":           {time.Second, 2 * time.Minute, dealing},
		"slow rounds":            {10 * time.Minute, 30 * time.Minute, dealing},
		"a step that never ends": {time.Second, 62 * time.Minute, training},
	} {
		var tracker Tracker
		sum := time.Unix(1e9, 0)
		tracker.Observe(rounds.Progress{Status: dealing}, sum.Add(-c.earlierRound))
		tracker.Observe(rounds.Progress{Finished: &rounds.RoundReport{Included: all.Parties()}, Status: protocol.Status{Phase: protocol.Done}}, sum)
		tracker.Observe(rounds.Progress{Finished: &rounds.RoundReport{Unopened: "too few"}, Status: c.status}, sum.Add(30*time.Second))

		limit := sum.Add(c.stalledAfter)
		if tracker.Condition(view, limit).Health.IsStalled() || !tracker.Condition(view, limit.Add(time.Second)).Health.IsStalled() {
			t.Errorf("%s: want it to be stalled from %v after the last sum", name, c.stalledAfter)
		}
	}
}

func TestLostSharesAreNamedAsTheReason(t *testing.T) {
	all, holder := protocol.AllOf(4), protocol.NewSet(3)
	view := View{Roster: nodetest.Honest(t, 4).Roster, Self: 1, Participants: all, Online: all}
	now := time.Unix(1e9, 0)

	var tracker Tracker
	tracker.Observe(rounds.Progress{Status: protocol.Status{Phase: protocol.Open, Indispensable: holder, Lost: holder}}, now.Add(-time.Minute))
	want := "H3 has lost its secret shares of this round. `hospital-node study list` shows the way out"
	if got := tracker.Condition(view, now).Health.Problem(now); !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end in %q", got, want)
	}
}
