package testnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"github.com/pbnjay/memory"

	"consilium/internal/base/workdir"
	"consilium/model/nnetcall"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
	"consilium/testnet/sweep"
)

// SweepOptions say where the results of a sweep go, and which part of it this process does.
type SweepOptions struct {
	// Dir gets each finished run, the CSV files, the figures and report.html. A run that it already has is not repeated. Empty keeps
	// nothing.
	Dir string
	// Shard, from 1, of Shards selects a part of the runs. With Shards 0 the process does all.
	Shard, Shards int
	// Progress, if set, is called at the start and after each run.
	Progress func(done, total int)
	// Mode is Sim, the default, or Virtual for real nodes in virtual time.
	Mode string
	// Schemes and Dropouts, unless they are empty, replace the manifest's scheme and its tolerated dropouts by lists of distinct values.
	// The sweep compares all their combinations under the same absences, and its files get a column for each list.
	Schemes  []string
	Dropouts []int
}

// ErrNoQuorum says that no run of a sweep has finished, because too few hospitals were online together.
var ErrNoQuorum = errors.New("quorum not reached")

// Sweep simulates the study of a manifest for each of its absence rates and seeds. Paths are relative to the current folder, and a
// hospital without a name is named after its table. If no run finishes, or one refuses a question, Sweep returns the report
// with an error.
func Sweep(ctx context.Context, m Manifest, opt SweepOptions) (*sweep.Report, error) {
	m.Members = slices.Clone(m.Members)
	for i, member := range m.Members {
		m.Members[i].Name = cmp.Or(member.Name, cohort.HospitalName(member.Data))
	}
	return runSweep(ctx, m, input.File{}, opt)
}

// SweepFile is Sweep for a manifest in a file. It returns nil and no error if the manifest has no key of absences in time, or if it is a
// saved run that nodes are to replay. Both are for [Run].
func SweepFile(ctx context.Context, manifest string, opt SweepOptions) (*sweep.Report, error) {
	m, file, err := decodeManifest(manifest)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	if m.timedKey() == "" || opt.Mode == Virtual && m.Replay != nil {
		return nil, nil
	}
	return runSweep(ctx, m, file, opt)
}

func runSweep(ctx context.Context, m Manifest, file input.File, opt SweepOptions) (*sweep.Report, error) {
	opt.Mode = cmp.Or(opt.Mode, Sim)
	timing := newTiming(m, file)
	s, err := planSweep(m, timing, opt.Mode)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}

	for _, c := range opt.choices() {
		e := newExperiment(ctx, withChoice(m, c), timing, opt)
		defer e.close()
		if err := e.plan(c); err != nil {
			return nil, &input.Error{Cause: err}
		}
		s.Variants = append(s.Variants, sweep.Variant{Experiment: e, Choice: c})
	}

	s.Dir = opt.Dir
	s.Shards = max(opt.Shards, 1)
	s.Shard = (opt.Shard + s.Shards - 1) % s.Shards
	s.Progress = opt.Progress
	if s.Progress == nil {
		s.Progress = func(int, int) {}
	}

	report, err := s.Execute(ctx)
	if err != nil {
		return nil, err
	}
	switch why, noQuorum := report.NoneFinished(); {
	case report.Refusal() != "":
		return report, fmt.Errorf("a study would refuse a question in %s. To sweep without the disclosure rules, add --lift-rules, or "+
			"lift_rules = true to a manifest", report.Refusal())
	case why == "" || report.Done < report.Planned:
		return report, nil
	case noQuorum:
		return report, fmt.Errorf("%w in any run: lower the absences, or tolerate more dropouts", ErrNoQuorum)
	default:
		return report, fmt.Errorf("no run has finished: %s", why)
	}
}

// experiment is the study of a manifest under one scheme and one threshold, for package sweep.
type experiment struct {
	manifestReader
	ctx    context.Context // of the whole sweep, which the runs of one seed share
	opt    SweepOptions
	timing *sweep.Timing

	files []byte // digests of the files that it reads

	mu        sync.Mutex
	scenarios map[uint64]func() (*scenario, error) // by seed
}

// newExperiment returns an experiment that has to be planned and closed.
func newExperiment(ctx context.Context, m Manifest, timing *sweep.Timing, opt SweepOptions) *experiment {
	return &experiment{
		manifestReader: manifestReader{Manifest: m, file: timing.File},
		ctx:            ctx,
		opt:            opt,
		timing:         timing,
		scenarios:      map[uint64]func() (*scenario, error){},
	}
}

// Default numbers of seeds. Programs and real nodes are slow.
const (
	defaultRuns     = 20
	defaultSlowRuns = 3
	maxRuns         = 100_000
)

// planSweep returns a sweep with its rates and seeds, but without variants.
func planSweep(m Manifest, timing *sweep.Timing, mode string) (*sweep.Sweep, error) {
	rates, _, err := timing.Rates()
	if err != nil {
		return nil, err
	}

	runs := cmp.Or(m.Runs, defaultRuns)
	if m.hasProgram() || mode == Virtual {
		runs = cmp.Or(m.Runs, defaultSlowRuns)
	}
	if runs < 1 || runs > maxRuns {
		return nil, timing.File.AtKeyOrFlag(fmt.Errorf("%d is out of range: write a number of seeds from 1 to %d", runs, maxRuns), "runs")
	}

	s := &sweep.Sweep{Rates: rates, Workers: m.workers(), Run: sweep.Simulate}
	if mode == Virtual {
		s.Run = sweep.RunNodes
	}
	for i := range runs {
		s.Seeds = append(s.Seeds, m.Study.Seed+uint64(i))
	}
	return s, nil
}

// checkSimulable refuses the studies that a sweep cannot run.
func (e *experiment) checkSimulable() error {
	switch modes := []string{Sim, Virtual}; {
	case !slices.Contains(modes, e.opt.Mode):
		return input.Choice("mode", e.opt.Mode, modes)
	case e.Studies != nil:
		return e.file.At(errors.New("a sweep runs one [study], and this manifest has [[studies]]"), e.timedKey())
	case e.Study.Scheme == study.SchemeShares:
		return e.file.At(fmt.Errorf("scheme %s cannot be swept: drop hospitals from real nodes with `demo --drop` instead", study.SchemeShares),
			"study", "scheme")
	case e.opt.Mode == Virtual && len(e.Faults) > 0:
		return e.file.At(errors.New("real nodes run either drawn absences or scripted faults, not both: leave out the faults, or use --mode "+Sim),
			"faults")
	}
	return nil
}

// programMemory is a generous estimate of what one hospital's program takes, such as PyTorch with a small model.
const programMemory = 512 << 20

// workers returns how many runs fit on this machine at a time. A run uses one core, and keeps a process for each hospital's program.
func (m *Manifest) workers() int {
	cores := runtime.GOMAXPROCS(0)
	if !m.hasProgram() {
		return cores
	}
	hospitals := cmp.Or(max(m.Hospitals, len(m.Members)), cohort.DefaultHospitals)
	return max(1, min(cores, int(memory.TotalMemory()/programMemory)/hospitals))
}

// scenarioOf returns the study and the tables of a seed. All its runs share them, so a table is read and a program is inspected once.
func (e *experiment) scenarioOf(seed uint64) (*scenario, error) {
	e.mu.Lock()
	if e.scenarios[seed] == nil {
		m := e.withSeed(seed)
		e.scenarios[seed] = sync.OnceValues(func() (*scenario, error) { return newManifestScenario(e.ctx, m, e.file, Sim) })
	}
	prepare := e.scenarios[seed]
	e.mu.Unlock()

	s, err := prepare()
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	return s, nil
}

// Audit tries a program on altered tables, and returns all warnings about it, or its refusal.
func (e *experiment) Audit(ctx context.Context) ([]string, error) {
	if !e.hasProgram() {
		return nil, nil
	}
	s, err := e.scenarioOf(e.Study.Seed)
	if err != nil {
		return nil, err
	}

	plan, err := s.workload.(*programTraining).audit(ctx)
	if err != nil {
		return nil, err
	}
	return plan.Warnings(), nil
}

// Release frees the tables and the temporary files of a seed.
func (e *experiment) Release(seed uint64) {
	e.mu.Lock()
	prepare := e.scenarios[seed]
	delete(e.scenarios, seed)
	e.mu.Unlock()

	if prepare == nil {
		return
	}
	if s, err := prepare(); err == nil {
		s.close()
	}
}

func (e *experiment) close() {
	for seed := range e.scenarios {
		e.Release(seed)
	}
}

// Open returns the federation of one run.
func (e *experiment) Open(ctx context.Context, away float64, seed uint64) (*sweep.Federation, error) {
	s, err := e.scenarioOf(seed)
	if err != nil {
		return nil, err
	}

	f := &sweep.Federation{Study: s.study, Links: &s.links, Key: s.key, Thresholds: s.study.RoundThresholds(s.t), Faults: s.faults, Seed: seed}
	f.Trains = s.workload.traits().trainsBySums
	if e.Replay != nil {
		f.Saved = &sweep.Saved{Sets: e.Replay.Sets, State: e.Replay.State, WhyOtherState: e.whyOtherState(e.file)}
	}
	if err := e.timing.Complete(f, s.names(), away); err != nil {
		return nil, &input.Error{Cause: err}
	}

	if s.cohort != nil {
		f.Warnings = slices.Clone(s.cohort.Notes)
		f.Routine = append(slices.Clone(s.cohort.Routine), s.cohort.SplitNote)
	}
	if p := s.study.Privacy; p != nil {
		f.Warnings = append(f.Warnings, fmt.Sprintf("The runs add noise for ε = %g, but a sweep's results are not private.", p.Epsilon))
	}

	for _, text := range e.Study.Analysis {
		if nnetcall.Renew(text) != text {
			f.Warnings = append(f.Warnings, fmt.Sprintf("The call's method has been replaced, so the runs have %s, and other figures.", nnetcall.Revision))
		}
	}

	switch w := s.workload.(type) {
	case *questions:
		learner := sweep.NewQuestions(convert(s.jobs, func(j *job.Job) rounds.StudyWork { return j.Work }))
		learner.LiftsRules = s.liftsRules
		f.Learner = learner
		if w.Questions.IsAdaptive() {
			const method = "Nobody is held back: each patient is scored as if left out of the training. " +
				"Training alone and pooled training use the same method without noise."
			f.Warnings, f.Routine = append(f.Warnings, method), append(f.Routine, method)
		}
	case *programTraining:
		f.Warnings = append(f.Warnings, w.plan.Warnings()...)
		f.IsEdited = e.isEdited
		f.Learner, err = w.learner(ctx, fmt.Sprint("-away-", away, "-seed-", seed))
	default:
		f.Learner = sweep.Task{Program: s.program, Splits: s.splits}
	}
	return f, err
}

// learner returns the programs of one run, which have folders of their own. Runs overlap in time and have different tables, so
// each also gets a study name of its own, from which a program may build the paths of its scratch files.
func (x *programTraining) learner(ctx context.Context, studySuffix string) (sweep.Learner, error) {
	run, err := newProgramTraining(x.programOptions)
	if err != nil {
		return nil, err
	}
	run.workDir = x.workDir
	run.plan = x.plan
	run.tests = x.tests
	run.parts = x.parts
	run.script = x.script
	run.packWarnings = x.packWarnings

	// Party 0 trains on the pooled rows, so it must not find what the first hospital has prepared.
	var pooled *workdir.Folder
	if err = run.makeFolders(); err == nil {
		pooled, err = run.source.Clone(run.dir)
	}
	if err != nil {
		run.close()
		return nil, err
	}
	folders := append([]*workdir.Folder{pooled}, run.folders...)

	p := &sweep.Program{
		Plan:      new(*x.plan),
		Tables:    x.Tables,
		Tests:     x.tests,
		Variables: x.variables,
		SaveFiles: func(final []byte, dir string) error {
			run.conclude(ctx, final, studySuffix)
			run.reportOutput(ctx)
			return run.saveFiles(dir)
		},
		Warnings: run.sharingWarnings,
		Cleanup:  run.close,
		Config: func(party protocol.Party) trainer.Config {
			hospital := max(party, 1)
			cfg := run.configIn(folders[party], hospital, nil)
			cfg.StudySuffix = studySuffix
			cfg.Secrets = run.secrets(hospital)
			cfg.Keep = run.privateDir(party)
			cfg.Library = cfg.Keep
			return cfg
		},
		Output: func(party protocol.Party) string { return run.lastOutputOf(max(party, 1)) },
	}
	return p.Open(ctx), nil
}
