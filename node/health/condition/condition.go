// Package condition decides what a running study is doing, as one hospital sees it: which round it is in, whether it is paused, and
// whom it waits for. Every view takes its answer from [Tracker.Condition], so that no two contradict each other.
package condition

import (
	"slices"
	"sync"
	"time"

	"consilium/node"
	"consilium/node/health"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// minStandstill is how long no round must have ended before a study counts as paused. Hospitals that cannot dial each other still
// compute together through their peers, and the end of a round proves that better than any list of connections.
const minStandstill = 2 * time.Second

// Condition is the state of a running study.
type Condition struct {
	// TrainingRound is the round of training that is being summed or evaluated, from 1. It is 0 in studies without a learning
	// curve. The protocol's rounds run ahead of it, since they also prepare, evaluate and retry.
	TrainingRound int
	Paused        *health.Pause    // nil while enough hospitals are online
	Waiting       []protocol.Party // the other hospitals that hold up the round
	Health        *health.Report   // nil once the study has ended

	health.Lag
}

// View is what a hospital knows about the members, apart from the messages of the round.
type View struct {
	Roster       *roster.Roster
	Self         protocol.Party
	Participants protocol.Set // have approved the study, and not withdrawn
	Online       protocol.Set // including this hospital
	Incompatible protocol.Set // their release computes the study differently
	Smallest     int          // hospitals in a sum, by the study's files; it applies until a round has reported its own
	Scheme       string

	Study   string        // its name
	MaxStep time.Duration // see [MaxStep]

	// Only a service knows these.
	Stage   health.Stage
	Failing protocol.Set     // are online, and report that they cannot compute the study
	Failure string           // why this hospital's computation has stopped
	Missed  *rounds.SetError // that failure, if it is for lack of a hospital that earlier sums require
}

// NoteOutage adds the failure, if it is not nil, for which this hospital holds its answer back.
func (v *View) NoteOutage(cause error) {
	if cause != nil {
		v.Failure = cause.Error()
		v.Failing.Add(v.Self)
	}
}

// MaxStep returns how long a study lets a hospital train for one round.
func MaxStep(s *study.Study) time.Duration {
	return s.TickLength() * time.Duration(s.Deadlines.Training)
}

// Direct returns the view of a study that people run by hand. All members take part, and only own connections are known.
func Direct(h *node.Hospital, studyScheme string) View {
	return View{
		Roster:       h.Roster,
		Self:         h.Self,
		Participants: protocol.AllOf(h.Parties()),
		Online:       protocol.NewSet(append(h.Connected(), h.Self)...),
		Scheme:       studyScheme,
	}
}

// PauseOfAll returns the pause of a key ceremony, which needs a connection to every member, or nil.
func PauseOfAll(h *node.Hospital) *health.Pause {
	paused, _ := Direct(h, "").pause(h.Parties(), protocol.Set{})
	return paused
}

// Needed returns how many hospitals must be online to complete a sum over at least smallest of them.
func Needed(t protocol.Thresholds, smallest int) int {
	return min(max(t.SmallestSet(), t.Parties-t.Missing(), smallest), t.Parties)
}

// Tracker follows the reports of a running study. Its zero value is ready, and it is safe for concurrent use.
type Tracker struct {
	mu            sync.Mutex
	latest        *rounds.Progress // without the state and the sum
	trainingRound int
	lastSum       protocol.Set // the hospitals in it; empty before the first
	lastEnd       time.Time    // of a round
	lag           health.Lag
	pace          pace
	noUpdateSince time.Time // see health.Report
	resumedRound  uint64    // in which the running attempt began

	dir   string // of the study; empty before Restore
	saved savedClock
}

// Resume sets the round of training at which this run begins, which is 1 for a new training. The sums that prepare or evaluate do
// not report which round they belong to.
func (t *Tracker) Resume(trainingRound int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.trainingRound = max(t.trainingRound, trainingRound)
}

// Observe records a report.
func (t *Tracker) Observe(p rounds.Progress, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if p.TrainingRound > 0 {
		t.trainingRound = p.TrainingRound
	}
	if r := p.Finished; r != nil && r.Unopened == "" {
		t.lastSum = protocol.NewSet(r.Included...)
		t.lastEnd = now
		t.pace.advance(now)
		t.pace.addSum(r.Included, health.Sum{At: now, TrainingRound: t.trainingRound})
	}
	t.observeUpdate(p, now)
	t.pace.start(now)
	t.pace.setTraining(isTraining(p.Status), now)

	p.State = nil
	p.Finished = nil
	t.latest = &p
}

// ObserveLag records what this hospital has observed of stragglers.
func (t *Tracker) ObserveLag(r health.Lag) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lag = r
}

// Condition combines the latest report with a view of the members.
func (t *Tracker) Condition(v View, now time.Time) Condition {
	t.mu.Lock()
	defer t.mu.Unlock()

	c := Condition{TrainingRound: t.trainingRound}
	c.Waited = t.lag.Waited
	p := rounds.Progress{Smallest: v.Smallest, Missed: v.Missed}
	if t.latest != nil {
		p = *t.latest
	}
	if p.Complete || p.Ended != nil {
		return c
	}
	if p.Status.Phase == protocol.Commit { // the round stands still for lack of their updates
		v.Failing = v.Failing.Or(p.Status.Abstained)
	}

	for _, out := range t.lag.LeftOut { // it may have disconnected since the last sum
		if slices.Contains(v.Roster.Names(v.Available().Or(v.Failing).Parties()), out.Hospital) {
			c.LeftOut = append(c.LeftOut, out)
		}
	}

	paused, awaited := t.obstacles(p, v, now)
	c.Paused = paused
	c.Waiting = awaited.Minus(protocol.NewSet(v.Self)).Parties()
	c.Health = t.judge(c, v, now)
	return c
}

// obstacles returns why no round can end, if that is so, and the hospitals that hold up the study.
func (t *Tracker) obstacles(p rounds.Progress, v View, now time.Time) (*health.Pause, protocol.Set) {
	required := requiredByEarlierSums(v.Roster, p.Missed)
	if now.Sub(t.lastEnd) < minStandstill {
		// Every round waits for somebody for a moment. Only a hospital that was lost since the last sum is worth naming.
		return nil, t.blame(v, p.Status, required).Minus(v.Available()).And(t.lastSum.Or(required))
	}

	if p.Status.Exhausted {
		return &health.Pause{
			Online:    v.Available().Len(),
			Hospitals: v.Participants.Len(),
			Needed:    Needed(v.Roster.Thresholds(), p.Smallest),
			Missing:   []string{},
			Exhausted: true,
		}, protocol.Set{}
	}
	if paused, missing := v.pause(p.Smallest, required); paused != nil {
		needsAll := Needed(v.Roster.Thresholds(), p.Smallest) == len(v.Roster.Members) // whatever has been summed before
		if missing.And(required).Len() > 0 && !needsAll {
			paused.EarlierStudy = p.Missed.Study
		}
		return paused, missing
	}
	if awaited := p.Status.Indispensable; awaited.Len() > 0 {
		return v.pauseFor(awaited, p.Status.Lost), awaited
	}
	if awaited := p.Status.Awaited.Minus(v.Available()); awaited.Len() > 0 {
		online := v.Available().Len()
		return &health.Pause{
			Online:    online,
			Hospitals: v.Participants.Len(),
			Needed:    online + awaited.Len(),
			Missing:   v.Roster.Names(awaited.Parties()),
			Until:     p.WaitsUntil.UTC(),
		}, awaited
	}
	if v.Stage == health.Approved { // the start waits for everybody who has approved
		return nil, v.Participants.Minus(v.Available())
	}
	return nil, t.blame(v, p.Status, required)
}

// Available returns the participants with which this hospital can compute now, itself included.
func (v View) Available() protocol.Set {
	return v.Participants.And(v.Online).Minus(v.Incompatible).Minus(v.Failing)
}

// pause returns why the study cannot continue and which hospitals it lacks, or nil if the available ones can complete a sum.
func (v View) pause(smallest int, required protocol.Set) (_ *health.Pause, missing protocol.Set) {
	available := v.Available()
	needed := Needed(v.Roster.Thresholds(), smallest)
	candidates := v.Participants
	if candidates.Len() < needed { // only a further approval can help
		candidates = protocol.AllOf(len(v.Roster.Members))
	}
	candidates = candidates.Or(required) // the sum waits even for one that has not approved the study, or has left it

	missing = candidates.Minus(available)
	if available.Len() >= needed {
		// There are enough, but the guard against differencing may insist on particular ones, and a Paillier key on its holders.
		required = missing.And(required)
		holders, lacking := v.lackingHolders(available.Or(required))
		if missing = required.Or(missing.And(holders)); missing.Len() == 0 {
			return nil, missing
		}
		needed = available.Len() + required.Len() + lacking
	}

	p := &health.Pause{Online: available.Len(), Hospitals: candidates.Len(), Needed: needed, Missing: v.Roster.Names(missing.Parties())}
	if incompatible := missing.And(v.Online).And(v.Incompatible); incompatible.Len() > 0 {
		p.Incompatible = v.Roster.Names(incompatible.Parties())
	}
	if failing := missing.And(v.Failing); failing.Len() > 0 {
		p.Failing = v.Roster.Names(failing.Parties())
	}
	return p, missing
}

// pauseFor returns the pause of a round that has enough hospitals online, but needs particular ones.
func (v View) pauseFor(indispensable, lost protocol.Set) *health.Pause {
	online := v.Available().Minus(indispensable).Len()
	return &health.Pause{
		Online:        online,
		Hospitals:     v.Participants.Len(),
		Needed:        online + 1,
		Missing:       v.Roster.Names(indispensable.Parties()),
		Indispensable: true,
		Lost:          v.Roster.Names(lost.Parties()),
	}
}

// lackingHolders returns the holders of the study's Paillier key, and how many more of them must join a set for it to decrypt. It
// returns no holders if the set has enough.
func (v View) lackingHolders(set protocol.Set) (holders protocol.Set, lacking int) {
	t := v.Roster.Thresholds()
	holders = protocol.AllOf(scheme.Holders(t))
	if lacking = scheme.HolderThreshold(t) - set.And(holders).Len(); lacking <= 0 || v.Scheme != protocol.SchemePaillier {
		return protocol.Set{}, 0
	}
	return holders, lacking
}

// blame returns the hospitals that hold up a round which can still end. The protocol's own list is the wrong one to show: it has
// healthy hospitals that are themselves waiting for a lost one, and hospitals that left long ago and delay nobody.
func (t *Tracker) blame(v View, status protocol.Status, required protocol.Set) protocol.Set {
	awaited := protocol.NewSet(status.Waiting...)
	// The protocol waits for nobody else, so only the guard against differencing can hold up the round.
	if awaited.Minus(protocol.NewSet(v.Self)).Len() == 0 {
		return required
	}

	// A lost hospital delays the round only if it was in the last sum. Hospitals that still train are named with it.
	lost := v.Participants.Minus(v.Available())
	if t.lastSum.Len() > 0 {
		lost = lost.And(t.lastSum)
	}
	if lost.Len() > 0 {
		return lost.Or(status.Training.And(v.Available()))
	}
	if slow := awaited.And(v.Available()).Minus(protocol.NewSet(v.Self)); slow.Len() > 0 {
		return slow
	}
	if status.Needed <= awaited.And(v.Available()).Len() { // the round goes on without those that left earlier
		return protocol.Set{}
	}
	return awaited
}

// requiredByEarlierSums returns the hospitals without which the coming sum may not be revealed.
func requiredByEarlierSums(r *roster.Roster, missed *rounds.SetError) (required protocol.Set) {
	if missed == nil || !missed.Waits() {
		return required
	}
	for i, member := range r.Members {
		for _, name := range missed.Hospitals {
			if name == member.Name {
				required.Add(protocol.Party(i + 1))
			}
		}
	}
	return required
}

// Apply writes the condition into the status of the node.
func (c Condition) Apply(s *node.Status, r *roster.Roster) {
	s.TrainingRound = c.TrainingRound
	s.Paused = c.Paused
	s.Health = c.Health
	s.Waiting = append([]string{}, r.Names(c.Waiting)...)
	s.Waited = c.Waited
	for _, out := range c.LeftOut {
		s.Warnings = append(s.Warnings, "study "+s.Study+": "+out.Warning())
	}
}
