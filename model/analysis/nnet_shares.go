package analysis

import (
	"fmt"

	"consilium/model"
	"consilium/model/table"
)

// With reveal = "answer", a network's columns are standardised from sums, and its steps are taken on secret shares of the rows.

const (
	// maxSharedWork limits patients × units × rounds, for each of which a hospital sends roughly 700 bytes.
	maxSharedWork = 3_000_000
	// outcomeReach is how many mean absolute deviations from its mean a numeric outcome can have on shares. Values beyond are
	// clipped, because the declared range can be so wide that gradient descent would hardly move.
	outcomeReach = 8
)

// sharedInput is documented as analysis.SharedTraining, which converts to it.
type sharedInput struct {
	Program      *model.Program
	Standardiser model.Standardiser
	Rows         *model.Dataset
}

// awaitsShares reports whether the training on secret shares comes next.
func (n network) awaitsShares(state State) bool { return n.phase(state) == phaseShares }

// sharedInput returns this hospital's part of that training.
func (n network) sharedInput(state State, rows *table.Table) (sharedInput, error) {
	train, _ := n.split(rows)
	s := sharedInput{Standardiser: *n.modelState(state).Standardiser, Rows: n.dataset(state, train)}
	s.Standardiser.Rows = int64(state.scalar("moments"))

	task, scales := n.task(), n.scales(state)
	task.Training.L2 = 2 * n.decay / state.scalar("moments")
	for j, w := range n.design.spans() {
		task.Features[j].Min, task.Features[j].Max = scales[j].standardise(w.middle-w.half), scales[j].standardise(w.middle+w.half)
	}
	if n.linear {
		for i, y := range s.Rows.Y {
			s.Rows.Y[i] = min(1, max(-1, y/outcomeReach))
		}
	}

	var err error
	s.Program, err = model.NewProgram(model.Plan{Task: task})
	return s, err
}

// withTrained returns the state after the training. Without weights, it left the range of the fixed-point numbers.
func (n network) withTrained(state State, weights []float64) State {
	if weights == nil {
		return state.with("diverged", 0)
	}

	if output := n.shape.Layers()[len(n.shape.Hidden)].At; n.linear {
		weights = append(weights[:output:output], scaledVector(outcomeReach, weights[output:])...)
	}
	return withNextRound(state.with("weights", weights...), float64(n.rounds), state.scalar("moments"), state.scalar("strata"))
}

func (n network) refusalOnShares(state State) string {
	units := 1
	for _, hidden := range n.shape.Hidden {
		units += hidden
	}

	switch patients := state.scalar("moments"); {
	case state["diverged"] != nil:
		return fmt.Sprintf("the network does not stay within the fixed-point range on secret shares: take rate = %v, add decay, take "+
			"fewer units, or narrow the ranges in the dictionary", n.rate/5)
	case patients*float64(units*n.rounds) > maxSharedWork || patients*float64(n.shape.Inputs) > maxSharedValues:
		return fmt.Sprintf(`too large for reveal = "answer": patients × units × rounds is at most %d, and patients × columns at most %d; `+
			"take fewer rounds or units, or ask without reveal", maxSharedWork, maxSharedValues)
	}
	return ""
}
