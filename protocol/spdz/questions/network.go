package questions

import (
	"errors"

	"consilium/model/analysis"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/learning"
)

// train trains the network of question i on shares of the patients' rows. Only the final weights are revealed.
func (r *run) train(i int, q *analysis.Question) error {
	known := r.part(i)
	own, err := q.SharedTraining(known, r.Rows)
	if err != nil {
		return err
	}
	plan, err := learning.NewPlan(own.Program, r.engine.Parties(), learning.Settings{Threshold: r.Threshold})
	if err != nil {
		return r.end(err)
	}

	r.tell(StepFit, len(own.Rows.X)+len(own.Rows.Y))
	weights, err := plan.TrainOn(r.engine, own.Standardiser, own.Rows)
	if err != nil && !errors.Is(err, spdz.ErrOutOfRange) {
		return err
	}

	r.result.Solved += len(weights)
	r.learn(i, q.Trained(known, weights))
	return nil
}
