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
	"consilium/testnet/rig"
	"consilium/testnet/studytext"
)

// Demo runs `hospital-node demo` for a task: it starts the nodes, trains with the given faults, and verifies the result against the same
// training in the clear. Once the hospitals have started it also returns a report with an error, as far as the run went.
func Demo(ctx context.Context, demo DemoOptions, opt Options) (*DemoReport, error) {
	return demo.reader().trainTask(ctx, opt)
}

// Rehearsal returns what the hospitals of a demonstration would train, and on which rows, without starting them.
func Rehearsal(demo DemoOptions) (*model.Program, []model.Split, error) {
	s, err := demo.reader().taskScenario(context.Background())
	if err != nil {
		return nil, nil, err
	}
	return s.program, s.splits, nil
}

func (r *manifestReader) trainTask(ctx context.Context, opt Options) (*DemoReport, error) {
	s, err := r.taskScenario(ctx)
	if err != nil {
		return nil, err
	}

	report, err := runAndVerify(ctx, s, opt)
	if report == nil {
		return nil, err
	}
	return &report.DemoReport, err
}

// taskScenario returns the scenario of a demo that trains a task.
func (r *manifestReader) taskScenario(ctx context.Context) (*scenario, error) {
	r.Study.Task = cmp.Or(r.Study.Task, "synthetic")
	if studytext.IsTaskFile(r.Study.Task) {
		r.Data = cmp.Or(r.Data, filepath.Dir(r.Study.Task))
	}
	if err := r.checkTaskFlags(); err != nil {
		return nil, &InputError{Cause: err}
	}

	s, err := r.demoScenario(ctx)
	if err != nil {
		return nil, err
	}
	s.caveatAtEnd = true
	s.curve, err = reference.NewLearningCurve(s.program, s.names(), s.splits)
	return s, err
}

// checkTaskFlags names the flag whose value no task could train with.
func (r *manifestReader) checkTaskFlags() error {
	s := r.Study
	if !studytext.IsTaskFile(s.Task) && !slices.Contains(model.EmbeddedNames(), s.Task) {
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
		return checkThresholds(rig.MaxDropouts(n, s.Scheme), s.Scheme)
	}
	return nil
}
