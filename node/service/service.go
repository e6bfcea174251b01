package service

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"consilium/internal/base/panics"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/documents"
	"consilium/node/internal/blob"
	"consilium/node/job"
	"consilium/node/proposal"
	"consilium/node/record"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
)

const (
	decideEvery = time.Second      // when nothing happens
	retryAfter  = 30 * time.Second // when this hospital could not take part, for a reason of its own
)

// Service takes a hospital through its studies. One goroutine, that of Run, decides. All others hand it calls.
type Service struct {
	hospital *node.Hospital
	options  Options
	record   *record.Record
	notices  *noticeFile
	calls    chan func()
	news     chan struct{}
	tasks    node.Tasks
	presence presence
	counts   counts

	trainings trainings
	// writeResults writes the results of a finished study into a folder.
	writeResults func(place job.Place, folder string, s *study.Study, state []byte) error
	// compare begins an exchange with a hospital, in the background.
	compare   func(protocol.Party)
	documents *documents.Store
	computes  map[study.Kind]int // study.Computations; nil in tests: as version 0.1.0, which does not compare them
	recalling sync.Mutex         // held while results of earlier epochs are fetched

	// Only the goroutine of Run touches these.
	book     *proposal.Book
	drafts   []*draft
	running  *running
	complete map[protocol.Hash]time.Time // since when enough hospitals have approved a study
	trouble  map[protocol.Hash]trouble
	shown    map[string]shown // by name: what people here have read last
	proposed map[protocol.Party][]time.Time
	fetching map[protocol.Hash]bool
	pauses   map[protocol.Hash]time.Duration // between attempts to fetch a study's binary files
	heads    map[protocol.Party]int          // of records that others have shown
	kept     map[protocol.Hash]bool          // results that are on the disk
	history  []*epoch                        // with other members, the earliest first
	journal  journal
	ended    bool // a study has, and the others have not confirmed the record since
}

// Options configure a service.
type Options struct {
	// Asked is called once for each study that another hospital has proposed. It must not wait. It may be nil.
	Asked func(study *proposal.Study, by string)
	// Ready is called when other hospitals and people can connect. It may be nil.
	Ready func()
	// Routes adds commands to those of the home's socket. It may be nil.
	Routes func(*http.ServeMux)
	// Together is passed on as [job.Place.Together].
	Together bool
	// Rounds is called with each study before it begins here, and may change it. It may be nil.
	Rounds func(ctx context.Context, study string, cfg *rounds.Config) context.Context

	// Write, if set, writes the results of a finished study in place of [job.Place.Write].
	//
	// Deprecated: leave it nil, and read the results from the study's folder.
	Write func(folder string, s *study.Study, state []byte) error
}

// New makes the service of an open hospital that does not listen yet. Close the hospital after Run has ended.
func New(h *node.Hospital, o Options) (*Service, error) {
	s := &Service{
		hospital: h,
		options:  o,
		calls:    make(chan func(), 64),
		news:     make(chan struct{}, 1),
		computes: study.Computations,
		presence: presence{hellos: make([]hello, h.Parties()+1)},
		complete: map[protocol.Hash]time.Time{},
		trouble:  map[protocol.Hash]trouble{},
		proposed: map[protocol.Party][]time.Time{},
		fetching: map[protocol.Hash]bool{},
		pauses:   map[protocol.Hash]time.Duration{},
		kept:     map[protocol.Hash]bool{},
		heads:    map[protocol.Party]int{},
	}
	s.writeResults = o.resultWriter()
	s.trainings.stopped = map[protocol.Hash]bool{}
	s.documents = documents.Open(h.Home)
	r := h.Roster.Settled()
	s.book = proposal.NewBook(r.Thresholds(), r.Hash(), r.Keys())
	var err error
	if s.shown, err = readShown(h.Home); err != nil {
		return nil, err
	}
	if s.notices, err = openNotices(filepath.Join(h.Home, "notices-"+r.Hash().Short()+".jsonl"), s.book); err != nil {
		return nil, err
	}
	if err = errors.Join(s.openDrafts(), s.openHistory()); err != nil {
		return nil, errors.Join(err, s.notices.Close())
	}
	if s.record, err = record.Open(h.Home); err != nil {
		return nil, errors.Join(err, s.notices.Close(), s.closeHistory())
	}
	return s, nil
}

// Run takes part in the studies of the federation until ctx ends.
func (s *Service) Run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, s.record.Close(), s.notices.Close(), s.closeHistory()) }()
	roster := s.hospital.Roster.Settled().Hash()
	if err := s.record.Append(record.Event{
		Kind:    record.Started,
		Program: node.Version,
		Roster:  roster.String(),
	}); err != nil {
		return err
	}
	if err := s.chargeInterrupted(); err != nil {
		return err
	}
	blob.RemovePartial(s.hospital.Home)

	ctx, cancel := context.WithCancel(ctx)
	defer func() { cancel(); s.tasks.Close(); s.tasks.Wait() }()
	close, err := s.open(ctx)
	if err != nil {
		return err
	}
	defer close()
	if err := s.serveSocket(ctx); err != nil {
		return err
	}
	s.hospital.Watch(ctx, "studies", func(ctx context.Context) error { return s.ask(ctx, func() error { return nil }) })
	if s.options.Ready != nil {
		s.options.Ready()
	}
	return errors.Join(s.loop(ctx), s.leave(), s.record.Append(record.Event{Kind: record.Stopped}))
}

// loop decides what to do, and again after every call, piece of news and second.
func (s *Service) loop(ctx context.Context) error {
	tick := time.NewTicker(decideEvery)
	defer tick.Stop()
	for {
		if err := s.decide(ctx); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case call := <-s.calls:
			call()
		case <-s.news:
		case <-tick.C:
		}
	}
}

// ask has the main loop call f, and waits for it.
func (s *Service) ask(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	select {
	case s.calls <- func() { done <- panics.Catch(f) }:
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// post has the main loop call f, without waiting.
func (s *Service) post(ctx context.Context, f func()) {
	select {
	case s.calls <- f:
	case <-ctx.Done():
	}
}

// decide carries out the next move of the book. This hospital leaves a study before it says so, declares its decisions, and
// then begins the next study.
func (s *Service) decide(ctx context.Context) error {
	if err := s.help(); err != nil {
		return err
	}
	move := s.book.Next(s.hospital.Self, s.view())
	if s.running != nil && (move.Run == nil || move.Run.ID != s.running.study.ID) {
		if err := s.leave(); err != nil {
			return err
		}
	}
	for _, statement := range move.Say {
		if err := s.declare(statement, ""); err != nil {
			return err
		}
	}
	if s.running != nil {
		s.running.others.Store(new(move.Run.TakePart()))
	}
	if move.Run != nil && s.running == nil && time.Since(s.trouble[move.Run.ID].since) > retryAfter {
		s.begin(ctx, move.Run)
	}
	s.logStudies(time.Now())
	s.publishOverview()
	s.fetchResults(ctx)
	s.fetchDocuments(ctx)
	s.fetchBlobs(ctx)
	s.keepStopped(ctx)
	if s.ended {
		s.ended = false
		s.confirmRecord(ctx)
	}
	return nil
}

// view returns which hospitals can be reached, and which studies have waited for long enough.
func (s *Service) view() proposal.Sight {
	return proposal.Sight{
		Here:  s.here(),
		Apart: s.apart,
		Name:  func(p protocol.Party) string { return words.Name(s.hospital.Name(p)) },
		Waited: func(study *proposal.Study) bool {
			since, known := s.complete[study.ID]
			if !known || study.Whole && s.apart(study).Len() > 0 { // an upgrade takes what it takes
				since = time.Now()
				s.complete[study.ID] = since
			}
			return time.Since(since) >= study.Wait
		},
	}
}

// declare makes a statement of this hospital durable, and then sends it. The person's note stays in this hospital's record.
func (s *Service) declare(statement proposal.Statement, note string) error {
	study := s.book.Study(statement.Study)
	if mine := study.Said(s.hospital.Self); mine != nil && mine.Stage == statement.Stage { // after a restart
		return nil
	}
	event := record.Event{
		Kind:     record.Answered,
		Study:    study.Name,
		Hash:     study.ID.String(),
		Hospital: s.hospital.Name(s.hospital.Self),
		Person:   statement.Person,
		Reason:   statement.Reason,
		Follows:  statement.Follows,
		Note:     note,
	}
	switch statement.Stage {
	case proposal.Yes:
		event.Answer, event.Shown, event.Reveals = "yes", s.shown[study.Name].Text, study.Spec.Reveals
	case proposal.No:
		event.Answer = "no"
	case proposal.Ended:
		event.Kind, event.Result, event.Person, s.ended = record.Ended, statement.Result.String(), "", true
		if mine := study.Said(s.hospital.Self); mine != nil {
			statement.Person = mine.Person
		}
	}
	if statement.Stage != proposal.Began { // that is written down with the rows that are used
		if err := s.record.Append(event); err != nil {
			return err
		}
	}
	return s.publish(proposal.Notice{Statement: &statement})
}

// Note writes an event into the record that is about no study.
func (s *Service) Note(e record.Event) {
	if err := s.record.Append(e); err != nil {
		s.hospital.Logger.Error("write the record", "error", err)
	}
}

// publish signs a notice of this hospital, keeps it, and sends it.
func (s *Service) publish(n proposal.Notice) error {
	n.By = s.hospital.Self
	return s.send(s.book.Sign(n, s.hospital.Sign))
}

func (s *Service) send(signed *proposal.Notice) error {
	news, errs := s.book.Add(signed)
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	if err := s.notices.append(news); err != nil {
		return err
	}
	s.notify(0)
	return nil
}

// receive keeps the notices that another hospital has brought, and passes on those that are new. It takes each study with all
// notices about it, so that the next one replaces none that is over.
func (s *Service) receive(from protocol.Party, notices []*proposal.Notice) error {
	var news []*proposal.Notice
	for len(notices) > 0 {
		end := 1
		for end < len(notices) && notices[end].Proposal == nil {
			end++
		}
		about := notices[:end]
		if notices = notices[end:]; !s.admits(from, about[0]) {
			continue
		}
		more, errs := s.book.Add(about...)
		for _, err := range errs {
			s.hospital.Refused(from, err.Error())
		}
		news = append(news, more...)
	}
	news = slices.DeleteFunc(news, func(n *proposal.Notice) bool { return !s.book.Holds(n) }) // replaced since
	if len(news) == 0 {
		return nil
	}
	if err := s.chargeForgotten(s.book, s.hospital.Self, news); err != nil {
		return err
	}
	if err := s.notices.append(news); err != nil {
		return err
	}
	for _, n := range news {
		if err := s.recordNews(n); err != nil {
			return err
		}
	}
	s.notify(from)
	s.wake()
	return nil
}

// propose signs a study of this hospital, and sends it.
func (s *Service) propose(p *proposal.Proposal) (*proposal.Study, error) {
	return s.announce(s.book.Sign(proposal.Notice{By: s.hospital.Self, Proposal: p}, s.hospital.Sign))
}

func (s *Service) announce(signed *proposal.Notice) (*proposal.Study, error) {
	if err := s.send(signed); err != nil {
		return nil, err
	}
	study := s.book.Proposed(signed)
	return study, s.record.Append(record.Event{
		Kind:     record.Asked,
		Study:    study.Name,
		Hash:     study.ID.String(),
		Hospital: s.hospital.Name(s.hospital.Self),
		Person:   study.Proposal.Person,
		Purpose:  study.Purpose,
		Reveals:  study.Spec.Reveals,
	})
}

// wake makes the main loop decide again.
func (s *Service) wake() {
	select {
	case s.news <- struct{}{}:
	default:
	}
}

// mostProposals is how many open studies one hospital may replace within an hour. One that replaces more has a fault or wants
// to disturb, and the rest has to wait.
const mostProposals = 3 * proposal.Places

func (s *Service) admits(from protocol.Party, n *proposal.Notice) bool {
	if n.Proposal == nil || n.By < 1 || int(n.By) > s.hospital.Parties() {
		return true
	}
	if s.book.Proposed(n) != nil || !s.book.Replaces(n) {
		return true
	}
	recent := slices.DeleteFunc(s.proposed[n.By], func(at time.Time) bool { return time.Since(at) > time.Hour })
	if len(recent) >= mostProposals {
		s.proposed[n.By] = recent
		s.hospital.Refused(from, fmt.Sprintf("%s replaces more than %d open studies in an hour", s.hospital.Name(n.By), mostProposals))
		return false
	}
	s.proposed[n.By] = append(recent, time.Now())
	return true
}

// recordNews writes proposals and decisions of other hospitals into the record.
func (s *Service) recordNews(n *proposal.Notice) error {
	event := record.Event{Kind: record.Asked, Hospital: s.hospital.Name(n.By)}
	if p := n.Proposal; p != nil {
		study := s.book.Proposed(n)
		if study == nil { // replaced at once
			return nil
		}
		event.Study, event.Hash, event.Person, event.Purpose, event.Reveals = study.Name, study.ID.String(), p.Person, study.Purpose,
			study.Spec.Reveals
		if s.options.Asked != nil {
			s.options.Asked(study, event.Hospital)
		}
		return s.record.Append(event)
	}
	said, study := n.Statement, s.book.Study(n.Statement.Study)
	event.Kind, event.Study, event.Hash, event.Answer = record.Answered, study.Name, study.ID.String(), "yes"
	if said.Stage == proposal.Yes || n.First() && said.Approved() { // the last hospital to approve begins at once, and declares only that
		approved := event
		if said.Stage != proposal.No {
			approved.Person = said.Person
		}
		if said.Stage == proposal.Yes {
			approved.Reason = said.Reason
		}
		if err := s.record.Append(approved); err != nil {
			return err
		}
	}
	if said.Stage != proposal.No {
		return nil
	}
	event.Answer, event.Person, event.Reason, event.Follows = "no", said.Person, said.Reason, said.Follows
	return s.record.Append(event)
}
