package poster

import (
	"errors"

	"consilium/model"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
)

// EvaluationCost is the cost of evaluating a polynomial on shares, once t = x/B is known. It is counted in a real evaluation.
type EvaluationCost struct {
	Rounds        int   `json:"rounds"`
	Reductions    int   `json:"reductions"` // of one value
	BytesPerParty int64 `json:"bytes_per_party"`
}

// CountEvaluation measures, for [Activation], the cost of evaluating a polynomial of t, |t| ≤ 1, on so many values at once. It runs the
// evaluation on Shamir shares among parties in this process, with privacy threshold threshold. The engine is passively secure, and its
// preprocessing needs no message. The result is nil if intermediate numbers do not fit. room is how many bits a product may have.
func CountEvaluation(p model.Polynomial, how spdz.Evaluation, parties, threshold, values int) (cost *EvaluationCost, room int, err error) {
	cfg := spdz.Config{Threshold: threshold, Passive: true} // and seeds of zeros: the numbers are no secret
	programs := make([]interactive.Program, parties)
	for i := range programs {
		programs[i] = func(c *interactive.Channel) error {
			e, err := spdz.New(c, cfg)
			if err != nil {
				return err
			}
			if i == 0 {
				room = e.Magnitude()
			}
			// The cost does not depend on the value, so one arbitrary value is evaluated, and its bytes are multiplied by values.
			t := e.Constant(1, 1, e.Fraction, []float64{0.5}).Within(1)
			before := e.Cost()
			if _, err := e.Polynomials(t, how, p.Coefficients); err != nil {
				return err
			}
			after := e.Cost()
			if i == 0 {
				cost = &EvaluationCost{
					Rounds:        after.Rounds - before.Rounds,
					Reductions:    int(after.Reductions - before.Reductions),
					BytesPerParty: (after.Bytes - before.Bytes) * int64(values),
				}
			}
			return nil
		}
	}
	err = interactivetest.Run(interactivetest.Options{}, programs...).Err()
	if errors.As(err, new(*spdz.RangeError)) { // all parties have it
		return nil, room, nil
	}
	return cost, room, err
}
