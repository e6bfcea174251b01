package poster

import (
	"context"
	"crypto/rand"
	"log/slog"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/base/processor"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
	"consilium/testnet/input"
	"consilium/testnet/poster/garbled"
)

// This file computes `reproduce garbled`: one private prediction by a garbled circuit and on secret shares, with the cost of each.

// Prediction is the cost of one question about one patient.
type Prediction struct {
	Hospitals int     `json:"hospitals"`
	Rounds    int     `json:"rounds"`            // messages that wait for each other
	BytesSent int64   `json:"bytes_sent"`        // by all together
	Seconds   float64 `json:"processor_seconds"` // of all together
	Same      int     `json:"same"`              // answers as in the clear, of all patients
}

// PredictionsReport has the same questions, answered in two ways.
type PredictionsReport struct {
	Measurements int        `json:"measurements"`
	Patients     int        `json:"patients"`
	Garbled      Prediction `json:"garbled"`
	Shares       Prediction `json:"shares"`
}

// Predictions asks about some of the poster's 50 test patients. The question is whether diabetes will get worse faster than in
// the mean patient of hospital 1. That hospital has the model, its own of table 1.0 at η = 0.01. Hospital 2 has the patients, and
// it alone learns the answers. data is the folder with diabetes442.csv, or the one above it.
func Predictions(ctx context.Context, data string, patients int, logger *slog.Logger) (*PredictionsReport, error) {
	t, err := loadTables(data)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	training := continued{features: t.test.X.Cols - 1, rate: 0.01, steps: 100}
	alone, state, err := training.inTheClear(t.rows, false)
	if err != nil {
		return nil, err
	}
	weights := training.weights(alone[0], state)

	// Subtracting the mean outcome from the intercept turns "worse than the mean patient" into the sign of a weighted sum.
	weights[0] -= floats.Sum(t.rows[0].Y) / float64(t.rows[0].Rows())
	floats.Scale(1/floats.Norm(weights, math.Inf(1)), weights) // the answer is a sign: its scale is free

	c, err := openComputers(logger)
	if err != nil {
		return nil, err
	}
	defer c.close()

	r := &PredictionsReport{Measurements: training.features, Patients: min(patients, t.test.Rows())}
	ask := func(hospitals int, question func(c *interactive.Channel, weights, patient []float64) (bool, error)) (p Prediction, err error) {
		before := processor.Time()
		reports, err := c.compute(ctx, "predictions", func(party int) interactive.Program {
			return func(c *interactive.Channel) error {
				for i := range r.Patients {
					patient := t.test.X.Data[i*t.test.X.Stride:][:t.test.X.Cols]
					answer, err := question(c, weights, patient)
					if err != nil {
						return err
					}
					if party == 2 && answer == (floats.Dot(weights, patient) >= 0) {
						p.Same++
					}
					if party == 2 && i == 0 { // the next question begins before this one is answered
						p.Rounds = c.Depth()
					}
				}
				return nil
			}
		})
		p.Hospitals = hospitals
		p.Seconds = (processor.Time() - before).Seconds() / float64(r.Patients)
		for _, report := range reports {
			p.BytesSent += report.BytesSent / int64(r.Patients)
		}
		return p, err
	}
	if r.Garbled, err = ask(2, askGarbled); err == nil {
		r.Shares, err = ask(parties, askShares)
	}
	return r, err
}

// askGarbled needs no hospital 3.
func askGarbled(c *interactive.Channel, weights, patient []float64) (bool, error) {
	// The circuit takes integers, so [−1, 1] is scaled to ±garbled.Reach.
	whole := func(list []float64) (out []int) {
		for _, x := range list {
			out = append(out, int(math.Round(min(max(x, -1), 1)*garbled.Reach)))
		}
		return out
	}
	switch c.Self() {
	case 1:
		return false, garbled.Garble(c, 2, whole(weights))
	case 2:
		return garbled.Evaluate(c, 1, whole(patient))
	}
	return false, nil
}

// askShares computes the weighted sum on secret shares, and opens only its sign, to hospital 2. Like askGarbled it assumes that all
// follow the protocol.
func askShares(c *interactive.Channel, weights, patient []float64) (bool, error) {
	cfg := spdz.Config{Threshold: 1, Passive: true}
	rand.Read(cfg.Seed[:])
	e, err := spdz.New(c, cfg)
	if err != nil {
		return false, err
	}
	// Both lists are indexed by party: 1 inputs the weights as a row, 2 the patient as a column, and 3 nothing.
	own := [][]float64{1: weights, 2: patient, parties: nil}[c.Self()]
	inputs, err := e.Input([]spdz.Shape{1: {Rows: 1, Cols: len(weights)}, 2: {Rows: len(patient), Cols: 1}, parties: {}}, own, 1)
	if err != nil {
		return false, err
	}
	sum, err := e.Reduce(e.MatMul(inputs[1], inputs[2]))
	if err != nil {
		return false, err
	}
	negative, err := e.Negative(sum...)
	if err != nil {
		return false, err
	}
	opened, err := e.OpenTo(2, negative[0])
	return slices.Equal(opened, []float64{0}), err
}
