package job

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"consilium/model"
	"consilium/model/curve"
	"consilium/node"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
	asked "consilium/protocol/spdz/questions"
)

// This file writes the events of one study into a hospital's record: which rows it uses, who was in each aggregate, how
// many bytes went to whom, and how it ended.

// Recorder records what leaves a hospital for one study. A nil Recorder records nothing.
type Recorder struct {
	record   *record.Record
	hospital *node.Hospital
	study    *study.Study
	event    record.Event     // the fields that all events of the study share
	sent     map[string]int64 // bytes to each hospital up to the last event
	open     *openRound       // nil unless this hospital has dealt in a round that is not recorded yet

	unwritten UnwrittenError
}

// UnwrittenError has the events about a study's steps that the record did not take. Their data may have left the hospital, so they
// should still be appended once that is possible.
type UnwrittenError struct {
	Events []record.Event
	Cause  error
}

func (e *UnwrittenError) Error() string { return e.Cause.Error() }
func (e *UnwrittenError) Unwrap() error { return e.Cause }

// Unwritten returns an *UnwrittenError, or nil if every step has been recorded.
func (r *Recorder) Unwritten() error {
	if r == nil || r.unwritten.Cause == nil {
		return nil
	}
	return &r.unwritten
}

func (r *Recorder) appendStep(e record.Event) error {
	e.Time = time.Now()
	err := r.record.Append(e)
	if err != nil {
		r.unwritten = UnwrittenError{append(r.unwritten.Events, e), err}
	}
	return err
}

// NewRecorder returns a Recorder that counts bytes from now on. hash names the study as people approved it.
func NewRecorder(r *record.Record, h *node.Hospital, s *study.Study, hash protocol.Hash) *Recorder {
	rec := &Recorder{record: r, hospital: h, study: s, event: record.Event{Study: s.Name, Hash: hash.String()}}
	rec.sent = rec.counters()
	return rec
}

// RecordedInput describes the data that a study reads at this hospital.
type RecordedInput struct {
	Table   string // hash of the snapshot
	Rows    int    // of the table
	Used    int    // rows that the study uses
	Columns int
	Counts  *record.Counts // nil if the patients were not counted
	Policy  *policy.Policy // nil where no disclosure rules apply
}

// Begin records the input before any data leave the hospital, unless the record has it from before a restart. person is who
// started the study by hand and thereby approved it; it is empty for a proposed study.
func (r *Recorder) Begin(in RecordedInput, person string) error {
	if r == nil {
		return nil
	}

	all, err := record.Outline(r.hospital.Home)
	if err != nil {
		return err
	}
	began := func(e record.Event) bool {
		return e.Kind == record.Began && e.Hash == r.event.Hash && e.Table == in.Table
	}
	if slices.ContainsFunc(all, began) {
		return nil
	}

	// A crash may have come between the lines below.
	approved := func(e record.Event) bool {
		return e.Kind == record.Answered && e.Hash == r.event.Hash && e.Person == person
	}
	if person != "" && !slices.ContainsFunc(all, approved) {
		e := r.event
		e.Kind = record.Answered
		e.Answer = "yes"
		e.Hospital = r.hospital.Name(r.hospital.Self)
		e.Person = person
		e.Reveals = r.study.Reveals
		if err := r.record.Append(e); err != nil {
			return err
		}
	}
	if err := r.lifted(in.Policy); err != nil {
		return err
	}

	e := r.event
	e.Kind = record.Began
	e.Table = in.Table
	e.Rows = in.Rows
	e.RowsUsed = in.Used
	e.Columns = in.Columns
	if in.Counts != nil {
		counts := *in.Counts
		counts.Approved = r.approvedInstead(all, in.Table)
		e.Counts = &counts
	}
	return r.record.Append(e)
}

// approvedInstead returns the size of the table for which this hospital has approved the study, if that is not the one with this hash.
func (r *Recorder) approvedInstead(all []record.Event, table string) *record.Size {
	for _, e := range slices.Backward(all) {
		if e.Kind != record.Answered || e.Hash != r.event.Hash || e.Counts == nil { // only this hospital's approvals have them
			continue
		}
		if e.Table != table {
			return &record.Size{Rows: e.Rows, Patients: e.Counts.Patients}
		}
		break
	}
	return nil
}

// lifted records which disclosure rules were switched off, by whom, and why.
func (r *Recorder) lifted(p *policy.Policy) error {
	if p == nil {
		return nil
	}

	for _, limit := range slices.Sorted(maps.Keys(p.Lift)) {
		e := r.event
		e.Kind = record.Lifted
		e.What = limit
		e.Person = p.Lift[limit].Name
		e.Reason = p.Lift[limit].Reason
		if err := r.record.Append(e); err != nil {
			return err
		}
	}
	return nil
}

// Shared records that this many values of patients left the hospital as secret shares.
func (r *Recorder) Shared(values int) error {
	if r == nil {
		return nil
	}

	e := r.event
	// The records are shared once, before the training, which the record counts as round 0.
	e.Kind = record.Round
	e.Round = new(uint64)
	e.What = "its patients' records, in secret shares"
	e.Values = values
	e.Records = true
	e.Sent = r.newlySent()
	return r.record.Append(e)
}

// whatIsShared describes the steps of questions on shares to the record's readers.
var whatIsShared = map[string]string{
	asked.StepCheck: "how many patients each group has, in shares that are not opened",
	asked.StepSum:   "counts and sums that the questions need",
	asked.StepSolve: "derivatives, in shares of which only the coefficients are opened",
	asked.StepFit:   "patients' values, in shares of which only the last coefficients are opened",
}

// Answering records that a step of questions on shares begins.
func (r *Recorder) Answering(p asked.Progress) error {
	if r == nil {
		return nil
	}

	e := r.event
	number := uint64(p.Number)
	e.Kind = record.Round
	e.Round = &number
	e.What = whatIsShared[p.Step]
	e.Values = p.Values
	e.Sent = r.newlySent()
	e.Records = p.Step == asked.StepFit
	r.include(&e, protocol.AllOf(r.hospital.Parties()).Parties())
	return r.appendStep(e)
}

// whatIsSummed describes the aggregate of each step to the record's readers.
var whatIsSummed = map[string]string{
	"ask":                 "counts and sums that the questions need",
	model.StepStandardise: "row count, means and spreads",
	trainer.StepRank:      "how the test patients' predictions are spread",
	trainer.StepMeasure:   "how good the model is",
	curve.StepVote:        "how many hospitals prefer a model to the best one so far",
	trainer.StepCount:     "number of examples",
	model.StepTrain:       record.TrainingStep,
	model.StepEvaluate:    "how good the model is",
}

// describeSum says what a round has summed. The sums that evaluate a network of a study with questions are named as its training is.
func describeSum(done *rounds.RoundReport, asks bool) string {
	if asks && done.Step == model.StepTrain && done.Trains == 0 {
		return whatIsSummed[model.StepEvaluate]
	}
	return whatIsSummed[done.Step]
}

// countValues returns how many values a vector of that length has. An exact value of a question takes two words, and a noisy one
// takes one.
func countValues(length int, s *study.Study) int {
	if s.Asks() && s.Privacy == nil {
		return length / 2
	}
	return length
}

// openRound is what is known of a round that has not finished.
type openRound struct {
	rounds.RoundReport
	dealt int
}

// Observe records every round that finishes, and every other in which this hospital has dealt an update: one that aborts the study,
// and one that the hospital leaves to catch up. The caller has to call Leave after the last report.
func (r *Recorder) Observe(p rounds.Progress) (err error) {
	if r == nil {
		return nil
	}

	if r.open != nil && p.Ended != nil && p.Ended.Round == r.open.Round && p.Ended.Included != nil {
		r.open.Included = r.partiesNamed(p.Ended.Included)
	}
	if r.open != nil && (p.Round != r.open.Round || p.Ended != nil || p.Complete) {
		err = r.Leave()
	}

	switch {
	case p.Finished != nil:
		r.open = nil
		if slices.Contains(p.Finished.Included, r.hospital.Self) { // also if it has lost the log of its deal
			p.Dealt = len(p.Finished.Sum)
		}
		return errors.Join(err, r.round(p.Finished, p.Dealt))
	case p.Dealt > 0 && p.Ended == nil && !p.Complete:
		known := rounds.RoundReport{Round: p.Round, Step: p.Step, Included: p.Certified.Parties(), Trains: p.TrainingRound}
		r.open = &openRound{known, p.Dealt}
	}
	return err
}

// Leave records the round in which this hospital has dealt, if it has not finished. The others may still reveal its sum.
func (r *Recorder) Leave() error {
	if r == nil || r.open == nil {
		return nil
	}

	left := r.open
	r.open = nil
	return r.round(&left.RoundReport, left.dealt)
}

func (r *Recorder) partiesNamed(names []string) []protocol.Party {
	return slices.DeleteFunc(protocol.AllOf(r.hospital.Parties()).Parties(), func(p protocol.Party) bool {
		return !slices.Contains(names, r.hospital.Name(p))
	})
}

// round records an aggregate: its hospitals, its subject, and the bytes that went to each hospital.
func (r *Recorder) round(done *rounds.RoundReport, dealt int) error {
	e := r.event
	e.Kind = record.Round
	e.Round = &done.Round
	e.Reason = done.Unopened
	r.include(&e, done.Included)
	e.What = describeSum(done, r.study.Asks())
	e.Values = countValues(dealt, r.study)
	e.Sent = r.newlySent()
	return r.appendStep(e)
}

// End records the hash of the study's last state or, if why is not nil, the reason why there is none. The record salts either
// for readers.
func (r *Recorder) End(state []byte, why error) error {
	if r == nil {
		return nil
	}

	e := r.event
	e.Kind = record.Ended
	if why != nil {
		e.Reason = why.Error()
	} else {
		e.Result = fmt.Sprintf("%x", sha256.Sum256(state))
	}
	return r.record.Append(e)
}

// include sorts parties into those whose patients are in an aggregate and those who helped without any.
func (r *Recorder) include(e *record.Event, parties []protocol.Party) {
	for _, name := range r.hospital.Roster.Names(parties) {
		if r.study.Helps(name) {
			e.Helpers = append(e.Helpers, name)
		} else {
			e.Included = append(e.Included, name)
		}
	}
}

func (r *Recorder) counters() map[string]int64 {
	sent := map[string]int64{}
	for _, party := range r.hospital.Others() {
		sent[r.hospital.Name(party)] = r.hospital.SentTo(party)
	}
	return sent
}

// newlySent returns the bytes sent to each hospital since the last call.
func (r *Recorder) newlySent() map[string]int64 {
	now := r.counters()
	fresh := map[string]int64{}
	for name, sent := range now {
		if sent > r.sent[name] {
			fresh[name] = sent - r.sent[name]
		}
	}
	r.sent = now
	return fresh
}
