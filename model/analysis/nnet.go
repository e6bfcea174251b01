package analysis

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/curve"
	"consilium/model"
	"consilium/model/fitted"
	"consilium/model/internal/neural"
	"consilium/model/table"
)

// network is a multilayer perceptron that is trained on the summed gradients of all hospitals. Without hidden layers it is a
// linear, logistic, multinomial or Cox regression. Each hospital holds some patients back, on whom the joint model is tested.
type network struct {
	linearPredictor
	time    *table.Variable // of Surv(time, event), whose event is the outcome; else nil
	shape   neural.Network
	program *model.Program
	schedule
	test     float64 // share of a hospital's patients that is held back
	seed     uint64  // of that choice, and of the initial weights
	exact    bool    // it may have more weights than the patients hide
	onShares bool    // it is trained on secret shares, and no gradient is revealed
}

// schedule says how a network is trained.
type schedule struct {
	rounds int
	rate   float64
	epochs int     // local steps of each hospital in a round; 0: gradients are summed
	decay  float64 // times the sum of squared weights is added to the summed loss, as in R's nnet
	adam   bool
	rule   curve.Rule
}

// classes returns the levels of an outcome that has more than two, and nil for any other.
func (n network) classes() []string {
	if len(n.outcome.Levels) > 2 {
		return n.outcome.Levels
	}
	return nil
}

// hasPlainOutcome reports whether the outcome is a number or binary.
func (n network) hasPlainOutcome() bool { return n.time == nil && n.classes() == nil }

// usesProgram reports whether package model takes the steps, as it does for a task.
func (n network) usesProgram() bool { return n.hasPlainOutcome() && !n.adam && n.decay == 0 }

// split divides a hospital's usable patients, always in the same way: as the hospital has drawn them, and in a
// demonstration by the seed and their order.
func (n network) split(rows *table.Table) (train, test *table.Table) {
	held := rows.HeldBack
	if held == nil || n.test == 0 {
		held = (&model.Dataset{Y: rows.Columns[n.outcome.Name], Binary: !n.linear && n.classes() == nil}).Drawn(n.test, n.seed)
	}
	return rows.Select(func(row int) bool { return !held[row] }), rows.Select(func(row int) bool { return held[row] })
}

func (n network) scales(state State) []scale {
	return scales(n.spans(), state["moments"][1:], state.scalar("moments"))
}

// dataset returns the scaled columns and outcomes.
func (n network) dataset(state State, rows *table.Table) *model.Dataset {
	scaled := n.withScales(n.scales(state))
	x, outcomes, _ := scaled.matrix(rows, len(scaled.columns))
	return &model.Dataset{Features: n.names()[1:], X: slices.Concat(x...), Y: outcomes, Binary: !n.linear}
}

// modelState returns the current weights and the standardiser. Its round is one more than the steps taken.
func (n network) modelState(state State) model.State {
	if state["weights"] == nil {
		return n.program.Start()
	}
	return model.State{
		Round:        int(state.scalar("round")),
		Weights:      state["weights"],
		TrainRows:    int64(state.scalar("trained")),
		Standardiser: &model.Standardiser{Mean: state["mean"], SD: state["sd"]},
	}
}

// modelName identifies the weights at which the coming sum is computed. Sums at the same weights must cover the same hospitals. The
// final test of an earlier round's model repeats no figure of that round, so it has a name of its own.
func (n network) modelName(state State) string {
	current, suffix := n.modelState(state), ""
	if n.phase(state) >= phaseMoments && !slices.Equal(n.chosen(state), current.Weights) {
		current.Weights, suffix = n.chosen(state), "-test"
	}
	current.Round, current.TrainRows = 0, 0
	return fmt.Sprintf("%x%s", current.Hash(), suffix)
}

// chosen returns the weights of the best round, or the latest if no metric chooses.
func (n network) chosen(state State) []float64 {
	if best := state["best weights"]; best != nil {
		return best
	}
	return state["weights"]
}

// Reveals names what the hospitals learn.
func (n network) Reveals() string {
	if n.onShares {
		return "Each hospital's number of patients, the sizes of groups, and the mean and standard deviation of each item. No step of " +
			"the training. In the end the network, and how it does on test patients."
	}
	return "In each step the joint change of the network, and how it does on test patients. In the end the network."
}

// Network is a fitted network, or a regression if it has no hidden layers. Its inputs are columns minus their mean, divided by
// their SD. Its output is the log-odds of a binary outcome, a numeric outcome itself, or the log hazard ratio. With Levels it has
// one output for each, whose softmax are the probabilities.
type Network struct {
	Outcome    string    `json:"outcome"`
	Levels     []string  `json:"levels,omitempty"` // of an outcome that has more than two
	Columns    []string  `json:"columns"`          // named as in R: a category has one for each level but the first
	Mean       []float64 `json:"mean"`
	SD         []float64 `json:"sd"`         // 1 where a column is the same in all patients
	Hidden     []int     `json:"hidden"`     // units of each hidden layer
	Activation string    `json:"activation"` // of hidden units: "tanh"
	Weights    []float64 `json:"weights"`    // layer by layer, unit by unit, the bias of each first
}

// Result returns the chosen network, and how it did on the test patients.
func (n network) Result(state State) Answer {
	if why := n.refusal(state); why != "" {
		return Answer{Refused: why}
	}

	a := Answer{Network: n.fitted(state, n.chosen(state)), Glance: map[string]Number{"nobs": Number(state.scalar("trained"))}}
	a.Model = n.fittedModel(a.Network)

	var constant []string
	for j, sd := range state["sd"] {
		if sd == 0 {
			constant = append(constant, n.design.columns[j].name)
		}
	}
	if constant != nil {
		addNote(&a, fmt.Sprintf("Nothing is learned from %s: the same in all patients.", strings.Join(constant, ", ")))
	}
	if state["best weights"] != nil {
		addNote(&a, fmt.Sprintf("This is the network after round %v of %v, which had the best %s. The same test patients chose it, so its "+
			"figures are slightly optimistic.", state.scalar("best round"), state.scalar("round")-1, n.rule.Metric))
	}

	n.addTestMetrics(&a, state)
	return a
}

// patientsPerWeight is the least number of training patients for each weight. Each round reveals a number for each weight, and
// from more numbers than the patients have values, those values could be computed.
const patientsPerWeight = 3

// refusal says why there is no network, or returns "".
func (n network) refusal(state State) string {
	switch patients := state.scalar("moments"); {
	case !n.exact && patientsPerWeight*float64(n.shape.Size()) > patients:
		return fmt.Sprintf("the network has %d weights, and each needs at least %d patients to learn from: take "+
			"fewer units in hidden = c(…)", n.shape.Size(), patientsPerWeight)
	case state["diverged"] != nil && !n.onShares:
		return fmt.Sprintf("the weights grew without end from round %v on: take smaller steps than rate = %v, "+
			"such as rate = %v", state.scalar("diverged"), n.rate, n.rate/5)
	case n.onShares:
		return n.refusalOnShares(state)
	}
	return ""
}

// fitted returns the network with these weights, on the columns' own scales.
func (n network) fitted(state State, weights []float64) *Network {
	z, scales := n.modelState(state).Standardiser, n.scales(state)
	f := &Network{Outcome: n.outcome.Name, Levels: n.classes(), Hidden: []int{}, Weights: slices.Clone(weights)}
	if n.shape.Hidden != nil {
		f.Hidden, f.Activation = n.shape.Hidden, "tanh"
	}
	for j, c := range n.design.columns {
		s := scales[j]
		f.Columns = append(f.Columns, c.name)
		f.Mean = append(f.Mean, s.center+s.spread*z.Mean[j])
		f.SD = append(f.SD, s.spread*z.Scale(j))
	}

	output := f.Weights[n.shape.Layers()[len(f.Hidden)].At:]
	switch {
	case n.linear:
		outcome := scales[len(scales)-1]
		for i := range output {
			output[i] *= outcome.spread
		}
		output[0] += outcome.center
	case n.time != nil: // the partial likelihood leaves the bias open; the average patient gets the hazard ratio 1
		average := model.NewMatrix(1, 1+n.shape.Inputs)
		average.Data[0] = 1
		output[0] -= n.shape.Scores(weights, average).Data[0]
	}
	return f
}

// fittedModel returns the network of an answer, for new patients.
func (n network) fittedModel(f *Network) *fitted.Model {
	m := &fitted.Model{
		Scale:   fitted.Probability,
		Outcome: outcomeOf(n.outcome),
		Network: &fitted.Network{Levels: f.Levels, Hidden: f.Hidden, Activation: f.Activation, Weights: f.Weights},
	}
	switch {
	case n.linear:
		m.Scale = fitted.Value
	case n.time != nil:
		m.Scale = fitted.Hazard
	case f.Levels != nil:
		m.Scale = fitted.Class
	}

	for j, c := range n.design.fittedColumns() {
		m.Network.Columns = append(m.Network.Columns, fitted.Standardised{Column: c, Mean: f.Mean[j], SD: f.SD[j]})
	}
	return m
}
