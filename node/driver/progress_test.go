package driver

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"consilium/internal/test/churn"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/backup"
	"consilium/node/store"
	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/protocol/scheme"
)

// This file runs the schedules of protocoltest's search for stalls on nodes in virtual time, with real homes, backups and restores.

// churning is a federation whose hospitals the test starts and stops.
type churning struct {
	*federation
	schedule churn.Schedule
	keys     []*scheme.PaillierKey
	nodes    []*Node
	stops    []func() // nil for a dead hospital
	archive  bytes.Buffer
	sealedTo *age.HybridIdentity

	mu       sync.Mutex
	oracle   *protocoltest.Oracle
	cutOff   protocol.Set
	sums     []int // that have included each hospital since the last count began
	statuses []protocol.Status
	states   map[uint64]string // by round
}

// withChurn runs a test on the federation of a schedule, with all hospitals started.
func withChurn(t *testing.T, s churn.Schedule, schemeName string, test func(*churning)) {
	n := s.Thresholds.Parties
	c := &churning{
		schedule: s,
		keys:     make([]*scheme.PaillierKey, n),
		nodes:    make([]*Node, n),
		stops:    make([]func(), n),
		oracle:   protocoltest.NewOracle(s.Thresholds, schemeName),
		sums:     make([]int, n),
		statuses: make([]protocol.Status, n),
		states:   map[uint64]string{},
	}
	if schemeName == protocol.SchemePaillier {
		c.keys = paillierKeys(t, n)
	}

	synctest.Test(t, func(t *testing.T) {
		study := plan{Rounds: 250, Scheme: schemeName, Tick: 100 * time.Millisecond, Deadlines: defaultDeadlines}
		c.federation = newFederationWith(t, s.Thresholds, study)
		c.study.Thresholds = protocol.Thresholds.WithSafeQuorum
		if s.Thresholds.StrictQuorum {
			c.study.Thresholds = strictQuorum(2*s.Thresholds.Quorum() - n - 1)
		}
		defer c.Simulate().Close()
		c.Delay(c.delay)

		for i := range n {
			c.boot(i)
			defer c.kill(i)
		}
		test(c)
	})
}

func paillierKeys(t *testing.T, n int) (keys []*scheme.PaillierKey) {
	public, shares, err := testkey.Deal(512, n, n/2+1)
	require.NoError(t, err)
	key, err := scheme.NewPaillierKey(public, nil)
	require.NoError(t, err)

	for _, share := range shares {
		keys = append(keys, &scheme.PaillierKey{Public: public, Encryptor: key.Encryptor, Share: share})
	}
	return keys
}

func (c *churning) locked(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

func (c *churning) delay(from, to int) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cutOff.Has(protocol.Party(from+1)) || c.cutOff.Has(protocol.Party(to+1)) {
		return -1
	}
	return 20 * time.Millisecond
}

// interruptible is work whose updates take time, unless its hospital is killed.
type interruptible struct {
	Work
	takes  time.Duration
	killed <-chan struct{}
}

func (w interruptible) Update(a Attempt) (protocol.Vector, error) {
	select {
	case <-time.After(w.takes):
	case <-w.killed:
	}
	return w.Work.Update(a)
}

func (c *churning) boot(i int) {
	ctx, cancel := context.WithCancel(context.Background())
	cfg := c.config(i)
	cfg.Paillier = c.keys[i]
	cfg.Work = interruptible{cfg.Work, c.schedule.Steps[i+1], ctx.Done()}
	cfg.Hooks.Published = func(_ string, data []byte) {
		if m, err := protocol.DecodeMessage(data); err == nil {
			c.locked(func() { c.oracle.Record(m) })
		}
	}
	cfg.Progress = func(p Progress) {
		c.locked(func() {
			c.statuses[i] = p.Status
			if p.Finished != nil && slices.Contains(p.Finished.Included, protocol.Party(i+1)) {
				c.sums[i]++
			}
		})
	}
	cfg.Reached = func(r Reached) {
		c.locked(func() {
			if state, known := c.states[r.Round]; known && state != string(r.State) {
				c.t.Errorf("round %d begins from two models", r.Round)
			}
			c.states[r.Round] = string(r.State)
		})
	}

	n, err := c.start(cfg, i)
	require.NoError(c.t, err)
	c.nodes[i] = n
	var running sync.WaitGroup
	running.Go(func() {
		defer n.hospital.Close()
		if _, err := n.Run(ctx); ctx.Err() == nil {
			c.t.Errorf("hospital %d has left the study: %v", i+1, err)
		}
	})
	c.stops[i] = func() {
		cancel()
		running.Wait()
	}
}

func (c *churning) kill(i int) {
	if c.stops[i] != nil {
		c.stops[i]()
		c.stops[i] = nil
	}
}

func (c *churning) apply(p protocol.Party, kind churn.Kind) {
	i := int(p) - 1
	var err error
	switch kind {
	case churn.Disconnect:
		c.locked(func() { c.cutOff.Add(p) })
	case churn.Kill:
		c.kill(i)
	case churn.Return:
		c.locked(func() { c.cutOff = c.cutOff.Minus(protocol.NewSet(p)) })
		if c.stops[i] == nil {
			c.boot(i)
		}
	case churn.BackUp:
		c.sealedTo, err = age.GenerateHybridIdentity()
		require.NoError(c.t, err)
		synctest.Wait()
		_, err = backup.Write(&c.archive, c.Homes[i], backup.About{Time: time.Now()}, c.sealedTo.Recipient())
	case churn.Restore:
		require.NoError(c.t, os.RemoveAll(c.Homes[i]))
		_, _, err = backup.Restore(&c.archive, c.Homes[i], c.sealedTo)
		c.locked(func() { c.oracle.LoseLog(p) })
	}
	require.NoError(c.t, err)
}

// within reports whether a condition comes true within a virtual time.
func (c *churning) within(limit time.Duration, condition func() bool) (holds bool) {
	for end := time.Now().Add(limit); !holds && time.Now().Before(end); {
		<-time.After(50 * time.Millisecond)
		c.locked(func() { holds = condition() })
	}
	return holds
}

// advances reports whether each of the hospitals is in three further sums within a virtual time.
func (c *churning) advances(online protocol.Set, limit time.Duration) bool {
	c.locked(func() { clear(c.sums) })
	return c.within(limit, func() bool {
		return !slices.ContainsFunc(online.Parties(), func(p protocol.Party) bool { return c.sums[p-1] < 3 })
	})
}

// withBareQuorum runs a test on four or five hospitals, of which the last has left, in the middle of round 3. Hospital 3 has dealt, and
// the first two still train. Hospital 3 has a backup of round 1.
func withBareQuorum(t *testing.T, n int, test func(*churning)) {
	long.SkipIfShort(t)

	s := churn.Schedule{
		Thresholds: protocol.Thresholds{Parties: n, Dropouts: 1}.WithSafeQuorum(),
		Steps:      []time.Duration{0, 6 * time.Second, 6 * time.Second, time.Second, time.Second, time.Second},
	}
	withChurn(t, s, protocol.SchemeShamir, func(c *churning) {
		midRound := func(round uint64) {
			if !c.within(time.Minute, func() bool { return c.states[round] != "" }) {
				c.t.Fatalf("round %d has not begun", round)
			}
			<-time.After(4 * time.Second)
		}

		midRound(1)
		c.apply(3, churn.BackUp)
		c.apply(protocol.Party(n), churn.Kill)
		midRound(3)
		test(c)
	})
}

func (c *churning) mustAdvance(online protocol.Set, limit time.Duration) {
	if !c.advances(online, limit) {
		c.locked(func() {
			c.t.Errorf("after %v the hospitals are in %v further sums, want 3 for %v: %+v", limit, c.sums, online, c.statuses)
		})
	}
	for _, home := range c.Homes {
		if evidence, _ := os.ReadDir(filepath.Join(home, store.EvidenceDir)); len(evidence) > 0 {
			c.t.Errorf("there is evidence against an honest hospital: %v", evidence)
		}
	}
}

// restore replaces a hospital's machine by one with its backup.
func (c *churning) restore(p protocol.Party) {
	for _, kind := range []churn.Kind{churn.Kill, churn.Restore, churn.Return} {
		c.apply(p, kind)
	}
}

func TestARestoredHospitalCompletesABareQuorum(t *testing.T) {
	withBareQuorum(t, 5, func(c *churning) {
		c.restore(3)
		c.mustAdvance(protocol.AllOf(4), 5*time.Minute)
	})
}

// Hospitals 3 and 4 may have opened a sum with one of the others, for all that the remaining one can tell.
func TestAmongFourARestoreWaitsForTheAbsentHospital(t *testing.T) {
	withBareQuorum(t, 4, func(c *churning) {
		c.restore(3)
		if c.advances(protocol.AllOf(2), 5*time.Minute) {
			c.t.Error("the training has advanced without hospital 4")
		}
		c.locked(func() {
			for i, status := range c.statuses[:3] {
				if status.Indispensable != protocol.NewSet(4) || status.Lost != (protocol.Set{}) {
					c.t.Errorf("hospital %d reports %+v, want a pause until hospital 4 returns", i+1, status)
				}
			}
		})

		c.apply(4, churn.Return)
		c.mustAdvance(protocol.AllOf(4), 5*time.Minute)
	})
}

// Hospital 3 is away while the others begin a round, so that none of them has a message of its own to show it.
func TestARestoreWithoutATraceWaitsForAQuorumOfTheOthers(t *testing.T) {
	long.SkipIfShort(t)

	s := churn.Schedule{
		Thresholds: protocol.Thresholds{Parties: 5, Dropouts: 1}.WithStrictQuorum(2),
		Steps:      slices.Repeat([]time.Duration{4 * time.Second}, 6),
	}
	withChurn(t, s, protocol.SchemeShamir, func(c *churning) {
		c.apply(3, churn.BackUp)
		c.apply(3, churn.Kill)
		c.mustAdvance(protocol.NewSet(1, 2, 4, 5), 5*time.Minute)
		<-time.After(2 * time.Second)
		c.apply(5, churn.Kill)
		c.restore(3)

		namesAnother := func(s protocol.Status) bool { return s.Indispensable != protocol.NewSet(5) }
		if !c.within(5*time.Minute, func() bool { return !slices.ContainsFunc(c.statuses[:4], namesAnother) }) {
			c.locked(func() { c.t.Errorf("got %+v, want four pauses until hospital 5 returns", c.statuses) })
		}
		c.apply(5, churn.Return)
		c.mustAdvance(protocol.AllOf(5), 5*time.Minute)
	})
}

func TestAReturningHospitalReplacesADeadDealer(t *testing.T) {
	withBareQuorum(t, 4, func(c *churning) {
		c.apply(3, churn.Kill)
		<-time.After(10 * time.Second)
		c.apply(4, churn.Return)
		c.mustAdvance(protocol.NewSet(1, 2, 4), 5*time.Minute)
	})
}

// Hospital 2 dies after it has said that it is training, which would earn it five minutes.
func TestARestartedNodeAwaitsNoDeadMember(t *testing.T) {
	withBareQuorum(t, 4, func(c *churning) {
		c.apply(2, churn.Kill)
		c.apply(4, churn.Return)
		c.mustAdvance(protocol.NewSet(1, 3, 4), 150*time.Second)
	})
}

// failsOnce is work that has no update in round 1.
type failsOnce struct{ Work }

func (w failsOnce) Update(a Attempt) (protocol.Vector, error) {
	if a.Round == 1 {
		return nil, nil
	}
	return w.Work.Update(a)
}

// The stall timeout would take 70 s.
func TestAFailedStepIsRetriedAtOnceWhileOneIsAway(t *testing.T) {
	virtually(t, 4, plan{Rounds: 1, Tick: 100 * time.Millisecond, Deadlines: defaultDeadlines}, func(t *testing.T, f *federation) {
		f.work[2] = failsOnce{f.work[2]}
		f.Homes = f.Homes[:3]
		f.wait = 10 * time.Minute
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Linger = time.Second
			cfg.Progress = func(p Progress) {
				if r := p.Finished; r != nil && r.Round == 1 && (r.Unopened == "" || r.Seconds > 35) {
					t.Errorf("got %+v, want a quick end without a sum", r)
				}
			}
			return f.run(ctx, cfg, i)
		})
	})
}
