package service

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/internal/base/curve"
	"consilium/internal/base/panics"
	"consilium/node/internal/feature"
	"consilium/node/internal/stopped"
	"consilium/node/internal/streams"
	"consilium/node/internal/training"
	"consilium/node/proposal"
	"consilium/protocol"
)

// settleTimeout is how long commands wait for the hospitals of a stopped training to compare their models.
const settleTimeout = 5 * time.Second

// stoppedTraining connects package stopped to the book of a study's epoch.
type stoppedTraining struct {
	*stopped.Training
	epoch   *epoch
	study   *proposal.Study
	opened  time.Time
	current map[protocol.Party]protocol.Party // the present numbers of the epoch's members
	logged  bool                              // the latest Sync has failed
}

// syncStopped lets every stopped training compare its model with those of the other hospitals, once its results have been written.
func (s *Service) syncStopped(ctx context.Context) {
	for _, e := range s.epochs() {
		for _, p := range e.book.Studies() {
			if !isStoppedTraining(p, e.self) || s.lifeOf(p).IsDeleted() {
				delete(s.stopped, p.ID)
				continue
			}
			if cleaned, err := s.lifeOf(p).Cleaned(); !cleaned || err != nil {
				continue
			}

			if s.stopped[p.ID] == nil {
				s.stopped[p.ID] = s.openStopped(e, p)
			}
			t := s.stopped[p.ID]
			if view := s.viewOf(t); !s.fetching[p.ID] && t.IsDue(view) {
				s.download(ctx, p, func() bool { return s.syncOnce(ctx, t, view) })
			}
		}
	}
}

// syncOnce runs outside the main loop, and reports whether it has succeeded. It logs only the first of a series of failures.
func (s *Service) syncOnce(ctx context.Context, t *stoppedTraining, view stopped.View) bool {
	err := panics.Catch(func() error { return t.Sync(ctx, view) })
	if err != nil && !t.logged && ctx.Err() == nil {
		s.hospital.Logger.Warn("compare the model of a stopped training with the others'", "study", t.study.Name, "error", err)
	}
	t.logged = err != nil
	return err == nil
}

func (s *Service) openStopped(e *epoch, p *proposal.Study) *stoppedTraining {
	t := &stoppedTraining{epoch: e, study: p, opened: time.Now(), current: map[protocol.Party]protocol.Party{}}
	for _, party := range s.hospital.Others() {
		if then := e.partyOf(s, party); then != 0 {
			t.current[then] = party
		}
	}

	caller := func(id libp2p.ID, limit time.Duration) stopped.Caller {
		return func(ctx context.Context, to protocol.Party, request []byte, consume func(io.Reader) error) error {
			return streams.Fetch(ctx, s.hospital, t.current[to], id, limit, slices.Concat(p.ID[:], request), consume)
		}
	}
	_, about := partialResultsOf(s.hospital.Home, p)

	t.Training = stopped.Open(stopped.Config{
		Source:   s.source(p, e.roster),
		ID:       p.ID,
		Why:      about.Why,
		Sign:     s.hospital.Sign,
		Exchange: caller(stopped.ClaimProtocol, exchangeTimeout),
		Fetch:    caller(stopped.StateProtocol, resultTimeout),
		Write: func(at training.Snapshot, models bool) error {
			if models {
				return s.savePartial(p, e.roster, at)
			}
			return s.rewriteReports(t, at)
		},
	})
	return t
}

// lackingModel is lackingResult for a stopped training.
func (s *Service) lackingModel(e *epoch, p *proposal.Study) []string {
	_, about := partialResultsOf(s.hospital.Home, p)
	if about.Round == 0 || s.lifeOf(p).IsDeleted() {
		return nil
	}

	t := s.stopped[p.ID]
	if t == nil { // the clean-up has not ended, or the node has started on a full disk
		t = s.openStopped(e, p)
	}
	return e.roster.Names(t.Lacking(s.viewOf(t), about.Round).Parties())
}

// rewriteReports replaces the reports in the results of a stopped training, if it has any, and leaves the models as they are.
func (s *Service) rewriteReports(t *stoppedTraining, at training.Snapshot) error {
	folder, about := partialResultsOf(s.hospital.Home, t.study)
	if folder == "" {
		return nil
	}

	reports, err := t.Source.Reports(at)
	if err != nil {
		return err
	}
	return s.writeFolder(t.study, &about, func(folder string) error { return curve.Write(folder, t.study.Spec.Called(), reports) })
}

// viewOf reads the present standing of a stopped training's hospitals. It runs in the main loop.
func (s *Service) viewOf(t *stoppedTraining) (v stopped.View) {
	for _, party := range protocol.AllOf(len(t.epoch.roster.Members)).Parties() {
		if !hasBegun(t.study, party) {
			continue
		}

		if t.study.MayRead(party) {
			v.Readers.Add(party)
		}
		if party != t.epoch.self {
			v.Others.Add(party)
		}
		if now := t.current[party]; now != 0 && s.hospital.IsConnected(now) && feature.StoppedClaims.In(s.hospital.LastVersionOf(now)) {
			v.Reachable.Add(party)
		}
	}
	return v
}

func hasBegun(p *proposal.Study, party protocol.Party) bool {
	said := p.Said(party)
	return said != nil && (said.Begun || said.Stage == proposal.Began || said.Stage == proposal.Ended)
}

// isSettling reports whether the results of a training that has just been stopped for everybody are about to change.
func (s *Service) isSettling(p *proposal.Study) bool {
	t := s.stopped[p.ID]
	return t != nil && p.State() == proposal.Over && time.Since(t.opened) < settleTimeout && !t.IsSettled(s.viewOf(t))
}

// reconnectStopped tells the stopped trainings of a new connection to a member.
func (s *Service) reconnectStopped(party protocol.Party) {
	for _, t := range s.stopped {
		if then := t.epoch.partyOf(s, party); then != 0 {
			t.Reconnected(then)
		}
	}
}

// tookPart reports whether a member has begun a study of any epoch, even if it has withdrawn since.
func (s *Service) tookPart(id protocol.Hash, party protocol.Party) bool {
	return slices.ContainsFunc(s.epochs(), func(e *epoch) bool {
		then := e.partyOf(s, party)
		return e.book.Study(id) != nil && then != 0 && hasBegun(e.book.Study(id), then)
	})
}

// serveStopped turns a method of stopped.Training into a handler. The response is empty unless the study is a stopped training here.
func (s *Service) serveStopped(serve func(*stopped.Training, io.ReadWriter, protocol.Party, stopped.View) error) handler {
	return func(ctx context.Context, stream network.Stream, from streams.Caller) error {
		var t *stoppedTraining
		var view stopped.View
		if err := s.inspect(ctx, func() error {
			if t = s.stopped[from.Study]; t != nil {
				view = s.viewOf(t)
			}
			return nil
		}); err != nil {
			return err
		}

		if t != nil {
			defer s.wake()
			if err := serve(t.Training, stream, t.epoch.partyOf(s, from.Party), view); err != nil {
				return err
			}
		}

		// Closing a stream before the end of its request could make the sender's write fail.
		_, err := io.Copy(io.Discard, io.LimitReader(stream, maxHello))
		return err
	}
}
