package testnet

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/durable"
	"consilium/model"
	"consilium/node/job"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/learning"
	"consilium/sharing/wide"
	"consilium/testnet/reference"
	"consilium/testnet/rig"
)

// A study on shares waits for all its hospitals. A hospital that returns continues with the others from a checkpoint. If one is
// gone for good, the others reshare, if they are enough. They then form their own committee, with its own roster.

// sharesRun has what is seen of a study on shares. The network's lock guards it.
type sharesRun struct {
	network  *network
	folder   *folder
	plan     *learning.Plan // of the current committee
	attempts reference.Attempts
	drawn    map[*hospital][wide.SeedSize]byte // the last seed
	shown    map[string]bool                   // the steps that were reported
	outcome  rig.SharesOutcome
}

func (t *sharedTraining) attach(n *network, f *folder) {
	t.seen = &sharesRun{network: n, folder: f, plan: t.plan, drawn: map[*hospital][wide.SeedSize]byte{}, shown: map[string]bool{}}
}

func (t *sharedTraining) hookNode(h *hospital, running *inProcessNode, o *job.Options) {
	running.onShares = true
	o.Shares = func(ctx context.Context, part *learning.Study, abandon func()) context.Context {
		part.DrawSeed = func() [wide.SeedSize]byte { return t.seen.drawSeed(h) }
		part.Before = func(at learning.Moment) error {
			running.sent.Note(at)
			err := t.seen.moment(ctx, h, at)
			if errors.Is(err, rig.ErrCrash) {
				abandon()
			}
			return err
		}
		return ctx
	}
}

func (t *sharedTraining) hookChild(h *hospital, hooks *rig.Hooks) {
	hooks.Shares = t.seen.setOutcome
	hooks.BeforeMoment = func(ctx context.Context, m learning.Moment) error { return t.seen.moment(ctx, h, m) }
}

// moment notes how far a hospital is, and injects a fault that is due there.
func (r *sharesRun) moment(ctx context.Context, h *hospital, m learning.Moment) error {
	n := r.network
	phase, err := protocol.ParsePhase(m.Phase)
	if err != nil {
		return err
	}
	n.mu.Lock()
	r.note(h, m)
	n.signal()
	n.mu.Unlock()
	return h.beforePhase(ctx, uint64(m.Round), phase)
}

// note records a hospital's progress as if it were in a round of secure aggregation.
func (r *sharesRun) note(h *hospital, m learning.Moment) {
	n := r.network
	round := uint64(m.Round)
	h.round = round
	// It needs a message from every other member, which lets quorumLacking notice any absence. members has an unused entry 0.
	h.status = protocol.Status{Phase: protocol.Open, Needed: len(n.committee.members) - 2}
	for _, other := range n.committee.members[1:] {
		if other != h {
			h.status.Waiting = append(h.status.Waiting, other.party)
		}
	}
	h.recordRecovery(round)

	if r.attempts.Note(m, r.plan, n.committee.parties(), int(h.party), r.drawn[h]) {
		n.emit(Event{Round: round, What: Resumed, Detail: strings.Join(n.committee.names(), ", ")})
	}

	reached := min(round, r.horizon())
	for next := n.latestRound; next <= reached; next++ {
		r.begin(next)
		n.latestRound = next
	}
	r.show(m)
}

// horizon returns the last round that the committee can begin before a fault holds up one of its members. A product needs only 2t+1
// hospitals, so the others may compute a few rounds further, but they can neither check nor keep those without that member.
func (r *sharesRun) horizon() uint64 {
	n := r.network
	var faults []*protocoltest.Fault
	for _, h := range n.committee.members[1:] {
		faults = append(faults, h.faults...)
		for _, in := range h.absences() {
			faults = append(faults, in.Fault)
		}
	}

	horizon := n.scenario.workload.lastRound()
	for _, f := range faults {
		missed := n.seenFrom(n.latestRound, f).Round
		if f.Phase == protocol.Combine { // it has done its part of that round
			missed++
		}
		horizon = min(horizon, missed)
	}
	return horizon
}

// begin records that a round has begun, which ends the one before.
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
	view.ended = n.now()
	view.traffic = n.traffic()
	view.seconds = view.ended.Sub(view.begun).Seconds()
	for _, h := range n.hospitals[1:] {
		if n.committee.partyOf(h) > 0 {
			view.included = append(view.included, h.party)
		} else if _, faulted := view.dropped[h.party]; !faulted {
			view.dropped[h.party] = protocol.Open // it was away from the start
		}
	}
}

// showEvery is the number of steps between two lines.
const showEvery = 5

// show emits the first report of each stage that people see.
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
		e.Bytes = r.meanSent()
		r.network.emit(e)
	}
}

// meanSent returns the bytes that a hospital has sent so far, on average and over all computations.
func (r *sharesRun) meanSent() int64 {
	return r.network.traffic().StreamBytes / int64(len(r.network.hospitals)-1)
}

// nodeFinished notes that a hospital holds the model, which no round reports.
func (t *sharedTraining) nodeFinished(h *hospital) {
	if o := h.outcome; o != nil && o.Learned != nil {
		t.seen.outcome = rig.SharesOutcome{Halvings: o.Learned.Halvings, Ranges: o.Learned.Ranges}
	}

	h.finished = true
	t.seen.end(t.lastRound())
	h.network.emit(Event{Hospital: h.name, Round: t.lastRound(), What: Complete})
}

// setOutcome notes what a child process reports at the end.
func (r *sharesRun) setOutcome(o rig.SharesOutcome) {
	r.network.mu.Lock()
	defer r.network.mu.Unlock()
	r.outcome = o
}

func (t *sharedTraining) checkFault(f protocoltest.Fault) error {
	if err := t.checkRound(f); err != nil {
		return err
	}

	phases := []protocol.Phase{protocol.Open, protocol.Combine}
	where := fmt.Sprintf("rounds 1 to %d have", t.lastRound())
	if f.Round == 0 {
		phases = []protocol.Phase{protocol.Deal}
		where = "round 0, in which rows are shared, has"
	}
	switch {
	case !slices.Contains(phases, f.Phase):
		return fmt.Errorf("fault %s: scheme %s has no phase %s there; %s %s", f, t.study.Scheme, f.Phase, where, phaseList(phases))
	case f.Kind != protocoltest.Kill && f.Kind != protocoltest.Pause && f.Kind != protocoltest.Disconnect:
		return fmt.Errorf("fault %s: a hospital of scheme %s can only get the faults kill, pause and disconnect; Byzantine faults are tested in "+
			"protocol/spdz", f, t.study.Scheme)
	case t.t.Parties == 2 && f.ForGood():
		return fmt.Errorf("fault %s: two hospitals cannot go on without one of them; say when it returns, as in %s+1", f, f)
	case f.Round == 0 && f.ForGood():
		return fmt.Errorf("fault %s: the others cannot continue without a hospital that has not shared its rows yet; say when it returns, as in %s+1", f, f)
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

// onlyAbsentRemain reports whether all present hospitals have finished while others are away.
func (c *committee) onlyAbsentRemain() bool {
	busy := func(h *hospital) bool { return !h.isAbsent() && !h.finished }
	return !slices.ContainsFunc(c.members[1:], busy) && slices.ContainsFunc(c.members[1:], (*hospital).isAbsent)
}

// resolveAbsences acts when all others wait for hospitals that are away. It ends every fault that is counted in rounds, and waits for
// timed ones while the training lasts. If there are neither, the remaining hospitals reshare and continue, if they are enough.
func (t *sharedTraining) resolveAbsences(n *network, quorumLacking bool) error {
	if !quorumLacking && !n.committee.onlyAbsentRemain() {
		return nil
	}

	temporary := n.ongoing(func(f *protocoltest.Fault) bool { return !f.ForGood() })
	for _, in := range temporary {
		if in.For > 0 || !quorumLacking {
			n.endFault(in, true)
			n.signal()
		}
	}
	if temporary != nil {
		return nil
	}
	return t.seen.reshare()
}

// reshare makes a committee of the remaining hospitals.
func (r *sharesRun) reshare() error {
	n := r.network
	s := r.network.scenario
	left := []*hospital{nil}
	for _, h := range n.committee.members[1:] {
		if !h.isPermanentlyAbsent() {
			left = append(left, h)
		}
	}
	if len(left) == len(n.committee.members) {
		return nil
	}

	threshold, err := spdz.ThresholdAfter(len(left)-1, r.plan.Threshold, r.plan.Least, r.plan.Passive)
	if paused := (*spdz.PausedError)(nil); errors.As(err, &paused) {
		return nil // until enough are back, or the quorum timeout expires
	}

	c := &committee{
		members:  left,
		previous: n.committee,
		file:     filepath.Join(r.folder.dir, fmt.Sprintf("roster-%d.toml", len(left)-1)),
	}
	if r.plan, err = s.study.SharesPlan(s.program, len(left)-1); err != nil {
		return err
	}
	if c.roster, err = r.folder.rosterOf(left[1:], c.file); err != nil {
		return fmt.Errorf("make a roster of the remaining hospitals: %w", err)
	}

	// No real node reshares, and the guard against differencing would insist on the hospital that is gone.
	for _, h := range left[1:] {
		if err := os.RemoveAll(filepath.Join(n.homes[h.party-1], store.SumsFile)); err != nil {
			return err
		}
	}

	n.committee.end()
	c.replaced, c.end = context.WithCancel(context.Background())
	n.committee = c
	n.noQuorumSince = time.Time{}
	for _, h := range n.hospitals[1:] {
		h.status = protocol.Status{} // it is not yet known for which hospitals it waits
	}
	n.emit(Event{
		Round:  n.latestRound,
		What:   Regrouped,
		Detail: fmt.Sprintf("%s: any %s nothing", strings.Join(c.names(), ", "), coalitionLearns(threshold)),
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
