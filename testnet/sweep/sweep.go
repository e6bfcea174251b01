package sweep

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sync/errgroup"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// Experiment is a study whose absence rate and seed vary. Its methods are called concurrently.
type Experiment interface {
	// Open prepares one run. The caller closes the federation's Learner.
	Open(ctx context.Context, away float64, seed uint64) (*Federation, error)
	// Audit tests the study's program, if it has one, and returns warnings.
	Audit(ctx context.Context) ([]string, error)
	// Release frees what the runs of a seed share, after the last of them.
	Release(seed uint64)
	// Inputs returns everything on which that run depends, or digests of it.
	Inputs(away float64, seed uint64) ([]byte, error)
	// ReplayFile returns the file that replays a run, for a place in the given folder.
	ReplayFile(run *Run, folder string) ([]byte, error)
}

// Sweep runs each of its variants for every pair of an absence rate and a seed.
type Sweep struct {
	Variants []Variant                                        // at least one
	Run      func(context.Context, *Federation) (*Run, error) // [Simulate] or [RunNodes]
	Rates    []float64
	Seeds    []uint64
	Workers  int // runs at a time

	// Dir, unless it is empty, gets every finished run and the report. A run that it already has is not repeated.
	Dir string
	// Shard of Shards selects the part that this process does, from 0. Shards is 1 for the whole.
	Shard, Shards int

	// Progress is called at the start and after each run, by one goroutine at a time.
	Progress func(done, total int)
}

// runsFolder, in Sweep.Dir, has a manifest and a result for each run, and the baselines of each seed.
const runsFolder = "runs"

// gcPercent trades memory for time, since a run allocates many small, short-lived messages.
const gcPercent = 200

// editedCaution stays with a saved run, whose inputs are recorded as they were when its sweep began.
const editedCaution = "The program's files or the data changed during the sweep, so these runs may have used another version. Repeat the " +
	"sweep with a new --out"

// job is one run, or the baselines of one seed.
type job struct {
	Variant
	away      float64
	seed      uint64
	baselines bool
}

func (j job) name() string {
	if j.baselines {
		return fmt.Sprintf("baselines-seed-%d", j.seed)
	}
	return fmt.Sprintf("%saway-%s-seed-%d", j.filePrefix(), strconv.FormatFloat(j.away, 'f', -1, 64), j.seed)
}

// result is what a job saves.
type result struct {
	Inputs    string     `json:"inputs"`            // SHA-256 of Experiment.Inputs
	Audited   bool       `json:"audited,omitempty"` // Run has the warnings of Experiment.Audit
	Run       *Run       `json:"run,omitempty"`
	Baselines *Baselines `json:"baselines,omitempty"`
}

// jobs lists the whole sweep. Only the page shows baselines, so they are trained only if there is a folder for it. They need no
// federation, so all variants share them.
func (s *Sweep) jobs() (jobs []job) {
	for _, away := range s.Rates {
		for _, variant := range s.Variants {
			for _, seed := range s.Seeds {
				jobs = append(jobs, job{Variant: variant, away: away, seed: seed})
			}
		}
	}
	if s.Dir != "" {
		for _, seed := range s.Seeds {
			jobs = append(jobs, job{Variant: s.Variants[0], seed: seed, baselines: true})
		}
	}
	return jobs
}

// Execute does this process's part of the sweep, and reports on all runs that have been done so far, also by other shards.
func (s *Sweep) Execute(ctx context.Context) (*Report, error) {
	if s.Dir != "" {
		if err := os.MkdirAll(filepath.Join(s.Dir, runsFolder), 0o755); err != nil {
			return nil, err
		}
	}

	if os.Getenv("GOGC") == "" {
		defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	}

	jobs := s.jobs()
	results := make([]*result, len(jobs))
	if _, err := s.load(jobs, results); err != nil {
		return nil, err
	}
	reused := s.report(jobs, results).Done
	setAside, err := s.setAside(jobs, results)
	if err != nil {
		return nil, err
	}

	// The trials precede the runs of every shard, since they may refuse the program.
	var warnings []string
	if results[0] == nil || !results[0].Audited {
		if warnings, err = jobs[0].Audit(ctx); err != nil {
			return nil, err
		}
	}
	if err := s.compute(ctx, jobs, results); err != nil {
		return nil, err
	}
	if s.Shard == 0 && !results[0].Audited {
		if err := s.addWarnings(jobs[0], results[0], warnings); err != nil {
			return nil, err
		}
	}

	// Another shard may finish while the report is being written, and write its own first. So the report is written again until it
	// has everything, and the last one to be written is complete.
	for {
		report := s.report(jobs, results)
		report.Reused = reused
		report.setAside = setAside
		if s.Dir == "" {
			return report, nil
		}
		if err := report.Write(s.Dir); err != nil {
			return nil, err
		}
		if found, err := s.load(jobs, results); found == 0 || err != nil {
			return report, err
		}
	}
}

// addWarnings adds the findings about the program to the first run, whose warnings the report shows.
func (s *Sweep) addWarnings(first job, r *result, warnings []string) error {
	for _, warning := range warnings {
		r.Run.Setting.Warnings = words.Add(r.Run.Setting.Warnings, warning)
	}
	r.Audited = true
	return s.save(first, r)
}

// due returns the indices of this shard's jobs that have no result yet.
func (s *Sweep) due(results []*result) (indices []int) {
	for i, r := range results {
		if i%s.Shards == s.Shard && r == nil {
			indices = append(indices, i)
		}
	}
	return indices
}

// compute does the jobs that are due.
func (s *Sweep) compute(ctx context.Context, jobs []job, results []*result) error {
	// The jobs go seed by seed, so that only a few seeds' tables are in memory at a time.
	due := s.due(results)
	slices.SortStableFunc(due, func(a, b int) int { return cmp.Compare(jobs[a].seed, jobs[b].seed) })
	left := map[uint64]int{}
	for _, i := range due {
		left[jobs[i].seed]++
	}

	var mu sync.Mutex
	done := 0
	s.Progress(done, len(due))

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(s.Workers)
	for _, i := range due {
		group.Go(func() (err error) {
			if results[i], err = s.do(ctx, jobs[i]); err != nil {
				return err
			}

			mu.Lock()
			defer mu.Unlock()
			if left[jobs[i].seed]--; left[jobs[i].seed] == 0 && jobs[i].seed != s.Seeds[0] { // the audit needs the first
				for _, variant := range s.Variants {
					variant.Release(jobs[i].seed)
				}
			}
			done++
			s.Progress(done, len(due))
			return nil
		})
	}
	return group.Wait()
}

// do computes and saves the result of a job.
func (s *Sweep) do(ctx context.Context, j job) (*result, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	inputs, err := j.digest()
	if err != nil {
		return nil, err
	}
	f, err := j.Open(ctx, j.away, j.seed)
	if err != nil {
		return nil, err
	}
	defer f.Learner.Close()
	f.estimatesProcessor = j.Scheme != ""

	r := &result{Inputs: inputs}
	if j.baselines {
		r.Baselines, err = f.Learner.Baselines(ctx)
	} else if r.Run, err = s.Run(ctx, f); err == nil {
		r.Run.Away = j.away
		if program, ok := f.Learner.(*Program); ok {
			err = program.finish(r.Run, s.file(j, ""))
			if f.IsEdited() {
				r.Run.Cautions = append(r.Run.Cautions, editedCaution)
			}
		}
	}
	if err != nil {
		return nil, err
	}
	return r, s.save(j, r)
}

func (j job) digest() (string, error) {
	inputs, err := j.Inputs(j.away, j.seed)
	return fmt.Sprintf("%x", sha256.Sum256(inputs)), err
}

// file returns the path of one of a job's files, or "" if the sweep keeps none.
func (s *Sweep) file(j job, extension string) string {
	if s.Dir == "" {
		return ""
	}
	return filepath.Join(s.Dir, runsFolder, j.name()+extension)
}

// save writes a job's result last, so that a job with a result has all its files.
func (s *Sweep) save(j job, r *result) error {
	if s.Dir == "" {
		return nil
	}

	if r.Run != nil {
		manifest, err := j.ReplayFile(r.Run, filepath.Join(s.Dir, runsFolder))
		if err != nil {
			return err
		}
		if err := durable.WriteFile(s.file(j, ".toml"), manifest, 0o644); err != nil {
			return err
		}
	}

	encoded, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return durable.WriteFile(s.file(j, ".json"), encoded, 0o644)
}

// load fills in the missing results that the folder has, and returns their number. One that is damaged, or of other inputs, is passed
// over.
func (s *Sweep) load(jobs []job, results []*result) (found int, err error) {
	for i, j := range jobs {
		if s.Dir == "" || results[i] != nil {
			continue
		}

		encoded, err := durable.ReadFile(s.file(j, ".json"))
		if err != nil {
			return found, err
		}
		inputs, err := j.digest()
		if err != nil {
			return found, err
		}

		r := &result{}
		if json.Unmarshal(encoded, r) == nil && r.Inputs == inputs && (j.baselines || r.Run != nil) {
			results[i] = r
			found++
		}
	}
	return found, nil
}

func (s *Sweep) report(jobs []job, results []*result) *Report {
	report := &Report{Planned: len(s.Rates) * len(s.Variants) * len(s.Seeds)}
	for i, r := range results {
		switch {
		case r == nil:
		case r.Run != nil:
			r.Run.choice = jobs[i].Choice
			report.runs = append(report.runs, r.Run)
		case r.Baselines != nil:
			report.baselines = append(report.baselines, r.Baselines)
		}
	}
	report.Done = len(report.runs)
	return report
}
