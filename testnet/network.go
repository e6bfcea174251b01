package testnet

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"consilium/node"
	"consilium/protocol"
	"consilium/protocol/pacing"
	"consilium/protocol/protocoltest"
	"consilium/testnet/htmlreport"
	"consilium/testnet/reference"
)

const (
	demoTick   = 20 * time.Millisecond
	checkEvery = 100 * time.Millisecond // of the quorum
	quorumWait = 10 * time.Second       // for a quorum to return; tests may set less
	forever    = 1 << 62                // a limit for wait that never passes: 146 years
)

// Tests raise these limits, so that their results do not depend on the machine's speed.
var (
	overallWait = 2 * time.Minute  // for any progress
	returnWait  = 20 * time.Second // for a hospital that is due back, before the others continue without it
)

// loadFactor returns the factor by which this many hospitals take longer than 20: (hospitals/20)², and at least 1. They share this
// machine's processors, and each handles messages of all others, so the work grows with the square.
func loadFactor(hospitals int) time.Duration { return time.Duration(max(1, hospitals*hospitals/400)) }

// tickFor returns the length of a tick among this many hospitals on one machine.
func tickFor(hospitals int) time.Duration { return demoTick * loadFactor(hospitals) }

// network has the hospitals of a testnet while it runs.
type network struct {
	trainings reference.Trainings

	scenario *scenario
	homes    []string
	runner   runner
	onEvent  func(Event)
	logger   *slog.Logger
	now      func() time.Time

	mu            sync.Mutex
	changed       chan struct{} // closed and replaced whenever something below changes
	hospitals     []*hospital   // by party; 0 is nil
	committee     *committee
	rounds        map[uint64]*roundRecord
	latestRound   uint64 // the latest round that any hospital has begun
	numbering     pacing.Numbering
	timeline      []Event
	recoveries    []htmlreport.Recovery
	lastChange    time.Time // when something last changed
	noQuorumSince time.Time // since when a quorum is missing, zero when not
	pauses        QuorumPauses
	injections    []*injection
	lies          []protocoltest.Fault // the scenario's faults, in which each timed lie gets a last round when it ends
	lastReturn    time.Time            // when a hospital last came back
	hasWaited     bool                 // see limitWait
	latestStep    string               // of the latest round that a hospital has entered
	trainingSums  int                  // the rounds that were steps of an nnet
	fatal         error
	steps         map[int]*roundRecord // by the program's number of a round
	accused       map[string]int       // by hospital: evidence that honest hospitals keep
	falseEvidence []string             // what is wrong with evidence
	phases        [protocol.Done + 1]phaseCost
}

// newNetwork makes hospitals that do not run yet.
func newNetwork(s *scenario, opt Options) *network {
	n := &network{
		scenario:   s,
		onEvent:    opt.Tell,
		logger:     opt.Logger,
		now:        time.Now,
		lastChange: time.Now(),
		pauses:     QuorumPauses{},
		lies:       slices.Clone(s.faults),
		changed:    make(chan struct{}),
		rounds:     map[uint64]*roundRecord{},
		hospitals:  []*hospital{nil},
		accused:    map[string]int{},
		steps:      map[int]*roundRecord{},
	}
	for i, name := range s.names() {
		n.hospitals = append(n.hospitals, newHospital(n, protocol.Party(i+1), name))
	}
	n.committee = &committee{members: n.hospitals}
	n.committee.replaced, n.committee.end = context.WithCancel(context.Background())

	if s.why != "" && n.logger != nil {
		n.logger.Info(s.why)
	}
	n.emit(Event{What: Start, Detail: s.workload.summary()})
	return n
}

func (n *network) names(parties []protocol.Party) []string {
	names := []string{}
	for _, p := range parties {
		names = append(names, n.hospitals[p].name)
	}
	return names
}

// roundRecord has what was seen of a round.
type roundRecord struct {
	step     string
	begun    time.Time
	ended    time.Time // when the first hospital finished it
	seconds  float64   // from its beginning to then
	included []protocol.Party
	unopened string            // why it had no result, or empty
	sums     []protocol.Vector // of every hospital that finished it
	sets     []protocol.Hash
	dropped  map[protocol.Party]protocol.Phase
	traffic  node.Traffic // of all hospitals, when the first finished

	opened    bool
	certified bool // was reported
}

// ErrTimeout says that the testnet has made no progress for too long.
var ErrTimeout = errors.New("nothing new for too long")

// signal wakes every goroutine in wait, and counts as progress. The caller holds the network's lock.
func (n *network) signal() {
	close(n.changed)
	n.changed = make(chan struct{})
	n.lastChange = n.now()
}

// wait blocks until ready returns true under the lock, the limit passes, or the context ends.
func (n *network) wait(ctx context.Context, limit time.Duration, ready func() bool) error {
	deadline := time.NewTimer(limit)
	defer deadline.Stop()
	for {
		n.mu.Lock()
		ok := ready()
		changed := n.changed
		n.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-changed:
		case <-deadline.C:
			return ErrTimeout
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// round returns the record of a round, which it creates on first use.
func (n *network) round(number uint64) *roundRecord {
	r := n.rounds[number]
	if r == nil {
		r = &roundRecord{begun: n.now(), dropped: map[protocol.Party]protocol.Phase{}}
		n.rounds[number] = r
	}
	return r
}

// run starts every hospital, and returns when all that can finish have done so.
func (n *network) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var all sync.WaitGroup
	for _, h := range n.hospitals[1:] {
		all.Go(func() { h.runWithRestarts(ctx) })
	}
	err := n.supervise(ctx)
	cancel()
	all.Wait()

	n.mu.Lock()
	defer n.mu.Unlock()
	n.stopTimers()
	if err == nil {
		n.warnOfUnreachedFaults()
	}
	return err
}

// supervise waits for the end. That is when all have finished, a quorum has been gone for too long, or a hospital cannot
// continue.
func (n *network) supervise(ctx context.Context) error {
	for {
		var over error
		done := false
		err := n.wait(ctx, checkEvery, func() bool {
			over = n.fatal
			done = !slices.ContainsFunc(n.hospitals[1:], func(h *hospital) bool { return !h.finished && !h.isPermanentlyAbsent() && !h.isByzantine() })
			return done || over != nil
		})
		switch {
		case over != nil:
			return over
		case done:
			return n.checkAnyFinished()
		case errors.Is(err, ErrTimeout):
			if err := n.checkProgress(); err != nil {
				return err
			}
		case err != nil:
			return err
		}
	}
}

// checkAnyFinished refuses a run in which so many hospitals are gone that none finished.
func (n *network) checkAnyFinished() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if slices.ContainsFunc(n.hospitals[1:], func(h *hospital) bool { return h.finished }) {
		return nil
	}
	return n.quorumError(protocol.Describe)
}

// checkProgress is called whenever supervise has waited in vain. It returns an error if the run cannot go on: a quorum has been
// missing for too long, or nothing has changed for too long. It also ends temporary faults that would otherwise block the study.
func (n *network) checkProgress() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.limitWait()
	wasPaused := !n.noQuorumSince.IsZero()
	phase, lacking := n.trackPause()
	switch {
	case lacking && wasPaused:
		if err := n.awaitQuorum(phase); err != nil {
			return err
		}
	case lacking && n.quorumError(phase).Missing == nil:
		// If nobody is away, the quorum is missing because hospitals have no update, and their reason is the error.
		return n.noUpdates()
	case lacking:
		return nil // it is acted on if it lasts until the next check
	}
	if err := n.scenario.workload.resolveAbsences(n, lacking); err != nil {
		return err
	}

	if n.isWaitingOut() {
		return nil
	}
	limit := overallWait*loadFactor(len(n.scenario.hospitals)) + n.scenario.workload.traits().computeTime
	if n.now().Sub(n.lastChange) >= limit {
		return fmt.Errorf("%w: round %d, %v", ErrTimeout, n.latestRound, limit)
	}
	return nil
}

// noUpdates says which hospitals have no update in the latest round, and why. It returns nil when all have one.
func (n *network) noUpdates() error {
	var names []string
	why := ""
	for _, h := range n.hospitals[1:] {
		if h.noUpdateReason != "" && h.noUpdateRound == n.latestRound {
			names = append(names, h.name)
			why = h.noUpdateReason
		}
	}
	if names == nil {
		return nil
	}
	return fmt.Errorf("round %d: %s took part without an update: %s", n.latestRound, strings.Join(names, ", "), why)
}
