package testnet

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"consilium/internal/durable"
	"consilium/model"
	"consilium/node/roster"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/learning"
	"consilium/sharing/wide"
	"consilium/testnet/internal/rig"
)

// A study on shares waits for all its hospitals. A hospital that returns continues with the others from a checkpoint. If one is
// gone for good, the others share their shares again, if they are enough. They then form their own committee, with its own roster.

// committee has the hospitals that compute together.
type committee struct {
	members []*hospital // by party of now; 0 is nil
	plan    *learning.Plan
	roster  *roster.Roster
	file    string          // of the roster
	over    context.Context // ends when another takes its place
	end     context.CancelFunc
	running int        // nodes
	before  *committee // whose place it took
}

// partyOf returns a hospital's number in the committee, or 0.
func (c *committee) partyOf(h *hospital) int {
	for party, m := range c.members {
		if m == h {
			return party
		}
	}
	return 0
}

func (c *committee) names() []string {
	var names []string
	for _, h := range c.members[1:] {
		names = append(names, h.name)
	}
	return names
}

// attempt is one computation of a committee, from the beginning or from a checkpoint. Its seeds are known if the hospitals run in
// this process.
type attempt struct {
	name      [32]byte
	committee *committee
	seeds     [][wide.SeedSize]byte // by party
	first     int                   // rounds finished when its training began; −1: it has not

	// These are party 1's costs when the training began, before the model opened, and at the end.
	before spdz.Cost
	after  spdz.Cost
	end    spdz.Cost
}

// sharesRun has what is seen of a study on shares. The network's lock guards it.
type sharesRun struct {
	network   *network
	folder    *folder
	committee *committee
	attempts  []*attempt
	drawn     map[*hospital][wide.SeedSize]byte // the last seed
	shown     map[string]bool                   // what was shown
	outcome   rig.SharesOutcome
}

// attach makes the first committee, which has all hospitals.
func (t *sharedTraining) attach(n *network, f *folder) {
	n.shares = &sharesRun{
		network: n,
		folder:  f,
		drawn:   map[*hospital][wide.SeedSize]byte{},
		shown:   map[string]bool{},
	}
	n.shares.committee = &committee{
		members: n.hospitals,
		plan:    t.plan,
		roster:  f.roster,
		file:    f.rosterFile(),
	}
	n.shares.committee.over, n.shares.committee.end = context.WithCancel(context.Background())
}

func (r *sharesRun) current() *committee {
	r.network.mu.Lock()
	defer r.network.mu.Unlock()
	return r.committee
}

// runInCommittees runs a hospital in one committee after the other, as long as it belongs to one.
func (r *sharesRun) runInCommittees(
	ctx context.Context, h *hospital, runNode func(context.Context, *committee) ([]byte, error),
) ([]byte, error) {
	for {
		c := r.current()
		if c.partyOf(h) == 0 {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		if err := r.enter(ctx, c); err != nil {
			return nil, err
		}
		inside, cancel := context.WithCancel(ctx)
		stop := context.AfterFunc(c.over, cancel)
		state, err := runNode(inside, c)
		stop()
		cancel()
		r.leave(c)
		if c.over.Err() == nil || ctx.Err() != nil || errors.Is(err, rig.ErrCrash) {
			return state, err
		}
	}
}

// enter waits until all nodes of the earlier committee have ended.
func (r *sharesRun) enter(ctx context.Context, c *committee) error {
	n := r.network
	return n.wait(ctx, 1<<62, func() bool {
		if c.before != nil && c.before.running > 0 {
			return false
		}
		c.running++
		return true
	})
}

func (r *sharesRun) leave(c *committee) {
	r.network.mu.Lock()
	defer r.network.mu.Unlock()
	c.running--
	r.network.signal()
}

// moment notes how far a hospital is, and injects a fault that is due there.
func (n *network) moment(ctx context.Context, h *hospital, m learning.Moment) error {
	phase, err := protocol.ParsePhase(m.Phase)
	if err != nil {
		return err
	}
	n.mu.Lock()
	n.shares.note(h, m)
	n.signal()
	n.mu.Unlock()
	return h.beforePhase(ctx, uint64(m.Round), phase)
}

func (r *sharesRun) note(h *hospital, m learning.Moment) {
	n, round := r.network, uint64(m.Round)
	h.round = round
	n.furthest = max(n.furthest, round)
	h.status = protocol.Status{Phase: protocol.Open, Needed: len(r.committee.members) - 2}
	for _, other := range r.committee.members[1:] {
		if other != h {
			h.status.Waiting = append(h.status.Waiting, other.party)
		}
	}
	h.recovered(round)
	a := r.attempt(m)
	party := a.committee.partyOf(h)
	a.seeds[party] = r.drawn[h]
	if party == 1 {
		a.note(m, n.scenario.workload.lastRound())
	}
	if m.Phase != learning.PhaseCombine {
		r.begin(round)
	}
	r.show(m)
}

// note notes how far party 1 is.
func (a *attempt) note(m learning.Moment, last uint64) {
	if a.first < 0 && m.Round > 0 {
		a.first, a.before = m.Round-1, m.Cost
	}
	if uint64(m.Round) == last && m.Phase == learning.PhaseOpen {
		a.after = m.Cost
	}
	a.end = m.Cost
}

// attempt returns the attempt to which a moment belongs. Every attempt after the first continues from a checkpoint.
func (r *sharesRun) attempt(m learning.Moment) *attempt {
	for _, a := range r.attempts {
		if a.name == m.Run {
			return a
		}
	}
	a := &attempt{
		name:      m.Run,
		committee: r.committee,
		seeds:     make([][wide.SeedSize]byte, len(r.committee.members)),
		first:     -1,
	}
	if len(r.attempts) > 0 {
		r.network.emit(Event{Round: uint64(m.Round), What: Resumed, Detail: strings.Join(r.committee.names(), ", ")})
	}
	r.attempts = append(r.attempts, a)
	return a
}

// begin completes the report of the earlier round.
func (r *sharesRun) begin(round uint64) {
	n := r.network
	n.round(round).step = r.stepOf(round)
	if round > 0 {
		r.end(round - 1)
	}
}

func (r *sharesRun) stepOf(round uint64) string {
	switch round {
	case 0:
		return model.StepStandardise
	case r.network.scenario.workload.lastRound():
		return model.StepEvaluate
	}
	return model.StepTrain
}

// end notes which hospitals were in a round, when it first ends.
func (r *sharesRun) end(round uint64) {
	n := r.network
	view := n.rounds[round]
	if view == nil || !view.ended.IsZero() {
		return
	}
	view.ended, view.traffic = n.now(), n.traffic()
	view.seconds = view.ended.Sub(view.begun).Seconds()
	for _, h := range n.hospitals[1:] {
		if r.committee.partyOf(h) > 0 {
			view.included = append(view.included, h.party)
		} else if _, faulted := view.dropped[h.party]; !faulted {
			view.dropped[h.party] = protocol.Open // it was away from the start
		}
	}
}

// showEvery is the number of steps between two lines.
const showEvery = 5

func (r *sharesRun) show(m learning.Moment) {
	e := Event{What: Shared, Round: uint64(m.Round)}
	last := int(r.network.scenario.workload.lastRound())
	switch {
	case m.Round == 0:
		e.Step = "standardise"
	case m.Round == last && m.Phase == learning.PhaseOpen:
		e.Step = "open"
	case m.Round == last:
		e.Step = "evaluate"
	case m.Phase == learning.PhaseCombine && (m.Round%showEvery == 0 || m.Round == last-1):
		e.Step = "train"
	case m.Round == 1 && m.Phase == learning.PhaseOpen:
		e.Step = "share"
	}
	if key := fmt.Sprint(e.Step, e.Round); e.Step != "" && !r.shown[key] {
		r.shown[key] = true
		e.Bytes = m.Cost.Bytes
		r.network.emit(e)
	}
}

// finished notes that a hospital holds the model. The caller holds the lock.
func (r *sharesRun) finished(h *hospital) {
	h.finished = true
	last := r.network.scenario.workload.lastRound()
	r.end(last)
	r.network.emit(Event{Hospital: h.name, Round: last, What: Complete})
}

// setOutcome notes what a hospital reports at the end.
func (r *sharesRun) setOutcome(o rig.SharesOutcome) {
	r.network.mu.Lock()
	defer r.network.mu.Unlock()
	r.outcome = o
}

func (t *sharedTraining) checkFault(f protocoltest.Fault) error {
	if err := t.checkRound(f); err != nil {
		return err
	}

	phases, where := []protocol.Phase{protocol.Open, protocol.Combine}, fmt.Sprintf("rounds 1 to %d have", t.lastRound())
	if f.Round == 0 {
		phases, where = []protocol.Phase{protocol.Deal}, "round 0, in which rows are shared, has"
	}
	switch {
	case !slices.Contains(phases, f.Phase):
		return fmt.Errorf("fault %s: scheme %s has no phase %s there; %s %s", f, t.study.Scheme, f.Phase, where, phaseList(phases))
	case f.Kind != protocoltest.Kill && f.Kind != protocoltest.Pause && f.Kind != protocoltest.Disconnect:
		return fmt.Errorf("fault %s: a hospital of scheme %s suffers kill, pause and disconnect; what a liar does is in the tests of "+
			"protocol/spdz", f, t.study.Scheme)
	case t.t.Parties == 2 && f.For == 0:
		return fmt.Errorf("fault %s: two hospitals cannot go on without one of them; give it a return, as in %s+1", f, f)
	case f.Round == 0 && f.For == 0:
		return fmt.Errorf("fault %s: before its rows are shared nobody goes on without a hospital; give it a return, as in %s+1", f, f)
	}
	return nil
}

func phaseList(phases []protocol.Phase) string {
	var names []string
	for _, p := range phases {
		names = append(names, p.String())
	}
	return strings.Join(names, " and ")
}

// drawSeed draws a seed, and keeps it for the replay.
func (r *sharesRun) drawSeed(h *hospital) [wide.SeedSize]byte {
	var seed [wide.SeedSize]byte
	rand.Read(seed[:]) // never fails
	r.network.mu.Lock()
	defer r.network.mu.Unlock()
	r.drawn[h] = seed
	return seed
}

// waitedFor reports whether all present hospitals have finished while others are away.
func (r *sharesRun) waitedFor() bool {
	return !slices.ContainsFunc(r.committee.members[1:], func(h *hospital) bool { return !h.away() && !h.finished }) &&
		slices.ContainsFunc(r.committee.members[1:], func(h *hospital) bool { return h.away() })
}

// resolveAbsences runs when all others wait for hospitals that are away. It lets those return that can. If others are gone for good, the
// rest continue without them, if they are enough. The caller holds the lock.
func (r *sharesRun) resolveAbsences() error {
	n := r.network
	temporary := false
	for _, h := range n.hospitals[1:] {
		if f := h.current; h.away() && f != nil && f.For > 0 {
			temporary = true
			h.endFault(f)
		}
	}
	if temporary {
		n.signal()
		return nil
	}
	return r.reshare()
}

// reshare makes a committee of the remaining hospitals.
func (r *sharesRun) reshare() error {
	n, s := r.network, r.network.scenario
	left := []*hospital{nil}
	for _, h := range r.committee.members[1:] {
		if !h.goneForGood() {
			left = append(left, h)
		}
	}
	if len(left) == len(r.committee.members) {
		return nil
	}
	threshold, err := spdz.ThresholdAfter(len(left)-1, r.committee.plan.Threshold, r.committee.plan.Least, r.committee.plan.Passive)
	if paused := (*spdz.PausedError)(nil); errors.As(err, &paused) {
		return nil // until enough are back, or the quorum timeout expires
	}
	c := &committee{
		members: left,
		before:  r.committee,
		file:    filepath.Join(r.folder.dir, fmt.Sprintf("roster-%d.toml", len(left)-1)),
	}
	if c.plan, err = s.study.SharesPlan(s.program, len(left)-1); err != nil {
		return err
	}
	if c.roster, err = r.folder.rosterOf(left[1:], c.file); err != nil {
		return fmt.Errorf("make a roster of those who are left: %w", err)
	}
	r.committee.end()
	c.over, c.end = context.WithCancel(context.Background())
	r.committee, n.noQuorumSince = c, time.Time{}
	for _, h := range n.hospitals[1:] {
		h.status = protocol.Status{} // it is not yet known for which hospitals it waits
	}
	n.emit(Event{
		Round:  n.furthest,
		What:   Regrouped,
		Detail: fmt.Sprintf("%s: any %s nothing", strings.Join(c.names(), ", "), LearnTogether(threshold)),
	})
	n.signal()
	return nil
}

// rosterOf returns a signed roster of some of the hospitals, which is also in a file.
func (f *folder) rosterOf(some []*hospital, file string) (*roster.Roster, error) {
	var members []rig.Member
	for _, h := range some {
		members = append(members, f.members[h.party-1])
	}
	made, err := rig.SignedRoster("testnet", members, protocol.Thresholds{Dropouts: protocol.MostDropouts(len(some), 0)}, nil)
	if err != nil {
		return nil, err
	}
	text, err := made.Encode()
	if err != nil {
		return nil, err
	}
	return made, durable.WriteFile(file, text, 0o600)
}
