package model

import (
	"errors"
	"fmt"
)

// ErrFalseUpdate says that hospitals that follow the program cannot have produced a sum.
var ErrFalseUpdate error = falseUpdateError{}

type falseUpdateError struct{}

func (falseUpdateError) Error() string { return "a hospital has not followed the program" }

// FalseUpdate lets packages that know no model recognise the error.
func (falseUpdateError) FalseUpdate() {}

// ErrNoRows says that the included hospitals have no training rows, so there is nothing to divide by.
var ErrNoRows = errors.New("the included hospitals have no training rows; include one that has")

// Trainer is a way of learning jointly. It says what each hospital adds to the sum of a training round, and computes the next
// weights from the sum. Trainers hold only their settings. Everything that changes between rounds is in the [State].
type Trainer interface {
	// Length returns the number of values that each hospital adds.
	Length() int

	// Reach bounds the absolute value of each of them, for a hospital of up to rows rows among that many hospitals.
	Reach(rows, hospitals int) float64

	// Update returns what this hospital adds, given the shared weights.
	Update(weights []float64, rows Design) []float64

	// Apply returns the state with the next weights, given the sum. It does not change s, keeps to the arithmetic that the
	// package comment demands, and returns ErrNoRows when the sum counts none.
	Apply(s State, sum []float64) (State, error)
}

// TrainerNames lists the trainers that a task may name.
func TrainerNames() []string { return []string{"fedavg", "fedsgd", "newton"} }

// newTrainer returns the trainer of a complete plan, and the codec of its sums. Newton's sums need more digits than the task's codec
// has, and travel as pairs of integers (see splitIntoWords).
func newTrainer(p Plan, m Model, task Codec) (t Trainer, codec Codec, err error) {
	switch p.Trainer {
	case "fedsgd":
		return FedSGD{Model: m, Rate: p.Rate, L2: p.L2}, task, nil
	case "fedavg":
		return FedAvg{
			Model:       m,
			Rate:        p.Rate,
			L2:          p.L2,
			LocalEpochs: p.LocalEpochs,
		}, task, nil
	case "newton":
		t, err = newNewton(p, m)
		return t, Codec{Range: wideRange, Parties: p.Hospitals}, err
	}
	return nil, Codec{}, fmt.Errorf("trainer %q is not known; use one of %v", p.Trainer, TrainerNames())
}

// trainedRows reads the number of rows, which every trainer puts first.
func trainedRows(sum []float64) (int64, error) {
	rows, err := countOf(sum[0])
	if err != nil {
		return 0, fmt.Errorf("number of rows: %w", err)
	}
	if rows == 0 {
		return 0, ErrNoRows
	}
	return rows, nil
}
