package sweep

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"gonum.org/v1/gonum/stat"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/availability"
	"consilium/testnet/rig"
)

// Run is the result of one study. Unless nodes ran it, it depends only on the Federation, and has no figure of real time.
type Run struct {
	Release  string  `json:"release"` // that simulated it
	OnNodes  bool    `json:"on_nodes,omitempty"`
	Away     float64 `json:"away"`
	Seed     uint64  `json:"seed"`
	Finished bool    `json:"finished"`
	Why      string  `json:"why,omitempty"` // it has not finished
	NoQuorum bool    `json:"no_quorum,omitempty"`

	BreaksRule bool `json:"breaks_rule,omitempty"` // the disclosure rules have refused a question

	StartWait time.Duration           `json:"start_wait"` // that a proposed study would have before Duration
	Duration  time.Duration           `json:"duration"`
	Pauses    []availability.Interval `json:"pauses"`
	Waited    [causes]time.Duration   `json:"waited"` // in the pauses, by cause
	Rounds    []Round                 `json:"rounds"`
	Hospitals []Attendance            `json:"hospitals"`
	Scores    *Scores                 `json:"scores"` // of the kept model; nil if there is none
	State     string                  `json:"state"`  // SHA-256 of the final state, which holds the weights

	Setting  Setting  `json:"setting"`
	Cautions []string `json:"cautions,omitempty"` // sentences, without a full stop, on how this run may mislead

	// Processor is an estimate of the seconds that a hospital computes for all sums, apart from its updates. Only a sweep that compares
	// schemes makes it, since it depends on the machine.
	Processor float64 `json:"processor,omitempty"`

	choice Choice
}

// Round is a finished round of a run.
type Round struct {
	Step     string           `json:"step"`
	Trains   int              `json:"trains"` // the round of training that it attempts, from 1; 0 for any other step
	End      time.Duration    `json:"end"`
	Included []protocol.Party `json:"included"` // empty if it has no sum
	Repeated bool             `json:"repeated"` // the next round attempts its step again
	Metrics  Metrics          `json:"metrics"`  // of the model after it, on all test patients, if the Learner observes them
}

// Attendance describes one hospital in a run.
type Attendance struct {
	Name     string                  `json:"name"`
	Absences []availability.Interval `json:"absences"`
	Helps    bool                    `json:"helps,omitempty"`     // it has no patients
	Bytes    int64                   `json:"bytes"`               // sent
	NoUpdate string                  `json:"no_update,omitempty"` // why it first had none
}

// Setting holds what a report says about the federation of a run.
type Setting struct {
	Subject     string   `json:"subject,omitempty"` // what is trained or asked
	Asks        bool     `json:"asks,omitempty"`    // the study has questions, as opposed to a task or a program
	IsProgram   bool     `json:"is_program,omitempty"`
	Scheme      string   `json:"scheme"`
	Tolerated   int      `json:"tolerated"` // hospitals that may be offline in the least demanding round
	NeedsAll    bool     `json:"needs_all"` // in some round
	Assumptions string   `json:"assumptions"`
	Warnings    []string `json:"warnings,omitempty"`
	Routine     []string `json:"routine,omitempty"` // see [Federation]
	// WithoutQuorum is the calculated share of the time without a quorum, for each possible number of tolerated dropouts.
	WithoutQuorum []float64 `json:"without_quorum"`
}

// maxAbsences, times the number of hospitals, is how many absences a single round may outlast before its run is given up.
const maxAbsences = 3000

var errNoQuorum = errors.New("too few hospitals are online together to finish a round")

// studyError is a failure that every node would report, such as a training that diverges. It ends a run, but not a sweep.
type studyError struct{ error }

// simulation is the state of one run.
type simulation struct {
	*replica
	run       *Run
	schedules []*availability.Schedule
	scripted  [][]availability.Interval // by hospital: absences through scripted faults; one that lasts has To = 0
	lost      protocol.Set              // by scripted faults that never end
	begun     []protocoltest.Fault      // the scripted faults so far
	demands   []demand                  // by round
	waits     []wait
	training  []availability.Interval // by hospital: its latest step, which may not have begun yet

	now      time.Duration
	waitEnds time.Duration // see awaited
	absences int           // since the last round ended
	err      error         // that ends the run
}

// Simulate runs the study of a federation once. A study that cannot finish is a result. An error means that ctx has ended, that a
// model could not be scored, or that the protocol has broken an invariant.
func Simulate(ctx context.Context, f *Federation) (*Run, error) {
	s, err := newSimulation(f)
	if err != nil {
		return nil, err
	}

	result, err := protocoltest.Run(s.options(ctx))
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if result.Wrong || result.Split || result.Slandered {
		return nil, fmt.Errorf("seed %d: the simulator found a broken invariant: wrong %v, split %v, named %v", f.Seed, result.Wrong,
			result.Split, result.Named)
	}
	return s.run, s.finish(result.Completed, result.Sent)
}

func newSimulation(f *Federation) (*simulation, error) {
	r, err := newReplica(f)
	if err != nil {
		return nil, err
	}

	s := &simulation{replica: r, run: &Run{Release: node.Version, Seed: f.Seed}, scripted: make([][]availability.Interval, len(f.Hospitals))}
	s.training = make([]availability.Interval, len(f.Hospitals))
	for _, h := range f.Hospitals {
		s.schedules = append(s.schedules, h.Absences.Draw(f.Seed, h.Name, f.Start))
	}
	s.awaitStart()
	s.demands = append(s.demands, s.demandOfRunning())
	return s, nil
}

func (s *simulation) options(ctx context.Context) protocoltest.Options {
	return protocoltest.Options{
		Thresholds: s.Thresholds,
		Scheme:     s.Study.Scheme,
		Faults:     slices.Clone(s.Faults),
		Seed:       s.Seed,
		Work:       s.replica,
		Links: &protocoltest.Links{Between: func(a, b protocol.Party) (int64, float64) {
			latency, loss := s.Links.Between(a, b)
			return latency.Milliseconds(), loss
		}},
		Watch: s.watch,
		Timing: &protocoltest.Timing{
			Tick:      max(1, s.Study.TickLength().Milliseconds()),
			Absence:   s.nextAbsence,
			Bandwidth: func(p protocol.Party) int64 { return s.Hospitals[p-1].Bandwidth },
			Compute:   func(p protocol.Party, round uint64) int64 { return s.computeTime(p, round).Milliseconds() },
			Configure: func(cfg *protocol.Config) {
				s.configure(cfg)
				cfg.Awaits = s.awaited
			},
			GoesOn:  s.goesOn,
			Alarm:   s.waitEnds.Milliseconds(),
			GivesUp: func() bool { return s.err != nil },
		},
		Stop: ctx.Err,
	}
}

// computeTime returns how long a hospital that enters a round now takes for its update. As a node does, it first finishes a step that
// it has begun for an earlier round, and drops one that it has not.
func (s *simulation) computeTime(p protocol.Party, round uint64) time.Duration {
	takes, _ := s.stepTime(p, s.positions[round].step) // Update reports the error
	if takes == 0 {
		return 0
	}

	latest := &s.training[p-1]
	if latest.From <= s.now {
		latest.From = max(s.now, latest.To)
	}
	latest.To = latest.From + takes
	return latest.To - s.now
}

// nextAbsence is Timing.Absence.
func (s *simulation) nextAbsence(p protocol.Party, after int64) (from, to int64, ok bool) {
	s.now = max(s.now, time.Duration(after)*time.Millisecond)
	s.absences++
	limit := maxAbsences * len(s.Hospitals)
	if s.lost.Len() > s.Thresholds.Missing() { // only a round that is all but over can still end
		limit = 2 * len(s.Hospitals)
	}
	if s.absences > limit && s.err == nil {
		s.err = errNoQuorum
	}

	absence, ok := s.schedules[p-1].Next(time.Duration(after) * time.Millisecond)
	return absence.From.Milliseconds(), absence.To.Milliseconds(), ok
}

// watch records an event of the simulator.
func (s *simulation) watch(note protocoltest.Note) {
	if s.err != nil {
		return
	}

	s.now = time.Duration(note.At) * time.Millisecond
	switch note.What {
	case protocoltest.Summed:
		if note.Round == s.running() {
			s.endRound(*note.Outcome)
		}
	case protocoltest.Ended:
		s.err = studyError{errors.New(note.Outcome.Aborted + note.Outcome.Spoiled)}
	case protocoltest.Stepped:
		if note.Round+1 >= s.running() { // the only one to have finished a round may be absent
			s.waits = append(s.waits, wait{s.now, note.Hospital, note.Status})
		}
	case protocoltest.Struck, protocoltest.Recovered:
		s.recordFault(*note.Fault, note.What == protocoltest.Struck)
		s.warnOfFault(note)
	}
}

// warnOfFault adds a caution if a scripted fault begins or ends in another round of training than its numbers suggest.
func (s *simulation) warnOfFault(note protocoltest.Note) {
	at := s.positions[s.running()]
	if !at.more {
		return
	}

	_, asks := s.Learner.(*Questions)
	progress := rig.TrainingProgress{Trained: uint64(s.run.trainingRounds()), Trains: s.trains(at.step), IsNetwork: asks}

	var warning string
	switch {
	case note.What == protocoltest.Struck && s.Trains:
		warning = progress.WarnOfStart(*note.Fault)
	case note.Early:
		warning = progress.WarnOfEarlyEnd(*note.Fault)
	}
	if warning != "" {
		s.run.Cautions = words.Add(s.run.Cautions, warning)
	}
}

// recordFault notes the beginning or the end of a scripted fault, and the absences that it causes.
func (s *simulation) recordFault(f protocoltest.Fault, begins bool) {
	if begins {
		s.begun = append(s.begun, f)
	}
	if !protocoltest.KindOf(f.Kind).Away {
		return
	}

	for _, p := range f.Parties() {
		if f.ForGood() {
			s.lost.Add(p)
		}
		if begins && f.Kind == protocoltest.Kill {
			s.training[p-1] = availability.Interval{}
		}

		absences := s.scripted[p-1]
		open := slices.IndexFunc(absences, func(a availability.Interval) bool { return a.To == 0 })
		if begins {
			s.scripted[p-1] = append(absences, availability.Interval{From: s.now})
		} else if open >= 0 {
			absences[open].To = s.now
		}
	}
}

// endRound records the running round, and advances the shared state.
func (s *simulation) endRound(o protocol.Outcome) {
	step := s.positions[s.running()].step
	round := Round{Step: step.Name, End: s.now, Included: o.Included}
	if s.trains(step) {
		round.Trains = s.run.trainingRounds() + 1
	}

	if s.estimatesProcessor {
		s.run.Processor += s.processorSeconds(step)
	}

	var err error
	if round.Repeated, err = s.conclude(o); err != nil {
		s.err = studyError{err}
		return
	}
	if !round.Repeated {
		if scores := s.Learner.Observe(s.state); scores != nil && round.Trains > 0 {
			round.Metrics = scores.All
		}
	}

	s.run.Rounds = append(s.run.Rounds, round)
	s.demands = append(s.demands, s.demandOfRunning())
	s.absences = 0
}

// finish completes the run's result. sent has the bytes of each hospital.
func (s *simulation) finish(completed bool, sent []int64) (err error) {
	run := s.run
	run.Duration = s.now
	run.Setting = s.setting()
	for i, h := range s.Hospitals {
		a := Attendance{Name: h.Name, Absences: s.absencesOf(i), Helps: s.Study.Helps(h.Name), Bytes: sent[i]}
		if err := s.noUpdate[protocol.Party(i+1)]; err != nil {
			a.NoUpdate = words.Printable(err.Error())
		}
		run.Hospitals = append(run.Hospitals, a)

		for _, caution := range h.Absences.Cautions(s.Start, s.now) {
			run.Cautions = words.Add(run.Cautions, caution)
		}
	}
	run.Pauses, run.Waited = s.pauses()
	run.Cautions = append(run.Cautions, s.fidelityCautions()...)

	if s.err == nil && completed {
		var why string
		if why, run.BreaksRule = refusal(s.Learner, s.state); why != "" {
			s.err = errors.New(why)
		}
	}
	run.Finished = s.err == nil && completed
	if !run.Finished {
		cause := s.err
		if cause == nil {
			cause = errNoQuorum
		}
		run.NoQuorum = errors.Is(cause, errNoQuorum)
		run.Why = fmt.Sprintf("round %d: %v", s.running(), cause)
		return nil
	}

	for _, f := range s.Faults {
		if !slices.Contains(s.begun, f) {
			run.Cautions = words.Add(run.Cautions, rig.DescribeUnreached(f))
		}
	}

	if program, ok := s.Learner.(*Program); ok {
		if err := program.scoreRounds(run.Rounds); err != nil {
			return err
		}
	}
	run.State = StateDigest(s.state)
	run.Cautions = append(run.Cautions, flawCautions(s.Learner, s.state)...)
	if run.Scores, err = s.Learner.Result(s.state); run.Scores != nil {
		run.Cautions = append(run.Cautions, run.Scores.cautions()...)
	}
	return err
}

// StateDigest returns Run.State for the final state of a study.
func StateDigest(state []byte) string { return fmt.Sprintf("%x", sha256.Sum256(state)) }

// absencesOf returns the drawn and the scripted absences of a hospital, up to now.
func (s *simulation) absencesOf(hospital int) []availability.Interval {
	absences := s.schedules[hospital].Until(s.now)
	for _, scripted := range s.scripted[hospital] {
		if scripted.To == 0 {
			scripted.To = s.now
		}
		absences = append(absences, scripted)
	}
	return availability.Union(absences)
}

func (s *simulation) setting() Setting {
	t := s.Thresholds
	most := t.Parties - t.SmallestSet()
	setting := Setting{
		Subject:       describeSubject(s.Study),
		Asks:          s.Study.Asks(),
		IsProgram:     s.Study.External != nil,
		Scheme:        s.Study.Scheme,
		Assumptions:   s.Assumptions(s.run.trainingRounds() > 0),
		Warnings:      s.Warnings,
		Routine:       s.Routine,
		WithoutQuorum: s.WithoutQuorum[:most+1],
	}

	// The last of the demands is that of the round that has not ended, or never begins.
	demands := s.demands[:max(1, len(s.demands)-1)]
	for _, d := range demands {
		setting.Tolerated = max(setting.Tolerated, min(most, t.Parties-d.inRetry))
		setting.NeedsAll = setting.NeedsAll || d.inRetry == t.Parties
	}
	return setting
}

// trainingRounds returns the number of rounds of training that have a sum.
func (r *Run) trainingRounds() int {
	for _, round := range slices.Backward(r.Rounds) {
		if round.Trains > 0 && !round.Repeated {
			return round.Trains
		}
	}
	return 0
}

// countedSums returns the sets of the training's sums or, in a study that trains nothing, those of all sums.
func (r *Run) countedSums() (sets [][]protocol.Party) {
	trains := r.trainingRounds() > 0
	for _, round := range r.Rounds {
		if len(round.Included) > 0 && (round.Trains > 0 || !trains) {
			sets = append(sets, round.Included)
		}
	}
	return sets
}

// InSum returns the mean number of hospitals with patients in a sum, or NaN if there was none.
func (r *Run) InSum() float64 {
	var sizes []float64
	for _, set := range r.countedSums() {
		hospitals := slices.DeleteFunc(slices.Clone(set), func(p protocol.Party) bool { return r.Hospitals[p-1].Helps })
		sizes = append(sizes, float64(len(hospitals)))
	}
	return stat.Mean(sizes, nil)
}

// shareOfSums returns the share of the sums that include a hospital, or NaN if there was none.
func (r *Run) shareOfSums(p protocol.Party) float64 {
	sums := r.countedSums()
	included := 0
	for _, set := range sums {
		if slices.Contains(set, p) {
			included++
		}
	}
	return float64(included) / float64(len(sums))
}

// Paused returns the share of the run's duration in which it waited for hospitals to return.
func (r *Run) Paused() float64 { return r.share(r.Pauses) }

// awayShare returns the share of the run's duration in which a hospital was away, on average.
func (r *Run) awayShare() (mean float64) {
	for _, h := range r.Hospitals {
		mean += r.share(h.Absences) / float64(len(r.Hospitals))
	}
	return mean
}

// share returns the share of the run's duration that disjoint intervals take.
func (r *Run) share(intervals []availability.Interval) float64 {
	var total time.Duration
	for _, interval := range intervals {
		total += interval.To - interval.From
	}
	return float64(total) / float64(max(r.Duration, 1))
}

// MegabytesEach returns the mean of what the hospitals have sent.
func (r *Run) MegabytesEach() float64 {
	var total int64
	for _, h := range r.Hospitals {
		total += h.Bytes
	}
	return float64(total/int64(len(r.Hospitals))) / 1e6
}
