package job

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"consilium/node"
	"consilium/node/driver/attendance"
	"consilium/node/health/condition"
	"consilium/node/results/training"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/tables"
	"consilium/protocol"
)

// sums is a study in rounds, each of which is one secure aggregation.
type sums struct{}

func (sums) run(ctx context.Context, r *run) (*Outcome, error) {
	cfg := &rounds.Config{
		Study:     r.Study,
		Paillier:  r.key,
		StudyWork: r.Work,
		Serve:     r.Serve,
		SitOut:    r.SitOut,
		Sums:      r.Sums,
		Patients:  r.charged,
		Recorded:  r.Hash,
		TakesPart: r.TakesPart,
	}
	if r.ReplacesService && r.Study.Prepares() { // the service and a testnet time the wait themselves
		wait, _ := r.Study.WaitFor() // parsing has checked it
		until := condition.WaitBegan(r.dir(), r.Hash, time.Now()).Add(wait)
		cfg.WaitsUntil = func() time.Time { return until }
		cfg.Gathers = true
	}
	// Only a study with a training program has no Work yet, since that is the running program.
	if cfg.StudyWork == nil {
		if err := r.markLastRun(); err != nil {
			return nil, err
		}
		work, err := r.startProgram(ctx)
		if err != nil {
			return nil, err
		}
		cfg.StudyWork = work
		if r.AwaitsRepair {
			cfg.Outages = &r.outages
		}
	}

	o := &Outcome{}
	last, early := r.kind.last(r.Job)
	planned := r.trainingRounds()
	program, isProgram := cfg.StudyWork.(rounds.External)
	var ended *node.AbortedError
	var tracker *training.Tracker // of a training that a person runs by hand

	// Options.Rounds may set cfg.Approved, below.
	ledger := attendance.NewLedger(r.hospital, r.Study, func(p protocol.Party) bool { return cfg.Approved == nil || cfg.Approved(p) })
	defer ledger.Save()

	cfg.Progress = func(p rounds.Progress) {
		o.Rounds = int(p.Round)
		if isProgram && program.Loop != nil { // its rounds may follow from the count
			last = uint64(program.LastRoundFor(program.Counted()))
		}
		r.stopUnlessRecorded(r.recording.Observe(p))
		// Only the report that completes the study has absences. For all others this is nil, and Save stores nothing.
		missing := attendance.Of(r.Roster, p.Round, p.Absences)
		if err := attendance.Save(r.Home, r.Study, missing); err != nil {
			r.hospital.Logger.Error("save who was missing from which rounds", "error", err)
		}
		r.reportProgress(Progress{Progress: p, Last: last, Early: early, Attendance: missing, Lag: ledger.Observe(p), trainingRounds: planned})
		if p.Ended != nil || p.Complete {
			o.Finished = p.Complete
			ended = p.Ended
			r.stopTracking(tracker, p.Complete, p.Ended)
			r.end(p.State, p.Ended)
		}
	}

	if r.ByHand && r.Study.HasCurve() {
		tracker = training.Track(r.hospital, cfg, r.writePartial)
		defer func() { r.stopTracking(tracker, o.Finished, ended) }()
	}
	if r.Rounds != nil {
		ctx = r.Rounds(ctx, cfg)
	}

	run := r.runRounds
	if r.ReplacesService {
		run = r.runBound
	}

	var err error
	o.State, err = run(ctx, *cfg)
	if ended != nil { // also when the node was stopped while it stayed for other hospitals
		return o, ended
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		return o, err
	}
	o.Finished = o.Finished || err == nil
	if o.Finished && r.ReplacesService {
		return o, errors.Join(r.runScript(ctx, o.State), r.trainAlone(ctx, o.State))
	}
	return o, nil
}

// trainAlone trains the copy that a program may ask for by alone=True, and adds it to the results.
func (r *run) trainAlone(ctx context.Context, state []byte) error {
	source := r.trainingSource(r.Study)
	found := source.TrainAlone(ctx, state, r.startProgram, r.hospital.Logger)
	if found == nil {
		return nil
	}
	return errors.Join(source.RecordAlone(found), r.Write(r.Folder(), r.Study, state))
}

// runRounds runs the study's rounds, and returns the last state.
func (r *run) runRounds(ctx context.Context, cfg rounds.Config) ([]byte, error) {
	// The limit must be in force before rounds.New loads a saved state.
	setMemoryLimit(cfg.StudyWork)
	n, err := rounds.New(r.hospital, cfg)
	if err != nil {
		return nil, err
	}
	r.ready()

	state, err := n.Run(ctx)
	r.stopUnlessRecorded(r.recording.Leave())
	return state, err
}

// writePartial writes the results of a training that has not finished into the job's folder.
func (r *run) writePartial(at training.Snapshot) error {
	source := r.trainingSource(r.Study)
	if reports, err := source.Reports(at); len(reports) == 0 || err != nil {
		return err
	}
	if err := os.MkdirAll(r.Folder(), 0o700); err != nil {
		return err
	}
	return source.Write(r.Folder(), at)
}

// stopTracking closes a tracker, if there is one. Unless the study has finished, it writes the last round that was reached.
func (r *run) stopTracking(t *training.Tracker, finished bool, aborted *node.AbortedError) {
	if t == nil {
		return
	}
	t.Close()
	if finished {
		return
	}

	why := "the node was stopped, and the same command resumes the study"
	if aborted != nil {
		why = aborted.Error()
	}
	at, found, err := t.Stopped(why)
	if found {
		err = r.writePartial(at)
	}
	if err != nil {
		r.hospital.Logger.Error("write the results of a stopped training", "error", err)
	}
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
	if j.invented() {
		return nil
	}
	return rounds.AllowedBy(j.Roster, j.Study, sets)
}

// FindsData reports whether the study's program finds its data by itself.
func (j *Job) FindsData() bool { return j.Study.Kind() == study.Program && j.Study.Variables() == nil }
