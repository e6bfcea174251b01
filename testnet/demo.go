package testnet

import (
	"context"

	"consilium/model"
)

// Demo runs `hospital-node demo` for a task: it starts the nodes, trains with the given faults, and verifies the result against the same
// training in the clear. Once the hospitals have started it also returns a report with an error, as far as the run went.
func Demo(ctx context.Context, demo DemoOptions, opt Options) (*DemoReport, error) {
	s, err := prepare(demo)
	if err != nil {
		return nil, err
	}
	report, err := runAndVerify(ctx, s, opt)
	if report == nil {
		return nil, err
	}
	return &report.DemoReport, err
}

// Rehearsal returns what the hospitals of a demonstration would train, and on which rows, without starting them.
func Rehearsal(demo DemoOptions) (*model.Program, []model.Split, error) {
	s, err := prepare(demo)
	if err != nil {
		return nil, nil, err
	}
	return s.program, s.splits, nil
}
