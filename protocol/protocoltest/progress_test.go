package protocoltest

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"consilium/internal/test/churn"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// This file searches for federations that have a quorum online and do not advance. Package driver runs the same schedules on nodes.

// nodeDeadlines are the defaults of a study, in ticks of 100 ms.
var nodeDeadlines = protocol.Deadlines{Commit: 100, Training: 3000, Deal: 100, Attest: 100, View: 20}

// churnRun is a timed simulation of a churn.Schedule.
type churnRun struct {
	*sim
	churn.Schedule
	t      *testing.T
	backup disk
	sums   []int // by party: the sums that have included it since the last count began
}

// newChurnRun varies the study with the seed: one in five reaches its last round amid the faults, and one in three has private steps,
// whose first attempt demands every hospital.
func newChurnRun(t *testing.T, scheme string, schedule churn.Schedule, seed uint64) *churnRun {
	c := &churnRun{Schedule: schedule, t: t}
	c.sums = make([]int, len(c.Steps))

	opt := Options{Thresholds: c.Thresholds, Scheme: scheme, Values: 2, Rounds: math.MaxInt32, Seed: seed}
	opt.impatient = seed%3 == 0 && !c.NeedsAll
	if seed%5 == 0 {
		opt.Rounds = 4
	}
	if scheme == slicedMasked {
		opt.Scheme = protocol.SchemeMasked
		opt.Sliced = func(int, int64) bool { return true }
		opt.AddFirst = true
	}
	opt.Watch = func(n Note) {
		if n.What == Summed && slices.Contains(n.Outcome.Included, n.Hospital) {
			c.sums[n.Hospital]++
		}
	}
	opt.Timing = &Timing{
		Tick:      100,
		Absence:   func(protocol.Party, int64) (from, to int64, ok bool) { return 0, 0, false },
		Bandwidth: func(protocol.Party) int64 { return 100e6 },
		Compute:   func(p protocol.Party, _ uint64) int64 { return c.Steps[p].Milliseconds() },
		Configure: c.configure,
	}

	var err error
	c.sim, err = newSim(opt)
	require.NoError(t, err)
	return c
}

func (c *churnRun) configure(cfg *protocol.Config) {
	d := &cfg.Description
	d.Deadlines = nodeDeadlines.Again(c.tries[d.State.Root], d.Thresholds)
	d.Deadlines.Patient = !cfg.Impatient
	if c.NeedsAll {
		d.Smallest = uint32(d.Thresholds.Parties)
	}
	cfg.GoesOn = func(protocol.Vector) bool { return !c.over(d.Round+1, d.State.Root) }
}

// runUntil processes events until done holds, or up to a time.
func (c *churnRun) runUntil(end int64, done func() bool) bool {
	over := false
	c.afterIdle(end-c.now, "end", 0, func() error { over = true; return nil })
	for !over && !done() {
		e := c.queue.pop()
		c.now = e.at
		if err := e.do(); err != nil {
			c.t.Fatalf("seed %d: %v", c.opt.Seed, err)
		}
	}
	return done()
}

func (c *churnRun) apply(e churn.Event) {
	h := c.hospitals[e.Hospital]
	switch e.Kind {
	case churn.Disconnect, churn.Kill:
		if !h.offline {
			h.goOffline() // which also loses the messages that are under way
		}
		if h.alive && e.Kind == churn.Kill {
			h.crash()
		}
	case churn.Return:
		h.offline = false
		if h.alive {
			h.reconnect()
		} else {
			require.NoError(c.t, h.start())
		}
	case churn.BackUp:
		c.backup = disk{round: h.disk.round, state: h.disk.state, parts: map[protocol.Hash]protocol.Source{}, restored: true}
	case churn.Restore:
		h.disk = c.backup
		h.finished = false
		c.oracle.LoseLog(h.party)
	}
}

// advances reports whether within an hour each of the hospitals is in three further sums, or one of them finishes the study.
func (c *churnRun) advances(online protocol.Set) bool {
	clear(c.sums)
	parties := online.Parties()
	return c.runUntil(c.now+time.Hour.Milliseconds(), func() bool {
		return !slices.ContainsFunc(parties, func(p protocol.Party) bool { return c.sums[p] < 3 }) ||
			slices.ContainsFunc(parties, func(p protocol.Party) bool { return c.hospitals[p].finished })
	})
}

// namedByStatus returns the hospitals that the online ones report as indispensable, and as lost.
func (c *churnRun) namedByStatus(online protocol.Set) (indispensable, lost protocol.Set) {
	for _, p := range online.Parties() {
		h := c.hospitals[p]
		if h.recalling {
			indispensable = indispensable.Or(h.recall.Awaited())
		} else if r := h.session.Round(); r != nil {
			indispensable = indispensable.Or(r.Status().Indispensable)
			lost = lost.Or(r.Status().Lost)
		}
	}
	return indispensable, lost
}

func (c *churnRun) sitsOutSilently(h *hospital) bool {
	_, sitsOut := h.ownQuery()
	return sitsOut && h.session.Round().Status().Indispensable == protocol.Set{}
}

// fail reports a fault with the schedule, and with the round of every hospital.
func (c *churnRun) fail(format string, args ...any) {
	report := fmt.Sprintf("seed %d, %+v: %s\n%v", c.opt.Seed, c.Thresholds, fmt.Sprintf(format, args...), c.Events)
	for _, h := range c.hospitals[1:] {
		if r := h.session.Round(); r != nil && h.alive {
			report += fmt.Sprintf("\nhospital %d in round %d, sitting out: %v, %+v", h.party, h.disk.round, r.SitsOut(), r.Status())
		}
	}
	c.t.Error(report)
}

// excuse asks the oracle about a standstill of these hospitals.
func (c *churnRun) excuse(online protocol.Set) Exception {
	for _, p := range online.Parties() {
		if r := c.hospitals[p].session.Round(); r != nil {
			c.oracle.RecordHeld(r.Posts())
		}
	}
	return c.oracle.Excuse(online)
}

// play runs the schedule, and says how it has ended: by the exception under which it stands still, if it does.
func (c *churnRun) play() string {
	for _, e := range c.Events {
		c.runUntil(e.At.Milliseconds(), func() bool { return false })
		c.apply(e)
	}
	if slices.ContainsFunc(c.Staying.Parties(), func(p protocol.Party) bool { return c.hospitals[p].finished }) {
		return "ended before the last fault"
	}
	if c.advances(c.Staying) {
		return "advanced"
	}

	exception := c.excuse(c.Staying)
	indispensable, _ := c.namedByStatus(c.Staying)
	switch {
	case exception == NoException:
		c.fail("%v stand still, and no exception applies", c.Staying)
	case c.Staying.Has(c.Restored) && c.sitsOutSilently(c.hospitals[c.Restored]) && exception != HolderLeft:
		c.fail("the restored hospital shows no pause: %s", exception)
	case indispensable == protocol.Set{}:
		c.fail("nobody names the awaited hospital: %s", exception)
	}

	c.returnOneByOne()
	return string(exception)
}

// returnOneByOne brings back the hospitals that the pause names. The first must end it, unless the shares of a particular holder are
// still missing. With everybody back it must end, unless the hospitals say that it never will.
func (c *churnRun) returnOneByOne() {
	all := protocol.AllOf(c.Thresholds.Parties)
	for online := c.Staying; online != all; {
		named, lost := c.namedByStatus(online)
		if named.Within(online) {
			named = all
		}
		absent := named.Minus(online).Parties()
		p := absent[c.random.IntN(len(absent))]
		online.Add(p)
		c.apply(churn.Event{Hospital: p, Kind: churn.Return})

		if c.advances(online) {
			if lost != (protocol.Set{}) {
				c.fail("the wait was called useless, and has ended")
			}
			return
		}
		if c.excuse(online) != HolderLeft {
			c.fail("%v still stand still after the return of %d", online, p)
		}
	}

	if _, lost := c.namedByStatus(all); lost != protocol.NewSet(c.Restored) {
		c.fail("all are back and stand still, and nobody says that waiting is useless")
	}
}

func TestAQuorumAdvances(t *testing.T) {
	long.SkipIfShort(t)
	searchForStalls(t, churn.Draw, 16)
}

func TestThreeHospitalsAdvanceAfterARestore(t *testing.T) {
	long.SkipIfShort(t)
	searchForStalls(t, churn.DrawThree, 16)
}

func TestAQuorumAdvancesAfterWeeksOfWaiting(t *testing.T) {
	long.SkipIfShort(t)
	searchForStalls(t, churn.DrawWithWaits, 2)
}

// searchForStalls plays count schedules under each scheme.
func searchForStalls(t *testing.T, draw func(uint64, time.Duration) churn.Schedule, count int) {
	for _, scheme := range twinSchemes {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			counts := map[string]int{}
			for seed := range long.Search(t, count) {
				c := newChurnRun(t, scheme, draw(seed, time.Minute), seed)
				counts["n = "+c.Federation()+": "+c.play()]++

				// A restored hospital describes a round again if its first description has reached none of those whom it asks.
				res := c.finish()
				if res.Wrong || res.Split || !protocol.NewSet(res.Named...).Within(protocol.NewSet(c.Restored)) {
					c.fail("wrong sum: %v, fork: %v, evidence against %v", res.Wrong, res.Split, res.Named)
				}
			}
			for _, key := range slices.Sorted(maps.Keys(counts)) {
				t.Logf("%s: %d", key, counts[key])
			}
		})
	}
}
