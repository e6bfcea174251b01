package nnet

import (
	"fmt"

	"consilium/model"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/mpc"
	"consilium/model/analysis/internal/num"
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

// SharedTraining is a network that is to be trained on secret shares.
type SharedTraining struct {
	Program      *model.Program     // its task has the ranges of the columns
	Standardiser model.Standardiser // of all hospitals
	Rows         *model.Dataset     // of this hospital
}

// AwaitsShares reports whether the training on secret shares comes next.
func (n Network) AwaitsShares(state engine.State) bool { return n.phase(state) == phaseShares }

// SharedInput returns this hospital's part of that training.
func (n Network) SharedInput(state engine.State, rows *table.Table) (SharedTraining, error) {
	train, _ := n.Split(rows)
	s := SharedTraining{Standardiser: *standardiser(state), Rows: n.Dataset(state, train)}
	s.Standardiser.Rows = int64(trainingRows(state))

	if n.Linear {
		for i, y := range s.Rows.Y {
			s.Rows.Y[i] = min(1, max(-1, y/outcomeReach))
		}
	}

	var err error
	s.Program, err = model.NewProgram(model.Plan{Task: n.sharedTask(state)})
	return s, err
}

// sharedTask describes the training to the engine that computes on shares, whose input is a task. A numeric outcome comes scaled to
// its range.
func (n Network) sharedTask(state engine.State) *model.Task {
	// The rows come from SharedInput, so the table's format and the generator only complete the task.
	task := &model.Task{
		Name:       "nnet",
		MaxRows:    10_000_000,
		Table:      model.TableFormat{Header: true, Separator: ","},
		Generator:  &model.Generator{Hospitals: 1},
		Label:      model.Label{Column: "(outcome)", Min: -1, Max: 1},
		Model:      model.ModelSettings{Kind: "linear"},
		Training:   model.Training{Trainer: "fedsgd", LocalEpochs: 1, Rounds: n.Rounds, Rate: n.optimiser.Rate},
		FixedPoint: model.FixedPoint{Range: 1 << 58},
	}

	// The penalty is decay·Σw² on the summed loss, and a task's is L2/2·Σw² on the mean loss.
	task.Training.L2 = 2 * n.decay / trainingRows(state)

	scales := n.scales(state)
	for j, w := range n.Design.Spans() {
		low := scales[j].Standardise(w.Middle - w.Half)
		high := scales[j].Standardise(w.Middle + w.Half)
		task.Features = append(task.Features, model.Feature{Column: n.Design.Columns[j].Name, Kind: model.Number, Min: low, Max: high})
	}

	if !n.Linear {
		task.Label = model.Label{Rule: "(outcome) == 1"}
		task.Model.Kind = "logistic"
	}
	if n.shape.Hidden != nil {
		task.Model = model.ModelSettings{Kind: "mlp", Hidden: n.shape.Hidden, Activation: "tanh", Seed: n.seed}
	}
	return task
}

// WithTrained returns the state after the training on shares. weights is nil if the training left the fixed-point range.
func (n Network) WithTrained(state engine.State, weights []float64) engine.State {
	if weights == nil {
		// No round is revealed, so 0 stands for the round in which it diverged.
		return state.With(keyDiverged, 0)
	}

	// The outcome was divided by outcomeReach, which the output layer undoes.
	output := n.shape.Layers()[len(n.shape.Hidden)].At
	if n.Linear {
		weights = append(weights[:output:output], num.Multiple(outcomeReach, weights[output:])...)
	}
	return withNextRound(state.With(fit.KeyWeights, weights...), float64(n.Rounds), trainingRows(state),
		state.Scalar(engine.KeyStrata))
}

func (n Network) refusalOnShares(state engine.State) string {
	units := 1
	for _, hidden := range n.shape.Hidden {
		units += hidden
	}

	switch patients := trainingRows(state); {
	case state[keyDiverged] != nil:
		return fmt.Sprintf("the network does not stay within the fixed-point range on secret shares: take rate = %v, add decay, take "+
			"fewer units, or narrow the ranges in the dictionary", n.optimiser.Rate/5)
	case patients*float64(units*n.Rounds) > maxSharedWork || patients*float64(n.shape.Inputs) > mpc.MaxSharedValues:
		return fmt.Sprintf(`too large for reveal = "answer": patients × units × rounds is at most %d, and patients × columns at most %d; `+
			"take fewer rounds or units, or ask without reveal", maxSharedWork, mpc.MaxSharedValues)
	}
	return ""
}
