package job

import (
	"context"
	"errors"
	"path/filepath"

	"consilium/node"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/tables"
)

// sums is a study in rounds, each of which opens one sum over hospitals.
type sums struct{}

func (sums) run(ctx context.Context, r *run) (*Outcome, error) {
	cfg := &rounds.Config{
		Study:     r.Study,
		Paillier:  r.key,
		Work:      r.Work,
		Serve:     r.Serve,
		SitOut:    r.SitOut,
		Sums:      r.Sums,
		Recorded:  r.Hash,
		TakesPart: r.TakesPart,
	}
	if cfg.Work == nil {
		work, err := r.startProgram(ctx)
		if err != nil {
			return nil, err
		}
		cfg.Work = work
	}
	o := &Outcome{}
	last, early := r.kind.last(r.Job)
	var ended *node.AbortedError
	cfg.Progress = func(p rounds.Progress) {
		o.Rounds = int(p.Round)
		if p.Finished != nil {
			r.note(r.recording.Round(p.Finished))
		}
		attendance := r.attendance(p)
		if err := SaveAttendance(r.Home, r.Study, attendance); err != nil {
			r.hospital.Logger.Error("save who was missing from which rounds", "error", err)
		}
		r.tell(Progress{Progress: p, Last: last, Early: early, Attendance: attendance})
		if p.Ended != nil || p.Complete {
			o.Finished, ended = p.Complete, p.Ended
			r.end(p.State, p.Ended)
		}
	}
	if r.Rounds != nil {
		ctx = r.Rounds(ctx, cfg)
	}
	spareMemoryOf(cfg.Work)
	n, err := rounds.New(r.hospital, *cfg)
	if err != nil {
		return nil, err
	}
	r.ready()
	o.State, err = n.Run(ctx)
	if ended != nil { // also when the node was stopped while it stayed for other hospitals
		return o, ended
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		return o, err
	}
	o.Finished = o.Finished || err == nil
	return o, nil
}

// EarlierSets returns the sets of hospitals in the first sums of earlier studies of the home's table. own selects the studies
// whose programs find their data by themselves.
func EarlierSets(ctx context.Context, home string, own bool) ([]rounds.EarlierSet, error) {
	if own {
		return rounds.EarlierSets(home, filepath.Join(home, programFolder), "")
	}
	t, err := tables.Current(ctx, home)
	if err != nil {
		return nil, err
	}
	return rounds.EarlierSets(home, t.Cut.Name, t.Rows())
}

// AllowedBy refuses a study that a hospital would refuse because of these sets. Sums of generated rows are not remembered.
func (j *Job) AllowedBy(sets []rounds.EarlierSet) error {
	if j.Together || j.invented() {
		return nil
	}
	return rounds.AllowedBy(j.Roster, j.Study, sets)
}

// FindsData reports whether the study's program finds its data by itself.
func (j *Job) FindsData() bool { return j.Study.Kind() == study.Program && j.Study.Variables() == nil }
