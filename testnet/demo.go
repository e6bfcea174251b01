package testnet

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"

	"consilium/model"
	"consilium/node/study"
	"consilium/testnet/input"
	"consilium/testnet/reference"
	"consilium/testnet/rehearsal"
	"consilium/testnet/rig"
)

// Rehearsal returns what the hospitals of a built-in task train, and its rows as the study's seed splits them. No rule applies.
func Rehearsal(task, data string, epsilon float64, seed uint64) (_ *model.Program, splits []model.Split, err error) {
	r := newDemoReader(Manifest{Data: data, Study: study.Study{Task: task, Seed: seed, Privacy: privacyOf(epsilon)}}, rehearsal.Demo{})
	s := &scenario{folder: data}
	for _, step := range []func(*scenario) error{r.makeStudy, r.load, r.thresholds, (*scenario).settle} {
		if err := step(s); err != nil {
			return nil, nil, &input.Error{Cause: err}
		}
	}

	for _, h := range s.hospitals {
		train, test, err := s.study.Split(h.Data)
		if err != nil {
			return nil, nil, err
		}
		splits = append(splits, model.Split{Train: train, Test: test})
	}
	program, err := s.study.Program(s.t)
	if err != nil {
		return nil, nil, err
	}
	return program.Unlimited(), splits, nil
}

func (r *manifestReader) trainTask(ctx context.Context, opt Options) (*DemoReport, error) {
	s, err := r.taskScenario(ctx)
	if err != nil {
		return nil, err
	}

	defer s.close()

	report, err := runAndVerify(ctx, s, opt)
	if report == nil {
		return nil, err
	}
	return &report.DemoReport, err
}

// taskScenario returns the scenario of a demo that trains a task.
func (r *manifestReader) taskScenario(ctx context.Context) (*scenario, error) {
	r.Study.Task = cmp.Or(r.Study.Task, "synthetic")
	if study.IsTaskFile(r.Study.Task) {
		r.Data = cmp.Or(r.Data, filepath.Dir(r.Study.Task))
	}
	if err := r.checkTaskFlags(); err != nil {
		return nil, &input.Error{Cause: err}
	}

	s, err := r.demoScenario(ctx)
	if err != nil {
		return nil, err
	}
	s.caveatAtEnd = true
	if s.curve, err = reference.NewLearningCurve(s.program, s.names(), s.splits); err != nil {
		s.close()
	}
	return s, err
}

// checkTaskFlags names the flag whose value no task could train with.
func (r *manifestReader) checkTaskFlags() error {
	s := r.Study
	if !study.IsTaskFile(s.Task) && !slices.Contains(model.EmbeddedNames(), s.Task) {
		return input.Choice("task", s.Task, model.EmbeddedNames())
	}
	if s.Scheme != "" && s.Scheme != "auto" && !slices.Contains(study.Schemes, s.Scheme) {
		return input.Choice("scheme", s.Scheme, append([]string{"auto"}, study.Schemes...))
	}
	if s.Trainer != "" && !slices.Contains(model.TrainerNames(), s.Trainer) {
		return input.Choice("trainer", s.Trainer, model.TrainerNames())
	}
	if modes := []string{InProcess, Process, Virtual}; !slices.Contains(modes, r.demo.Mode) {
		return input.Choice("mode", r.demo.Mode, modes)
	}
	if s.Rounds < 0 {
		return fmt.Errorf("--rounds %d: there must be at least 1 round", s.Rounds)
	}
	if f := s.TestFraction; f != nil && !(*f >= 0 && *f < 1) {
		return fmt.Errorf("--test-fraction must be at least 0 and less than 1, got %v", *f)
	}
	if s.Seed > math.MaxInt64 { // TOML has no larger number, and the seed is in the study
		return fmt.Errorf("--seed %d: it must be at most %d", s.Seed, int64(math.MaxInt64))
	}
	if s.Shares != nil && s.Shares.Passive && s.Scheme != study.SchemeShares {
		return fmt.Errorf("--passive only applies to scheme %s", study.SchemeShares)
	}
	if n := r.Hospitals; n != 0 {
		return checkThresholds(rig.Founded(n, 0, s.Scheme), s.Scheme)
	}
	return nil
}

// privacyOf returns the table [privacy] for an ε, of which 0 stands for none.
func privacyOf(epsilon float64) *study.Privacy {
	if epsilon == 0 {
		return nil
	}
	return &study.Privacy{Epsilon: epsilon}
}

// DefaultFaults returns the faults of a demonstration that names no task, scheme or fault. The third hospital is killed in the
// opening phase of round 2, misses rounds 3 to 5, and is back in round 6.
func DefaultFaults() []string { return []string{"kill:3@2:open+4"} }
