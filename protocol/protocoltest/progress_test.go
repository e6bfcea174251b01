package protocoltest

import (
	"container/heap"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"consilium/internal/core/liveness"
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
func newChurnRun(t *testing.T, scheme string, seed uint64) *churnRun {
	c := &churnRun{Schedule: churn.Draw(seed, time.Minute), t: t}
	c.sums = make([]int, len(c.Steps))

	opt := Options{Thresholds: c.Thresholds, Scheme: scheme, Values: 2, Rounds: math.MaxInt32, Seed: seed, impatient: seed%3 == 0}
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
	cfg.GoesOn = func(protocol.Vector) bool { return !c.over(d.Round+1, d.State.Root) }
}

// runUntil processes events until done holds, or up to a time.
func (c *churnRun) runUntil(end int64, done func() bool) bool {
	over := false
	c.afterIdle(end-c.now, "end", 0, func() error { over = true; return nil })
	for !over && !done() {
		e := heap.Pop(&c.queue).(*event)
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

// namedByStatus returns the hospitals that the staying ones report as indispensable, and as lost.
func (c *churnRun) namedByStatus() (indispensable, lost protocol.Set) {
	for _, p := range c.Staying.Parties() {
		if r := c.hospitals[p].session.Round(); r != nil {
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
	report := fmt.Sprintf("seed %d: %s\n%v", c.opt.Seed, fmt.Sprintf(format, args...), c.Events)
	for _, h := range c.hospitals[1:] {
		if r := h.session.Round(); r != nil && h.alive {
			report += fmt.Sprintf("\nhospital %d in round %d, sitting out: %v, %+v", h.party, h.disk.round, r.SitsOut(), r.Status())
		}
	}
	c.t.Error(report)
}

// play runs the schedule, and returns the exception under which it stands still, if it does.
func (c *churnRun) play() liveness.Exception {
	for _, e := range c.Events {
		c.runUntil(e.At.Milliseconds(), func() bool { return false })
		c.apply(e)
	}
	if c.advances(c.Staying) {
		return liveness.None
	}

	exception := c.oracle.Excuse(c.Staying)
	indispensable, lost := c.namedByStatus()
	switch {
	case exception == liveness.None:
		c.fail("%v stand still, and no exception applies", c.Staying)
	case c.Staying.Has(c.Restored) && c.sitsOutSilently(c.hospitals[c.Restored]) && exception != liveness.HolderLeft:
		c.fail("the restored hospital shows no pause: %s", exception)
	case indispensable == protocol.Set{}:
		c.fail("nobody names the awaited hospital: %s", exception)
	}

	// Once everybody is back the wait must end, unless the hospitals say that it never will.
	all := protocol.AllOf(c.Thresholds.Parties)
	for _, p := range all.Minus(c.Staying).Parties() {
		c.apply(churn.Event{Hospital: p, Kind: churn.Return})
	}
	resumed := c.advances(all)
	if resumed && lost != (protocol.Set{}) {
		c.fail("the wait was called useless, and has ended")
	}
	if _, lost = c.namedByStatus(); !resumed && lost != protocol.NewSet(c.Restored) {
		c.fail("all are back and stand still, and nobody says that waiting is useless")
	}
	return exception
}

func TestAQuorumAdvances(t *testing.T) {
	for _, scheme := range twinSchemes {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			counts := map[liveness.Exception]int{}
			for seed := range long.Seeds(t, 16, 5000) {
				c := newChurnRun(t, scheme, seed)
				counts[c.play()]++

				// A restored hospital describes a round again if its first description has reached none of those whom it asks.
				res := c.finish()
				if res.Wrong || res.Split || !protocol.NewSet(res.Named...).Within(protocol.NewSet(c.Restored)) {
					c.fail("wrong sum: %v, fork: %v, evidence against %v", res.Wrong, res.Split, res.Named)
				}
			}
			t.Logf("schedules by exception: %#v", counts)
		})
	}
}
