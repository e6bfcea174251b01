package service

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/internal/base/panics"
	"consilium/model/curve"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/results/stopped"
	"consilium/node/results/training"
	"consilium/node/streams"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// settleTimeout is how long commands wait for the hospitals of a stopped training to compare their models.
const settleTimeout = 5 * time.Second

// stoppedTrainings brings each stopped training of any epoch to the model that the other hospitals have. Its methods run in the main loop,
// unless they say otherwise.
type stoppedTrainings struct {
	hospital *node.Hospital
	folders  *resultFolders
	facts    *facts
	owner    studyOwner
	fetching map[protocol.Hash]bool // the studies for which owner has a download in progress
	open     map[protocol.Hash]*stoppedTraining
}

// studyOwner is the goroutine that owns the studies: the main loop of a [Service].
type studyOwner interface {
	call(context.Context, func() error) error
	inspect(context.Context, func() error) error
	wake()
	epochs() []*epoch
	entryOf(*proposal.Study) *catalogue.Entry
	list(*catalogue.Entry) Listed
	lifeOf(*proposal.Study) *studyLife
	download(ctx context.Context, p *proposal.Study, attempt func() (complete bool))
}

// stoppedTraining connects package stopped to the book of a study's epoch.
type stoppedTraining struct {
	*stopped.Training
	epoch   *epoch
	study   *proposal.Study
	opened  time.Time
	current map[protocol.Party]protocol.Party // the present numbers of the epoch's members
	logged  bool                              // the latest Sync has failed
}

// sync lets every stopped training compare its model with those of the other hospitals, once its results have been written.
func (x *stoppedTrainings) sync(ctx context.Context) {
	for _, e := range x.owner.epochs() {
		for _, p := range e.book.Studies() {
			if !isStoppedTraining(p, e.self) || x.owner.lifeOf(p).IsDeleted() {
				delete(x.open, p.ID)
				continue
			}
			if cleaned, err := x.owner.lifeOf(p).Cleaned(); !cleaned || err != nil {
				continue
			}

			if x.open[p.ID] == nil {
				x.open[p.ID] = x.newTraining(e, p)
			}
			t := x.open[p.ID]
			if view := x.viewOf(t); !x.fetching[p.ID] && t.IsDue(view) {
				x.owner.download(ctx, p, func() bool { return x.syncOnce(ctx, t, view) })
			}
		}
	}
}

// syncOnce runs outside the main loop, and reports whether it has succeeded. It logs only the first of a series of failures.
func (x *stoppedTrainings) syncOnce(ctx context.Context, t *stoppedTraining, view stopped.View) bool {
	err := panics.Catch(func() error { return t.Sync(ctx, view) })
	if err != nil && !t.logged && ctx.Err() == nil {
		x.hospital.Logger.Warn("compare the model of a stopped training with the others'", "study", t.study.Name, "error", err)
	}
	t.logged = err != nil
	return err == nil
}

func (x *stoppedTrainings) newTraining(e *epoch, p *proposal.Study) *stoppedTraining {
	t := &stoppedTraining{epoch: e, study: p, opened: time.Now(), current: map[protocol.Party]protocol.Party{}}
	for _, party := range x.hospital.Others() {
		if then := e.partyOf(x.hospital, party); then != 0 {
			t.current[then] = party
		}
	}

	caller := func(id libp2p.ID, limit time.Duration) stopped.Caller {
		return func(ctx context.Context, to protocol.Party, request []byte, consume func(io.Reader) error) error {
			return streams.Fetch(ctx, x.hospital, t.current[to], id, limit, slices.Concat(p.ID[:], request), consume)
		}
	}
	folder, about := partialResultsOf(x.hospital.Home, p)

	t.Training = stopped.Open(stopped.Config{
		Source:     sourceOf(x.hospital, p, e.roster),
		ID:         p.ID,
		Why:        cmp.Or(about.Why, x.why(e, p)),
		HasResults: folder != "",
		Sign:       x.hospital.Sign,
		Exchange:   caller(stopped.ClaimProtocol, exchangeTimeout),
		Fetch:      caller(stopped.StateProtocol, resultTimeout),
		Keep: func(ctx context.Context, from protocol.Party, trained int) error {
			return x.keepReplaced(ctx, p, e.roster.Name(from), trained)
		},
		Write: func(at training.Snapshot, models bool) error {
			if models {
				return x.folders.savePartial(p, e.roster, at)
			}
			return x.rewriteReports(t, at)
		},
	})
	return t
}

// keepReplaced keeps the results that another hospital's model of a round is about to replace, and records that. It runs outside the main
// loop.
func (x *stoppedTrainings) keepReplaced(ctx context.Context, p *proposal.Study, from string, round int) error {
	folder, replaced, err := x.folders.keepReplaced(p)
	if err != nil {
		return err
	}

	what := fmt.Sprintf("round %d", round)
	if folder != "" {
		what += fmt.Sprintf(", in place of round %d, which is kept in the folder %s", replaced, folder)
	}
	event := record.Event{Kind: record.Adopted, Study: p.Name, Hash: p.ID.String(), Hospital: from, What: what}
	if err := x.owner.call(ctx, func() error { return x.facts.add(event) }); err != nil {
		return err
	}

	x.hospital.Logger.Info("fetched a later model of a stopped training", "study", p.Name, "from", from, "model", what)
	return nil
}

// why returns the reason for the stop, as the results give it.
func (x *stoppedTrainings) why(e *epoch, p *proposal.Study) string {
	if e.roster != x.hospital.Roster {
		return "Stopped before the members changed."
	}
	return x.owner.list(x.owner.entryOf(p)).Now
}

// lacking is lackingResult for a stopped training.
func (x *stoppedTrainings) lacking(e *epoch, p *proposal.Study) []string {
	_, about := partialResultsOf(x.hospital.Home, p)
	if about.Round == 0 || x.owner.lifeOf(p).IsDeleted() {
		return nil
	}

	t := x.find(e, p)
	return e.roster.Names(t.Lacking(x.viewOf(t), about.Round).Parties())
}

// find returns a stopped training for reading, even if sync has not opened it, as during its clean-up or on a full disk.
func (x *stoppedTrainings) find(e *epoch, p *proposal.Study) *stoppedTraining {
	if t := x.open[p.ID]; t != nil {
		return t
	}
	return x.newTraining(e, p)
}

// withoutLateEnds returns a peer's notices without those that announce the end of a training whose model is final here.
//
// Every hospital that took part has then signed that it was stopped, so none can have finished. Where f is 0, one such notice would be
// enough to replace the model by a result of its author's choice.
func (x *stoppedTrainings) withoutLateEnds(from protocol.Party, notices []*proposal.Notice) []*proposal.Notice {
	return slices.DeleteFunc(slices.Clone(notices), func(n *proposal.Notice) bool {
		if n.Statement == nil || n.Statement.Stage != proposal.Ended {
			return false
		}

		p := x.findFinal(n.Statement.Study)
		if p != nil {
			x.hospital.Refused(from, fmt.Sprintf("it announces a result of %s, although all hospitals had confirmed that this training "+
				"was stopped", p.Name))
		}
		return p != nil
	})
}

// findFinal returns the study with an ID if it is a stopped training whose model is final, and otherwise nil.
func (x *stoppedTrainings) findFinal(id protocol.Hash) *proposal.Study {
	for _, e := range x.owner.epochs() {
		p := e.book.Study(id)
		if p == nil || !isStoppedTraining(p, e.self) {
			continue
		}
		if t := x.find(e, p); t.IsFinal(x.viewOf(t)) {
			return p
		}
	}
	return nil
}

// rewriteReports replaces the reports in the results of a stopped training, if it has any, and leaves the models as they are.
func (x *stoppedTrainings) rewriteReports(t *stoppedTraining, at training.Snapshot) error {
	folder, about := partialResultsOf(x.hospital.Home, t.study)
	if folder == "" {
		return nil
	}

	reports, err := t.Source.Reports(at)
	if err != nil {
		return err
	}
	return x.folders.write(t.study, &about, func(folder string) error { return curve.Write(folder, t.study.Spec.Called(), reports) })
}

// viewOf reads the present standing of a stopped training's hospitals. It runs in the main loop.
func (x *stoppedTrainings) viewOf(t *stoppedTraining) (v stopped.View) {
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
		if now := t.current[party]; now != 0 && x.hospital.IsConnected(now) {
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
func (x *stoppedTrainings) isSettling(p *proposal.Study) bool {
	t := x.open[p.ID]
	return t != nil && p.State() == proposal.Over && time.Since(t.opened) < settleTimeout && !t.IsSettled(x.viewOf(t))
}

// reconnect tells the stopped trainings of a new connection to a member.
func (x *stoppedTrainings) reconnect(party protocol.Party) {
	for _, t := range x.open {
		if then := t.epoch.partyOf(x.hospital, party); then != 0 {
			t.Reconnected(then)
		}
	}
}

// tookPart reports whether a member has begun a study of any epoch, even if it has withdrawn since.
func (x *stoppedTrainings) tookPart(id protocol.Hash, party protocol.Party) bool {
	return slices.ContainsFunc(x.owner.epochs(), func(e *epoch) bool {
		then := e.partyOf(x.hospital, party)
		return e.book.Study(id) != nil && then != 0 && hasBegun(e.book.Study(id), then)
	})
}

// handler turns a method of stopped.Training into a handler. The response is empty unless the study is a stopped training here.
func (x *stoppedTrainings) handler(serve func(*stopped.Training, io.ReadWriter, protocol.Party, stopped.View) error) handler {
	return func(ctx context.Context, stream network.Stream, from streams.Caller) error {
		var t *stoppedTraining
		var view stopped.View
		if err := x.owner.inspect(ctx, func() error {
			if t = x.open[from.Study]; t != nil {
				view = x.viewOf(t)
			}
			return nil
		}); err != nil {
			return err
		}

		if t != nil {
			defer x.owner.wake()
			if err := serve(t.Training, stream, t.epoch.partyOf(x.hospital, from.Party), view); err != nil {
				return err
			}
		}

		// Closing a stream before the end of its request could make the sender's write fail.
		_, err := io.Copy(io.Discard, io.LimitReader(stream, maxHello))
		return err
	}
}
