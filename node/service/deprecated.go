package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"consilium/node"
	"consilium/node/identity"
	"consilium/node/job"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/record/recorder"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/protocol"
	"consilium/protocol/scheme"
	"consilium/protocol/spdz/questions"
)

// resultWriter honours the deprecated Options.Write.
func (o Options) resultWriter() func(job.Place, string, *study.Study, []byte) error {
	if o.Write == nil {
		return job.Place.Write
	}
	return func(_ job.Place, folder string, s *study.Study, state []byte) error { return o.Write(folder, s, state) }
}

// StoredStudy finds a proposed study in a home, by its name or the beginning of its hash, and returns it with the roster under which
// it was proposed. Of several it returns the latest. It only reads, and the node need not run.
//
// Deprecated: use [Client.Files].
func StoredStudy(home, name string) (*study.Study, *roster.Roster, error) {
	c, err := catalogue.Read(home)
	if err != nil {
		return nil, nil, err
	}

	for _, e := range c.Entries { // so that no open study is preferred to the latest
		e.State = proposal.Over
	}
	m, err := c.Find(name, catalogue.Current)
	if err != nil {
		return nil, nil, &NotFoundError{err.Error()}
	}
	return m.Study.Spec, m.Roster, nil
}

// Added describes a table that a hospital has taken in.
//
// Deprecated: use [tables.Added].
type Added = tables.Added

// Cut says when a snapshot was taken.
//
// Deprecated: use [tables.Cut].
type Cut = tables.Cut

// Table is a snapshot of a hospital's table.
//
// Deprecated: use [tables.Table].
type Table = tables.Table

// MisfitError says that a table does not fit a study's dictionary.
//
// Deprecated: use [job.MisfitError].
type MisfitError = job.MisfitError

// AddTable takes in a hospital's table.
//
// Deprecated: use [tables.Add].
func AddTable(ctx context.Context, home, file string) (Added, error) {
	return tables.Add(ctx, home, file)
}

// Source returns the table that a study started by hand is taken from.
//
// Deprecated: use [tables.Source].
func Source(home, file string) (string, error) { return tables.Source(home, file) }

// Place says where a hospital takes part.
//
// Deprecated: use [job.Place].
type Place struct {
	Home     string
	Roster   *roster.Roster
	Self     protocol.Party
	Logger   *slog.Logger
	Together bool
}

// PaillierKey returns this hospital's part of the roster's key, or nil if the study needs none.
func (p Place) PaillierKey(s *study.Study) (*scheme.PaillierKey, error) {
	if s.Scheme != protocol.SchemePaillier {
		return nil, nil
	}

	public, err := p.Roster.PaillierKey()
	if err != nil {
		return nil, err
	}
	if public == nil {
		return nil, errors.New("the study's scheme is paillier and the roster has no Paillier key: make one with `hospital-node keys make`")
	}

	share, err := identity.LoadShare(p.Home, public)
	if err != nil {
		return nil, err
	}
	if share == nil && int(p.Self) <= public.Holders() {
		return nil, fmt.Errorf("%s is missing: restore it with `hospital-node keys restore`", filepath.Join(p.Home, identity.ShareFile))
	}
	return scheme.NewPaillierKey(public, share)
}

// Part is what a hospital contributes to a study.
//
// Deprecated: use [job.Job], which has the same fields.
type Part struct {
	Work    rounds.Work
	Sums    *rounds.Sums
	Table   Table
	Rows    int
	Used    int
	Columns int
	Changed bool
	Since   int // always 0: a study reads the table as it is when the study begins
	Policy  *policy.Policy

	job *job.Job
}

// NewPart reads this hospital's rows for a study, and starts the study's program if it has one.
//
// Deprecated: use [job.New].
func NewPart(ctx context.Context, p Place, s *study.Study, file string) (*Part, error) {
	j, err := job.New(ctx, job.Place{Home: p.Home, Roster: p.Roster, Self: p.Self, Logger: p.Logger, Together: p.Together}, s, file)
	if err != nil {
		return nil, err
	}

	work, err := j.StartWork(ctx)
	if err != nil {
		return nil, err
	}
	return &Part{
		Work: work, Sums: j.Sums, Table: j.Table, Rows: j.Rows, Used: j.Used, Columns: j.Columns, Changed: j.Changed, Policy: j.Policy,
		job: j,
	}, nil
}

// Begin binds the study to these rows until its end.
func (part *Part) Begin() error {
	if part.job == nil {
		return nil
	}
	return part.job.Begin()
}

// Training returns the work of a study that trains a task's model, and panics for any other study.
func (part *Part) Training() rounds.Training { return part.Work.(rounds.Training) }

// QuestionsOnShares returns this hospital's part of a study that asks questions, and panics for any other study.
func (part *Part) QuestionsOnShares() questions.Study { return part.Work.(rounds.Questions).OnShares() }

// Recording writes into the record what leaves this hospital for one study.
//
// Deprecated: set [job.Options.Record], and [job.Job.Run] records the study.
type Recording struct{ recorder *recorder.Recorder }

// NewRecording returns a Recording that counts bytes from now on.
//
// Deprecated: set [job.Options.Record].
func NewRecording(r *record.Record, h *node.Hospital, s *study.Study, hash protocol.Hash) *Recording {
	return &Recording{recorder.New(r, h, s, hash)}
}

// Begin binds the study to its rows and records them. person is who started the study by hand, if anybody did.
func (r *Recording) Begin(part *Part, person string) error {
	if err := part.Begin(); err != nil {
		return err
	}

	in := recorder.Input{Table: part.Table.Hash, Rows: part.Rows, Used: part.Used, Columns: part.Columns, Policy: part.Policy}
	return r.recorder.Begin(in, person)
}

// Shared records that the part's rows left as secret shares.
func (r *Recording) Shared(part *Part) error { return r.recorder.Shared(part.Used * part.Columns) }

// Answering records that a step of questions on shares begins.
func (r *Recording) Answering(p questions.Progress) error { return r.recorder.Answering(p) }

// Round records an aggregate.
func (r *Recording) Round(done *rounds.RoundReport) error { return r.recorder.Round(done) }

// End records the hash of the last state, or why there is none.
func (r *Recording) End(state []byte, why error) error { return r.recorder.End(state, why) }
