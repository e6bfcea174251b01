package service

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/panics"
	"consilium/internal/base/socket"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/job"
	"consilium/node/memory"
	"consilium/node/proposal"
	"consilium/node/study"
	"consilium/protocol"
)

// SocketFile, in a home, is the socket on which its running node answers the commands of hospital-node. Only the home's user
// can open it.
const SocketFile = "node.sock"

// Shown is what a person reads before deciding.
type Shown struct {
	Listed
	Head  string `json:"head"` // who asks for what
	Lines []Line `json:"lines"`
	Text  string `json:"text"` // all of it, as the record knows it

	Spec    *study.Study    `json:"-"`
	Used    int             `json:"used"`    // of this hospital's patients
	All     int             `json:"all"`     // of them
	Missing []table.Missing `json:"missing"` // variables that leave patients out
	// UsedPatients counts the patients of the rows that Used counts, where some have several. Otherwise it is 0.
	UsedPatients int `json:"used_patients,omitempty"`

	Reasons []string      `json:"reasons"` // every one why the study cannot run here
	Near    []memory.Near `json:"-"`       // earlier questions that used nearly the same patients

	Earlier []memory.Earlier `json:"-"` // studies of the same patients, the latest first
	Unknown string           `json:"-"` // why some are not known, or empty

	Repeats []string `json:"repeats,omitempty"` // sentences about earlier studies that asked what this one with noise asks
	// Implausible has sentences about values in this hospital's table that may be codes for "not measured".
	Implausible []string `json:"implausible,omitempty"`

	Documents []Document `json:"documents"` // that belong to the study

	Known bool `json:"known,omitempty"` // it had been proposed already
}

// Line is one thing that a person reads: its name, and what there is to know.
type Line struct {
	Title string `json:"title"`
	Text  string `json:"text"` // some have several lines
}

// write makes the text of the head and the lines.
func (s *Shown) write() {
	var b strings.Builder
	b.WriteString(s.Head + "\n")
	for _, line := range s.Lines {
		fmt.Fprintf(&b, "  %-14s %s\n", line.Title, strings.ReplaceAll(line.Text, "\n", "\n"+strings.Repeat(" ", 17)))
	}
	s.Text = b.String() + s.Now + "\n"
}

// Reply is a person's decision about a study.
type Reply struct {
	Approve bool     `json:"approve"`
	Accept  []string `json:"accept,omitempty"` // of a yes: codes of what it accepts beside the study as a whole; see [Consent]
	Person  string   `json:"person"`
	Reason  string   `json:"reason"`
	Note    string   `json:"note,omitempty"` // the person's own file number, for the record of this hospital
	Hash    string   `json:"hash"`           // of the study that was read; empty: the one that was shown last
	Text    string   `json:"text"`           // SHA-256 of what was read of it; empty: what was shown last
}

// Wanted is a study that a person here proposes.
type Wanted struct {
	Person string            `json:"person"`
	Files  map[string][]byte `json:"files"`
	Accept []string          `json:"accept,omitempty"` // codes of what this hospital's yes accepts; see [Consent]

	// Ask wants the answer, and no new study: one with the same files is returned if it waits, runs or has finished. Without a
	// dictionary among the files, the home's is added.
	Ask   bool `json:"ask,omitempty"`
	Again bool `json:"again,omitempty"` // with Ask, or of a study with noise: a new study, even if one has finished
	Draft bool `json:"draft,omitempty"` // the person may not decide: another one here has to approve it first
}

// serveSocket answers commands until ctx ends.
func (s *Service) serveSocket(ctx context.Context) error {
	l, err := socket.Listen(s.hospital.Home, SocketFile)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: s.api(), ReadHeaderTimeout: 5 * time.Second, MaxHeaderBytes: 16 << 10}
	s.tasks.Go(func() { _ = server.Serve(l) })
	s.tasks.Go(func() { <-ctx.Done(); _ = server.Close() })
	return nil
}

// api returns the commands. Their errors are JSON, too.
func (s *Service) api() http.Handler {
	all := http.NewServeMux()
	all.HandleFunc("GET /studies", answer(func(r *http.Request) (any, error) { return s.List(r.Context()) }))
	all.HandleFunc("GET /studies/{name}", answer(func(r *http.Request) (any, error) {
		return s.Show(r.Context(), r.PathValue("name"), r.URL.Query().Get("since"))
	}))
	all.HandleFunc("GET /studies/{name}/now",
		answer(func(r *http.Request) (any, error) { return s.Look(r.Context(), r.PathValue("name")) }))
	all.HandleFunc("GET /studies/{name}/files",
		answer(func(r *http.Request) (any, error) { return s.Files(r.Context(), r.PathValue("name")) }))
	all.HandleFunc("GET /studies/{name}/results", answer(func(r *http.Request) (any, error) {
		return s.Results(r.Context(), r.PathValue("name"), r.URL.Query().Has("exact"))
	}))
	all.HandleFunc("GET /studies/{name}/training", answer(s.serveTraining))
	all.HandleFunc("GET /dictionary", answer(func(r *http.Request) (any, error) { return s.Dictionary(r.Context()) }))
	all.HandleFunc("POST /studies", answer(func(r *http.Request) (any, error) {
		var w Wanted
		if err := json.NewDecoder(http.MaxBytesReader(nil, r.Body, 2*study.MaxFile)).Decode(&w); err != nil {
			return nil, err
		}
		return s.Propose(r.Context(), w)
	}))
	all.HandleFunc("POST /binaries", answer(s.addBlob))
	all.HandleFunc("POST /documents", answer(s.addDocument))
	all.HandleFunc("POST /studies/{name}/answer", answer(func(r *http.Request) (any, error) {
		var reply Reply
		if err := json.NewDecoder(http.MaxBytesReader(nil, r.Body, 16<<10)).Decode(&reply); err != nil {
			return nil, err
		}
		return s.Answer(r.Context(), r.PathValue("name"), reply)
	}))
	if s.options.Routes != nil {
		s.options.Routes(all)
	}
	return all
}

type failure struct {
	Error   string        `json:"error"`
	Unread  *UnreadError  `json:"unread,omitempty"`
	Consent *ConsentError `json:"consent,omitempty"`

	Unknown *NotFoundError `json:"unknown,omitempty"`
	Wrong   *WrongError    `json:"wrong,omitempty"`
}

// typed returns the error as its type, so that a program can tell what went wrong.
func (f *failure) typed() error {
	switch {
	case f.Unread != nil:
		return f.Unread
	case f.Consent != nil:
		return f.Consent
	case f.Unknown != nil:
		return f.Unknown
	case f.Wrong != nil:
		return f.Wrong
	}
	return errors.New(f.Error)
}

// WrongError refuses a study for what its files say.
type WrongError struct {
	Why      string               `json:"why"`
	Question *study.QuestionError `json:"question,omitempty"` // that is wrong
}

func (e *WrongError) Error() string { return e.Why }
func (e *WrongError) Unwrap() error {
	if e.Question == nil {
		return nil
	}
	return e.Question
}

// wrong names no line of a file, for studies that were not written as files.
func wrong(err error) error {
	e := &WrongError{}
	if errors.As(err, &e.Question) {
		err = e.Question
	}
	e.Why = err.Error()
	return e
}

// UnreadError refuses a decision about a study that no person here has read.
type UnreadError struct {
	Study string `json:"study"`
	Other bool   `json:"other"` // another one of that name was read
}

func (e *UnreadError) Error() string {
	if e.Other {
		return fmt.Sprintf("there is a new study called %s. Read it first: `hospital-node study show %[1]s`", e.Study)
	}
	return fmt.Sprintf("read %s first: `hospital-node study show %[1]s`", e.Study)
}

func answer(f func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var result any
		err := panics.Catch(func() (err error) { result, err = f(r); return err })
		w.Header().Set("Content-Type", "application/json")
		if err != nil {
			w.WriteHeader(http.StatusUnprocessableEntity)
			f := failure{Error: err.Error()}
			_ = errors.As(err, &f.Unread)
			_ = errors.As(err, &f.Consent)
			_ = errors.As(err, &f.Unknown)
			_ = errors.As(err, &f.Wrong)
			result = f
		}
		_ = json.NewEncoder(w).Encode(result)
	}
}

// List returns all studies, the latest last. Of those that wait for a decision it says how many patients of this hospital they
// use.
func (s *Service) List(ctx context.Context) (all []Listed, err error) {
	all = []Listed{}
	var open []*proposal.Study
	var earlier []Listed
	err = s.ask(ctx, func() error {
		earlier = s.earlier()
		for _, study := range s.studies() {
			all, open = append(all, s.list(study)), append(open, study)
		}
		return nil
	})
	for i := range all {
		if l := &all[i]; err == nil && !l.State.Closed() {
			l.RowsUsed, l.Rows, l.AllPatients = s.counts.of(ctx, s, open[i])
		}
	}
	return slices.Concat(earlier, all), err
}

// Look returns where a study stands.
func (s *Service) Look(ctx context.Context, name string) (l *Listed, err error) {
	l = &Listed{}
	return l, s.ask(ctx, func() error {
		study, err := s.find(name)
		if err == nil {
			*l = s.list(study)
		} else if e, study := s.findEarlier(name); study != nil {
			*l, err = e.list(s.hospital.Home, study), nil
		}
		return err
	})
}

// Show is Read for a person at the command line, who decides next: the record says what she was shown.
func (s *Service) Show(ctx context.Context, name, since string) (*Shown, error) {
	shown, err := s.Read(ctx, name, since)
	if err != nil {
		return nil, err
	}
	return shown, s.ask(ctx, func() error { return s.show(shown.Name, shown.Hash, shown.TextHash()) })
}

// Read returns what a person has to know before deciding. since names a study to compare with.
func (s *Service) Read(ctx context.Context, name, since string) (*Shown, error) {
	var p *proposal.Study
	var earlier *Shown // of an earlier epoch
	err := s.ask(ctx, func() (err error) {
		if p, err = s.find(name); err != nil {
			if e, study := s.findEarlier(name); study != nil {
				earlier, err = e.showEarlier(s.hospital.Home, study)
			}
		}
		return err
	})
	if err != nil || earlier != nil {
		return earlier, err
	}
	j, why := job.New(ctx, s.place(), p.Spec, "")
	s.counts.note(p, j)
	return s.read(ctx, p, since, j, why)
}

// read does what Read does, for a job that is known.
func (s *Service) read(ctx context.Context, p *proposal.Study, since string, j *job.Job, why error) (*Shown, error) {
	shown := &Shown{}
	if err := s.ask(ctx, func() error { shown.Listed, shown.Repeats = s.list(p), s.describeRepeats(p); return nil }); err != nil {
		return nil, err
	}
	s.describe(p, j, why, shown)
	if !shown.State.Closed() { // as in List
		shown.RowsUsed, shown.Rows = shown.Used, shown.All
	}
	if since != "" {
		before, err := s.named(ctx, since)
		if err != nil {
			return nil, err
		}
		shown.Lines = append(shown.Lines,
			Line{"Changed", "since " + before.Name + ": " + study.Since(before.Proposal.Files, p.Proposal.Files)})
	}
	shown.write()
	return shown, nil
}

// named finds the study that a person means.
func (s *Service) named(ctx context.Context, name string) (p *proposal.Study, err error) {
	err = s.ask(ctx, func() (err error) { p, err = s.find(name); return err })
	return p, err // not in one line: p could be read first
}

// Propose proposes a study to the other hospitals, and approves it here: the person who proposes it has read it.
func (s *Service) Propose(ctx context.Context, w Wanted) (*Shown, error) {
	s.settleInitial(w.Files)
	if err := s.settleStart(ctx, w.Files); err != nil {
		return nil, wrong(err)
	}
	if w.Ask {
		if shown, err := s.askedBefore(ctx, &w); shown != nil || err != nil {
			return shown, err
		}
	}
	p := &proposal.Proposal{Person: w.Person, Files: w.Files}
	spec, err := p.Parse(protocol.Hash{})
	if err != nil {
		return nil, wrong(err)
	}
	if spec.Privacy != nil && !w.Again { // sending the files twice must not spend the budget twice
		if shown, err := s.readAnswered(ctx, w.Files); shown != nil || err != nil {
			return shown, err
		}
	}
	if _, err := spec.Settle(s.hospital.Roster.Thresholds()); err != nil {
		return nil, fmt.Errorf("no hospital of this federation could run %s: %w", spec.Name, err)
	}
	documents, err := p.Documents()
	if err := errors.Join(err, s.hasDocuments(documents), s.hasBlobs(spec), s.knowsRevealed(spec)); err != nil {
		return nil, err
	}
	waits := (*ConsentError)(nil) // then the study waits for a yes that accepts all
	if err := s.accepts(spec, w.Accept); err != nil && !errors.As(err, &waits) {
		return nil, err
	}
	if w.Draft { // who decides reads whether it can run here, and on how many patients
		study, _, err := s.proposeNew(ctx, p, spec, true)
		return s.alone(ctx, study, err)
	}
	j, err := job.New(ctx, s.place(), spec, "")
	if err := errors.Join(s.place().Refuse(spec.Name, err), s.othersAllow(ctx, j)); err != nil {
		return nil, err
	}
	study, known, err := s.proposeNew(ctx, p, spec, false)
	if err != nil {
		return nil, err
	}
	s.counts.note(study, j)
	shown, err := s.read(ctx, study, "", j, nil)
	if err != nil {
		return nil, err
	}
	err = s.ask(ctx, func() error {
		err := s.show(study.Name, shown.Hash, shown.TextHash())
		if err != nil || waits != nil {
			return err
		}
		return s.answer(study, Reply{Approve: true, Accept: w.Accept, Person: w.Person})
	})
	if err == nil && waits == nil {
		shown, err = s.read(ctx, study, "", j, nil)
	}
	if err == nil {
		shown.Known = known
	}
	return shown, err
}

// proposeNew proposes a study, or keeps a draft of it. It returns an open study of this hospital with the same files, for a
// command that was given twice.
func (s *Service) proposeNew(ctx context.Context, p *proposal.Proposal, spec *study.Study, draft bool) (found *proposal.Study,
	known bool, err error) {
	err = s.ask(ctx, func() (err error) {
		if found = s.askedAlready(p.Files); found != nil && !draft {
			known = true
			return nil
		}
		if p.Place, p.Number, err = s.book.FreePlaceBut(s.hospital.Self, s.draftPlaces()); err != nil {
			return err
		}
		if err := s.understood(spec); err != nil {
			return err
		}
		p.Time = time.Now().UTC().Truncate(time.Second)
		if draft {
			found, err = s.draft(p)
		} else {
			found, err = s.propose(p)
		}
		return err
	})
	return found, known, err
}

// askedAlready finds an open study of this hospital with the same files.
func (s *Service) askedAlready(files map[string][]byte) *proposal.Study {
	for _, study := range s.book.Studies() {
		if mine := study.Said(s.hospital.Self); mine != nil && mine.Stage == proposal.No || study.State().Closed() {
			continue
		}
		if study.By == s.hospital.Self && maps.EqualFunc(study.Proposal.Files, files, bytes.Equal) {
			return study
		}
	}
	return nil
}

// Answer approves a study, or rejects it for good. A rejection withdraws this hospital from a study that runs. That of the
// hospital that proposed it stops it everywhere.
func (s *Service) Answer(ctx context.Context, name string, reply Reply) (*Listed, error) {
	var listed Listed
	study, err := s.named(ctx, name)
	if err != nil {
		return nil, err
	}
	decided := false // or over
	if err := s.ask(ctx, func() error {
		decided = study.State().Closed() || study.Said(s.hospital.Self) != nil
		return s.readIt(study, name, reply)
	}); err != nil {
		return nil, err
	}
	if reply.Approve && !decided {
		if err := errors.Join(s.accepts(study.Spec, reply.Accept), s.hasDocuments(study.Documents)); err != nil {
			return nil, err
		}
		if _, err := job.New(ctx, s.place(), study.Spec, ""); err != nil {
			return nil, s.place().Refuse(study.Name, err)
		}
	}
	err = s.ask(ctx, func() (err error) {
		if reply.Text != "" {
			if err := s.show(study.Name, study.ID.String(), reply.Text); err != nil {
				return err
			}
		}
		if d := s.draftOf(study.ID); d != nil {
			if study, err = s.settle(d, reply); err != nil {
				return err
			}
			if listed = s.list(study); !reply.Approve {
				return nil
			}
		}
		if err := s.answer(study, reply); err != nil {
			return err
		}
		listed = s.list(study)
		return nil
	})
	return &listed, err
}

// readIt refuses a decision about another study than the one that was read: a hospital may have proposed one of the same name
// meanwhile. A hash names one study only, which can be rejected unread.
func (s *Service) readIt(study *proposal.Study, name string, reply Reply) error {
	hash := cmp.Or(reply.Hash, s.shown[study.Name].Study)
	switch {
	case hash == study.ID.String():
		return nil
	case reply.Hash != "" || name == study.Name:
		return &UnreadError{study.Name, hash != ""}
	case reply.Approve:
		return &UnreadError{name, false}
	}
	return nil
}

func (s *Service) answer(study *proposal.Study, reply Reply) error {
	mine := study.Said(s.hospital.Self)
	statement := proposal.Statement{
		Study:  study.ID,
		Stage:  proposal.Yes,
		Person: reply.Person,
		Reason: reply.Reason,
	}
	if err := statement.Check(); err != nil { // before anything is written down, or left
		return err
	}
	switch {
	case study.State().Closed():
		return fmt.Errorf("%s is %s", study.Name, study.State())
	case mine != nil && mine.Stage == proposal.No:
		return fmt.Errorf("%s has rejected %s, and that is final. Somebody can propose it again as a new "+
			"study", words.Name(s.hospital.Name(s.hospital.Self)), study.Name)
	case reply.Approve && mine != nil:
		return nil // the button was pressed twice
	case !reply.Approve:
		statement.Stage, statement.Begun = proposal.No, mine != nil && mine.Stage != proposal.Yes
		statement.Reason = cmp.Or(reply.Reason, "no reason given")
		if s.running != nil && s.running.study == study { // nothing leaves the hospital after its rejection
			if err := s.leave(); err != nil {
				return err
			}
		}
	}
	if err := s.declare(statement, reply.Note); err != nil {
		return err
	}
	s.wake()
	return nil
}
