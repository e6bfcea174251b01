package condition

import (
	"cmp"
	"time"

	"consilium/node/health"
	"consilium/node/rounds"
	"consilium/protocol"
)

// A study whose cause of delay is unknown counts as stalled when it has had no sum for stallFactor times as long as the slowest of its
// recent rounds, and for at least minStall. Time in which a hospital trains is not counted.
const (
	minStall     = 2 * time.Minute
	stallFactor  = 3
	recentRounds = 16 // short rounds of evaluation alternate with long ones of training

	// connectGrace is how long a known obstacle is tolerated, since a node that has just started needs a moment to connect.
	connectGrace = 5 * time.Second
)

// pace records when a study has advanced.
type pace struct {
	since   time.Time // of the last advance, or of the first observation
	lastSum time.Time
	sums    map[protocol.Party]health.Sum

	recent      []time.Duration // between advances
	interrupted bool            // by a pause or a failure since the last advance, so that this interval says nothing of the pace

	trained       time.Duration // since the last advance, up to trainingSince
	trainingSince time.Time     // zero unless some hospital is training

	stalledSince time.Time     // zero unless the study was stalled when it was last judged
	restored     time.Time     // when the node started, if that was after the last advance
	downtime     time.Duration // for which the node has been off since that advance
}

// start starts the clock, unless it is running.
func (p *pace) start(now time.Time) {
	if p.since.IsZero() {
		p.since = now
	}
}

// advance records that a sum, or a step on shares, has been finished.
func (p *pace) advance(now time.Time) {
	p.start(now)
	if !p.interrupted {
		p.recent = append(p.recent, now.Sub(p.since)-p.trainingTime(now))
		p.recent = p.recent[max(0, len(p.recent)-recentRounds):]
	}
	*p = pace{since: now, lastSum: now, sums: p.sums, recent: p.recent}
}

func (p *pace) addSum(included []protocol.Party, sum health.Sum) {
	if p.sums == nil {
		p.sums = map[protocol.Party]health.Sum{}
	}
	for _, party := range included {
		p.sums[party] = sum
	}
	p.lastSum = sum.At
}

func (p *pace) setTraining(training bool, now time.Time) {
	p.trained = p.trainingTime(now)
	p.trainingSince = time.Time{}
	if training {
		p.trainingSince = now
	}
}

func (p *pace) trainingTime(now time.Time) time.Duration {
	if p.trainingSince.IsZero() {
		return p.trained
	}
	return p.trained + now.Sub(p.trainingSince)
}

// isOverdue reports whether the next advance should have come by now. Training excuses at most maxStep, or steps that hang and are
// repeated would hide a standstill for ever.
func (p *pace) isOverdue(maxStep time.Duration, now time.Time) bool {
	limit := minStall
	for _, interval := range p.recent {
		limit = max(limit, stallFactor*interval)
	}
	return now.Sub(p.idleSince(maxStep, now))-p.downtime > limit
}

// idleSince returns the time of the last advance, moved on by the time that training excuses.
func (p *pace) idleSince(maxStep time.Duration, now time.Time) time.Time {
	return p.since.Add(min(p.trainingTime(now), maxStep))
}

// isConnecting reports whether an obstacle is too recent to count. One that was there before a restart counts at once.
func (p *pace) isConnecting(now time.Time) bool {
	return p.stalledSince.IsZero() && now.Sub(cmp.Or(p.restored, p.since)) < connectGrace
}

// setStalled fixes the beginning of a standstill when it is first seen, so that it grows even if a hospital goes on training.
func (p *pace) setStalled(stalled bool, maxStep time.Duration, now time.Time) {
	if stalled {
		p.stalledSince = cmp.Or(p.stalledSince, p.idleSince(maxStep, now))
		return
	}
	p.stalledSince = time.Time{}

	// The training has resumed, so a later obstacle is not a continuation of the time in which the node was off.
	if !p.trainingSince.IsZero() && !p.isConnecting(now) {
		p.since = p.since.Add(p.downtime)
		p.downtime = 0
	}
}

// isTraining reports whether a round is waiting for some hospital's training. This hospital's own keeps it in phase Describe although
// no further description is needed.
func isTraining(s protocol.Status) bool {
	return s.Phase == protocol.Describe && s.Needed == 0 || s.Phase == protocol.Commit && s.Training.Len() > 0
}

// observeUpdate notes when this hospital's updates begin to fail, and when one has been dealt again. The caller holds the lock.
func (t *Tracker) observeUpdate(p rounds.Progress, now time.Time) {
	if t.latest == nil {
		t.resumedRound = p.Round
	}

	switch {
	case p.NoUpdate != "":
		t.noUpdateSince = cmp.Or(t.noUpdateSince, now)
	case p.Dealt > 0 && p.Round != t.resumedRound: // there, Dealt also counts an abstention from before the restart
		t.noUpdateSince = time.Time{}
	}
}

// ObserveStep is Observe for a computation on secret shares, which has no sums. Each further step is an advance of all hospitals.
func (t *Tracker) ObserveStep(p rounds.Progress, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.pace.start(now)
	if t.latest != nil && (p.Round != t.latest.Round || p.Step != t.latest.Step) {
		t.pace.advance(now)
		t.pace.addSum(protocol.AllOf(p.Smallest).Parties(), health.Sum{At: now})
	}
	t.latest = &p
}

// Interrupt forgets the round of a computation that has stopped at this hospital. The time since the last sum keeps running.
func (t *Tracker) Interrupt(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.latest = nil
	t.lag = health.Lag{Waited: t.lag.Waited}
	t.pace.interrupted = true
	t.pace.setTraining(false, now)
}

// Queue stops the clock of a study that waits for its turn, which is not a standstill.
func (t *Tracker) Queue() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pace = pace{lastSum: t.pace.lastSum, sums: t.pace.sums, recent: t.pace.recent, interrupted: t.pace.interrupted}
}

// judge returns the health of a study in a condition. The caller holds the lock.
func (t *Tracker) judge(c Condition, v View, now time.Time) *health.Report {
	r := &health.Report{
		Study:    v.Study,
		Stage:    cmp.Or(v.Stage, health.Running),
		LastSum:  t.pace.lastSum,
		Failure:  v.Failure,
		LeftOut:  t.lag.LeftOutHere,
		Failing:  v.Roster.Names(v.Failing.And(v.Participants).Parties()),
		Awaited:  map[string]health.Reason{},
		LastSums: map[string]health.Sum{},

		NoUpdateSince: t.noUpdateSince,
	}
	for party, sum := range t.pace.sums {
		if protocol.AllOf(len(v.Roster.Members)).Has(party) { // the history may be damaged
			r.LastSums[v.Roster.Name(party)] = sum
		}
	}
	for _, party := range c.Waiting {
		r.Awaited[v.Roster.Name(party)] = t.reason(party, v)
	}
	if c.Paused != nil {
		for _, name := range c.Paused.Lost {
			r.Awaited[name] = health.Lost
		}
	}

	t.pace.start(now)
	hasObstacle := c.Paused != nil || v.Stage == health.Approved && len(c.Waiting) > 0
	blocked := v.Failure != "" || hasObstacle && !t.pace.isConnecting(now)
	t.pace.interrupted = t.pace.interrupted || blocked

	t.pace.setStalled(blocked || t.pace.isOverdue(v.MaxStep, now), v.MaxStep, now)
	t.saveClock(now)

	r.StalledSince = t.pace.stalledSince
	if r.IsStalled() && r.Stage == health.Running {
		r.Stage = health.Waiting
	}
	return r
}

// reason returns why an awaited hospital has not delivered.
func (t *Tracker) reason(party protocol.Party, v View) health.Reason {
	switch {
	case !v.Online.Has(party):
		return health.Offline
	case v.Incompatible.Has(party):
		return health.Incompatible
	case !v.Participants.Has(party):
		return health.Unapproved
	case v.Failing.Has(party):
		return health.Failing
	case t.latest != nil && t.latest.Status.Training.Has(party):
		return health.Training
	}
	return health.Silent
}
