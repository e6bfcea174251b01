package questions

import (
	"errors"

	"consilium/model/analysis"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/learning"
)

// train trains the network of question i on shares of the patients' rows. Only the final weights are revealed.
func (r *run) train(i int, q *analysis.Question) error {
	known := r.known(i)
	own, err := q.SharedTraining(known, r.Rows)
	if err != nil {
		return err
	}
	plan, err := learning.NewPlan(own.Program, r.engine.Parties(), learning.Settings{})
	if err != nil {
		return r.abort(err)
	}

	r.report(StepFit, len(own.Rows.X)+len(own.Rows.Y))
	weights, err := plan.TrainOn(r.engine, own.Standardiser, own.Rows)
	// A training that diverges does not end the study: the question is recorded without weights.
	if err != nil && !errors.Is(err, spdz.ErrOutOfRange) {
		return err
	}

	r.result.Solved += len(weights)
	r.setKnown(i, q.Trained(known, weights))
	return nil
}
