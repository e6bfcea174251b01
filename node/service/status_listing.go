package service

import (
	"cmp"
	"errors"
	"net/http"
	"time"

	"consilium/internal/base/words"
	"consilium/node/driver/attendance"
	"consilium/node/health"
	"consilium/node/health/condition"
	"consilium/node/record"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// Listed is the summary of a study, as `study list` prints it.
type Listed struct {
	Name        string             `json:"name"`
	Title       string             `json:"title"` // or empty
	Hash        string             `json:"hash"`
	State       proposal.State     `json:"state"`
	AskedBy     string             `json:"asked_by"`
	Asked       string             `json:"asked"` // the date of the proposal
	Purpose     string             `json:"purpose"`
	Answers     map[string]*string `json:"answers"` // "yes", "no" or null, by hospital
	Mine        string             `json:"mine"`    // this hospital's answer, or empty
	RowsUsed    int                `json:"rows_used"`
	Rows        int                `json:"rows"`
	AllPatients int                `json:"all_patients,omitempty"` // of those rows, where some have several; else 0
	Now         string             `json:"now"`                    // the state, in one sentence
	Round       uint64             `json:"round"`                  // the protocol's round, while the study runs here
	Rounds      uint64             `json:"rounds"`                 // the maximum number of rounds, if known
	Included    []string           `json:"included"`               // the hospitals in the last aggregate
	Curve       *Curve             `json:"curve,omitempty"`        // while a network trains here
	Results     string             `json:"results"`                // folder in the home, empty before there are any
	Ended       *Ended             `json:"ended,omitempty"`        // why this hospital will have no results

	Consents  []Consent  `json:"consents"`    // what an approval must accept explicitly
	Decisions []Decision `json:"decisions"`   // of all hospitals, in the order of the roster
	Person    string     `json:"person"`      // who proposed it
	Proposed  time.Time  `json:"proposed_at"` // by the proposer's clock
	Whole     bool       `json:"whole"`       // every aggregate needs all hospitals
	Needs     int        `json:"needs"`       // how many hospitals have to approve

	EndsWithoutUs bool `json:"-"` // this hospital's no would end it for all

	Started time.Time `json:"started,omitzero"` // when it started or resumed here; zero unless it runs

	Paused        *health.Pause `json:"paused,omitempty"`         // set while too few hospitals are online; State stays "running"
	TrainingRound int           `json:"training_round,omitempty"` // as people count the rounds of a training, from 1

	Waited  *health.Waits    `json:"waited,omitempty"`   // how long the rounds have waited here for each hospital; it stays after the end
	LeftOut []health.LeftOut `json:"left_out,omitempty"` // connected hospitals that are in none of the latest sums

	Trains       bool `json:"trains,omitempty"`        // it has a learning curve: see [Service.Training]
	StoppedAfter int  `json:"stopped_after,omitempty"` // the last round of a stopped training, whose model is in Results
	Saving       bool `json:"saving,omitempty"`        // the results of a study that has ended are being downloaded or written

	Troubled  bool `json:"troubled,omitempty"`  // this hospital cannot take part yet, and Now says why
	Held      bool `json:"held,omitempty"`      // it waits for another approval here, with a consent that the first did not need
	Unwritten bool `json:"unwritten,omitempty"` // it has finished, but its results could not be written here; Now says why
	Deleted   bool `json:"deleted,omitempty"`   // a person has deleted its files and results here

	Health   *health.Report   `json:"health,omitempty"`   // while it runs, or should start, with this hospital's approval
	Activity *health.Activity `json:"activity,omitempty"` // while it is open: Now for programs

	Summary      string               `json:"summary,omitempty"`       // what it trains or asks, and the main figures of a finished training
	PlainSummary string               `json:"plain_summary,omitempty"` // likewise, with a training's outcome in place of its call
	Namesakes    []catalogue.Namesake `json:"namesakes,omitempty"`     // other studies that the name in the request could mean
}

// Decision is a hospital's latest statement about a study.
type Decision struct {
	Hospital  string         `json:"hospital"`
	Stage     proposal.Stage `json:"stage"` // empty: it has not decided
	Person    string         `json:"person"`
	Reason    string         `json:"reason"`
	Begun     bool           `json:"begun"`           // for a rejection: it withdrew after the start
	Follows   bool           `json:"follows"`         // for a rejection: the node made it, not a person
	After     bool           `json:"after,omitempty"` // for a rejection that follows: a person there had approved
	Connected bool           `json:"connected"`
	Act       record.Act     `json:"act,omitempty"` // what Stage means; empty while it has not decided
}

// Undecided returns the hospitals whose decisions are missing.
func (l Listed) Undecided() (names []string) {
	for _, d := range l.Decisions {
		if d.Stage == "" {
			names = append(names, d.Hospital)
		}
	}
	return names
}

// HasApproved reports whether a person at the hospital has approved the study, even if the hospital has left it since.
func (d Decision) HasApproved() bool {
	return d.Stage != "" && (d.Stage != proposal.No || d.Begun || d.After)
}

// Called returns the study's title, or else its name.
func (l Listed) Called() string { return cmp.Or(l.Title, l.Name) }

// AwaitsDecision reports whether a person here has yet to approve or reject the study. That holds even if it cannot be approved at
// present, since the other hospitals wait for a rejection too.
func (l Listed) AwaitsDecision() bool { return (l.Mine == "" || l.Held) && !l.State.Closed() }

// IsHeldUp reports whether the study is paused or stalled.
func (l Listed) IsHeldUp() bool { return l.Paused != nil || l.Health.IsStalled() }

// Advances reports whether the study runs, and its round waits for no hospital that is offline.
func (l Listed) Advances() bool {
	return l.State == proposal.Running && !l.IsHeldUp() && len(l.Health.Absent()) == 0
}

// HasFinishedHere reports whether the study has finished, and this hospital has its results or will get them.
func (l Listed) HasFinishedHere() bool { return l.State == proposal.Finished && l.Ended == nil }

// Predicate completes a sentence that begins with a study that is asked or running.
func (l Listed) Predicate() string {
	const maxNamed = 3
	switch undecided := l.Undecided(); {
	case l.State == proposal.Asked && len(undecided) > maxNamed:
		return "waits for the decisions of " + words.Count(len(undecided), "hospital")
	case l.State == proposal.Asked:
		return "waits for the decision of " + words.And(words.Names(undecided))
	case l.IsHeldUp():
		return "is paused"
	case len(l.Health.Absent()) > 0:
		return l.Health.Predicate()
	}
	return "is running"
}

// Arriving reports whether a study that this hospital approved has ended, and its results, or the reason why it was aborted, have yet to
// be fetched.
func (l Listed) Arriving() bool {
	aborted := l.Ended != nil && proposal.CauseOf(l.Ended.Reason) == proposal.ByAbortedSum
	return (l.State == proposal.Finished || aborted) && l.Mine == "yes" && l.Results == "" && !l.Unwritten && !l.Deleted
}

// list returns the current listing of a study of any epoch. It runs in the main loop.
func (s *Service) list(e *catalogue.Entry) Listed {
	study := e.Study
	l := Listed{
		Name:     study.Name,
		Title:    study.Spec.Title,
		Hash:     e.Hash,
		State:    e.State,
		AskedBy:  e.Roster.Name(study.By),
		Asked:    study.Proposal.Time.Format("2006-01-02"),
		Purpose:  study.Purpose,
		Answers:  map[string]*string{},
		Consents: consentsAmong(e.Roster, e.Self, study.Spec),
		Person:   study.Proposal.Person,
		Proposed: study.Proposal.Time,
		Whole:    study.Whole,
		Needs:    study.Needs,

		EndsWithoutUs: study.EndsWithout(e.Self),
	}

	s.listDecisions(e, &l)

	// No notice announces a result that was fetched after its epoch had closed.
	if mine := study.Said(e.Self); (e.Earlier || mine != nil && mine.Stage == proposal.Ended) && !e.Folder().Partial {
		l.Results = e.Folder().Path
	}

	var c condition.Condition
	if !l.State.Closed() {
		c = s.conditionOf(study)
	}
	failure := s.failureOf(study, l, c)

	s.listProgress(e, c, failure, &l)
	s.listTraining(e, &l)
	l.Ended = s.endOf(e, l)
	listDeleted(s.hospital.Home, study, &l)
	if _, isSaving := s.saving.Load(study.ID); isSaving && l.Arriving() {
		l.Saving = true
	}
	s.listSummary(e, &l)
	if d := s.draftOf(study.ID); d != nil {
		d.list(&l)
	}

	l.Now = s.describeNow(e, l, c, failure)
	return l
}

// serveStates is a List that is cheap enough to poll: it reads no table, and gives only the name, hash, state and date of a closed study.
func (s *Service) serveStates(r *http.Request) (any, error) {
	var all []Listed
	if err := s.inspect(r.Context(), func() error {
		for _, e := range s.catalogue().Entries {
			l := Listed{Name: e.Name, Hash: e.Hash, State: e.State, Proposed: e.Proposed}
			if !e.State.Closed() {
				l = s.list(e)
			}
			all = append(all, l)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	return all, nil
}

// listDecisions adds what the members of the study's own roster have decided.
func (s *Service) listDecisions(e *catalogue.Entry, l *Listed) {
	study := e.Study
	here := s.peers.reachable()
	for i, member := range e.Roster.Members {
		party := protocol.Party(i + 1)
		l.Answers[member.Name] = answerOf(study.Said(party))

		now, isMember := party, true
		if e.Earlier {
			now, isMember = s.hospital.Roster.Find(member.PublicKey())
		}
		d := Decision{Hospital: member.Name, Connected: isMember && here.Has(now)}
		if said := study.Said(party); said != nil {
			d.Stage = said.Stage
			d.Person = said.Person
			d.Reason = said.Reason
			d.Begun = said.Begun
			d.Follows = said.Follows
			d.After = said.After
			d.Act = s.actOf(e, party)
		}
		l.Decisions = append(l.Decisions, d)
	}

	if s.signer.owesNo(study) || e.Earlier && s.signer.hasMissedNo(e) {
		l.Answers[e.Roster.Name(e.Self)] = new("no")
	}
	if mine := l.Answers[e.Roster.Name(e.Self)]; mine != nil {
		l.Mine = *mine
	}
}

// listProgress adds what only a running node knows.
func (s *Service) listProgress(e *catalogue.Entry, c condition.Condition, failure localFailure, l *Listed) {
	study := e.Study
	if r := s.running; r != nil && r.study.ID == study.ID && r.life.Progress() != nil {
		at := r.life.Progress()
		l.Round = at.Round
		l.Rounds = at.Last
		l.Started = r.life.Started()
		l.Curve = r.accuracy.snapshot()
		if set := r.life.Included(); set != nil {
			l.Included = s.hospital.Roster.Names(set.Parties())
		}
	}

	l.Paused = c.Paused
	l.Health = c.Health
	l.TrainingRound = c.TrainingRound
	l.LeftOut = c.LeftOut
	if l.Waited = c.Waited; l.Waited == nil && l.Mine != "" {
		l.Waited = attendance.ReadWaits(s.hospital.Home, study.Spec)
	}

	l.Troubled = failure.Err != nil
	l.Held = awaitsApproval(failure.Err)
	l.Unwritten = failure.Unwritten
	l.Activity = s.activityOf(study, *l, c)
}

// answerOf returns "yes" or "no" for a hospital's statement. It returns nil if there is none, or if the node declined by itself
// before the start.
func answerOf(said *proposal.Statement) *string {
	answer := "yes"
	switch {
	case said == nil || said.Follows && !said.Begun:
		return nil
	case said.Stage == proposal.No:
		answer = "no"
	}
	return &answer
}

// failureOf returns the local failure that keeps this hospital from a study that it approved, or from its results, if there is one.
func (s *Service) failureOf(study *proposal.Study, l Listed, c condition.Condition) localFailure {
	life := s.lifeOf(study)
	if l.State == proposal.Over || l.Mine == "no" || l.Results != "" || life.IsDeleted() {
		return localFailure{}
	}

	if hold := s.holdOf(study); hold != nil {
		return localFailure{Err: hold}
	}

	failure := life.Failure()
	if failure.Err == nil && c.Health != nil && c.Health.Failure != "" { // something keeps it from starting: see conditionOf
		failure.Err = errors.New(c.Health.Failure)
	}
	return failure
}

// activityOf returns Listed.Activity, or nil for a closed study.
func (s *Service) activityOf(study *proposal.Study, l Listed, c condition.Condition) *health.Activity {
	if l.State.Closed() {
		return nil
	}

	_, hasRound := s.describeRound(study, c)
	takesPart := l.State == proposal.Running && l.Mine == "yes" && !l.Troubled
	if !hasRound || !takesPart || c.Paused != nil || s.continuesWithoutUs(study) {
		return &health.Activity{Code: health.Otherwise}
	}
	return &health.Activity{Code: health.InRound, Waiting: s.hospital.Roster.Names(c.Waiting)}
}
