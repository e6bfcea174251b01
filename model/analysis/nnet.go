package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model"
	"consilium/model/ranking"
	"consilium/model/table"
)

// network is a multilayer perceptron, trained by gradient descent on the patients of all hospitals as
// package model does it; without hidden layers it is logistic or linear regression. Each hospital holds
// some of its patients back, on whom all of them test it together.
type network struct {
	fit
	program *model.Program
	test    float64 // share of a hospital's patients that is held back
	seed    uint64  // of that choice, and of the weights before training
	weights int     // how many it has
	exact   bool    // it may have more weights than the patients hide
}

var nnetKind = Kind{
	Name:     "nnet",
	Examples: []string{"nnet(died ~ age + sex, hidden = c(8, 4))"},
	Answers:  "a neural network, with accuracy, AUC and calibration in test patients",
	InR:      "`nnet`, by gradient descent",
	Exact:    "each step, so with `epochs = 1` the network of the pooled table",
	Near:     "the AUC, to 0.01",
	Refused:  "there are fewer than 3 patients for each weight",
	Asks:     "How well can a neural network predict {outcome} from {of}?",
	Title:    "A network that predicts {outcome}",
	Results:  []string{"a neural network", "how well it predicts"},
	read:     nnet,
	Modes:    modes{modeSums: fixedTerms},
}

const nnetExample = "nnet(readmitted ~ age + sex, hidden = c(8, 4), rounds = 300)"

// nnet reads nnet(y ~ …, hidden = c(…), rounds = …, rate = …, epochs = …, seed = …, test = …).
func nnet(c call) (*Question, error) {
	left, right, err := c.formula(nnetExample, "hidden", "rounds", "rate", "epochs", "seed", "test")
	if err != nil {
		return nil, err
	}
	n := network{exact: c.Exact}
	if n.outcome, err = c.variable(left); err != nil {
		return nil, err
	}
	if _, err = c.event(left); err != nil && n.outcome.Levels != nil {
		return nil, err
	}
	n.linear = err != nil
	if n.design, err = c.design(right); err != nil {
		return nil, err
	}
	if n.design.strata || n.design.offset != nil || len(n.design.columns) == 0 {
		return nil, right.Errorf("a network learns from variables, and has no strata() or offset()")
	}
	if err := n.plan(c); err != nil {
		return nil, err
	}
	q := &Question{needs: append([]string{n.outcome.Name}, n.design.variables()...), groups: n.design.cells(), analysis: n, network: &n}
	if n.test > 0 {
		q.split = n.split
	}
	return q, nil
}

// plan reads the options, and makes the program of them.
func (n *network) plan(c call) error {
	o := options{call: c, example: nnetExample}
	var hidden []int
	for _, units := range o.numbers("hidden", 1, 1000, 1) {
		hidden = append(hidden, int(units))
	}
	training := model.Training{Trainer: "fedsgd", LocalEpochs: 1, Rounds: int(o.number("rounds", 300, 1, 10_000, 1))}
	training.Rate = o.number("rate", 0.1, 1e-6, 100, 0)
	if epochs := o.number("epochs", 0, 0, 1000, 1); epochs > 0 {
		training.Trainer, training.LocalEpochs = "fedavg", int(epochs)
	}
	n.seed, n.test = uint64(o.number("seed", 1, 0, 1<<53, 1)), o.number("test", 0.2, 0, 0.9, 0)
	if o.err != nil {
		return o.err
	}
	// Columns and an outcome that is a number come scaled, so their ranges are units only; and Encode
	// makes integers of the values, so the fixed point is as wide as can be.
	task := &model.Task{
		Name:       "nnet",
		MaxRows:    10_000_000,
		Table:      model.TableFormat{Header: true, Separator: ","},
		Generator:  &model.Generator{Hospitals: 1},
		Label:      model.Label{Column: "(outcome)", Min: -1, Max: 1},
		Model:      model.ModelSettings{Kind: "linear"},
		Training:   training,
		FixedPoint: model.FixedPoint{Range: 1 << 58},
	}
	for _, column := range n.design.columns {
		task.Features = append(task.Features, model.Feature{
			Column: column.name,
			Kind:   model.Number,
			Min:    -1,
			Max:    1,
		})
	}
	if !n.linear {
		task.Label, task.Model.Kind = model.Label{Rule: "(outcome) == 1"}, "logistic"
	}
	if hidden != nil {
		task.Model = model.ModelSettings{
			Kind:       "mlp",
			Hidden:     hidden,
			Activation: "tanh",
			Seed:       n.seed,
		}
	}
	var err error
	if n.program, err = model.NewProgram(model.Plan{Task: task}); err != nil {
		return c.Errorf("%w", err)
	}
	n.weights = len(n.program.Start().Weights)
	return nil
}

// split divides a hospital's usable patients, always in the same way: as the hospital has drawn them, and in a
// demonstration by the seed and their order.
func (n network) split(rows *table.Table) (train, test *table.Table) {
	held := rows.HeldBack
	if held == nil || n.test == 0 {
		held = (&model.Dataset{Y: rows.Columns[n.outcome.Name], Binary: !n.linear}).Drawn(n.test, n.seed)
	}
	return rows.Select(func(row int) bool { return !held[row] }), rows.Select(func(row int) bool { return held[row] })
}

func (n network) scales(known Known) []scale {
	return scales(n.spans(), known["moments"][1:], known.one("moments"))
}

// dataset is the scaled columns and outcomes, as the program takes them.
func (n network) dataset(known Known, rows *table.Table) *model.Dataset {
	scaled := n.scaled(n.scales(known))
	x, outcomes, _ := scaled.patients(rows, len(scaled.columns))
	return &model.Dataset{Features: n.names()[1:], X: slices.Concat(x...), Y: outcomes, Binary: !n.linear}
}

// state is what the program goes on from.
func (n network) state(known Known) model.State {
	if known["weights"] == nil {
		return n.program.Start()
	}
	return model.State{
		Round:        int(known.one("round")),
		Weights:      known["weights"],
		TrainRows:    int64(known.one("trained")),
		Standardiser: &model.Standardiser{Mean: known["mean"], SD: known["sd"]},
	}
}

// name tells a trained network from every other one.
func (n network) name(known Known) string {
	state := n.state(known)
	state.Round, state.TrainRows = 0, 0
	return fmt.Sprintf("%x", state.Hash())
}

// Next is the scales of the columns, then what the program sums, then the test.
func (n network) Next(known Known) int {
	if known["moments"] == nil {
		return 1 + 2*len(n.spans())
	}
	if known["diverged"] != nil || n.tooLarge(known) {
		return 0
	}
	if step, more := n.program.Next(n.state(known)); more {
		return step.Length
	}
	return n.testLength(known)
}

// patientsPerWeight are at least those that a network learns from in a study. Each round opens a number for each weight:
// of more numbers than the patients have values, these could be computed.
const patientsPerWeight = 3

func (n network) tooLarge(known Known) bool {
	return !n.exact && patientsPerWeight*float64(n.weights) > known.one("moments")
}

// Add is the sums for scales, the program's update, or how the network does on the patients held back.
func (n network) Add(known Known, rows *table.Table) []float64 {
	train, test := n.split(rows)
	if known["moments"] == nil {
		return append([]float64{float64(train.Rows)}, n.moments(train)...)
	}
	state := n.state(known)
	if _, more := n.program.Next(state); !more {
		scores, outcomes := n.program.Predict(state, n.dataset(known, test))
		return n.tests(known, scores, outcomes)
	}
	update, err := n.program.Update(state, n.dataset(known, train), nil)
	if err != nil { // more patients than the program takes; what is no number is not encoded
		return slices.Repeat([]float64{math.NaN()}, n.Next(known))
	}
	return update
}

// mostWeight is beyond what columns of unit spread lead to: training that comes there goes on growing,
// until a hospital's part could not be encoded any more and all questions would wait for it.
const mostWeight = 100

// Take follows the program.
func (n network) Take(known Known, sum []float64) (Known, error) {
	if known["moments"] == nil {
		if counts(sum[:1]) != nil || sum[0] == 0 {
			return nil, errSum
		}
		return known.with("moments", sum...), nil
	}
	state := n.state(known)
	if _, more := n.program.Next(state); !more && known["tested"] != nil {
		return takeRanks(n.ranks(known), known, sum), nil
	} else if !more {
		return known.with("tested", sum...), nil
	}
	next, err := n.program.Apply(state, sum)
	if err != nil {
		return nil, err
	}
	if state.Round == 0 {
		next.Weights = n.withoutConstant(next)
		known = known.with("mean", next.Standardiser.Mean...).with("sd", next.Standardiser.SD...)
	}
	if slices.ContainsFunc(next.Weights, func(w float64) bool { return math.Abs(w) > mostWeight }) {
		return known.with("diverged", float64(state.Round)), nil
	}
	return known.with("weights", next.Weights...).with("round", float64(next.Round)).with("trained", float64(next.TrainRows)), nil
}

// withoutConstant are the first weights, 0 for columns that do not vary: nothing is learned from them,
// and new patients in whom they do are not to be judged by chance.
func (n network) withoutConstant(s model.State) []float64 {
	weights, columns := slices.Clone(s.Weights), len(s.Standardiser.SD)
	units := 1
	if hidden := n.program.Plan().Task.Model.Hidden; hidden != nil {
		units = hidden[0]
	}
	for _, j := range s.Standardiser.Constant() {
		for u := range units {
			weights[u*(columns+1)+1+j] = 0
		}
	}
	return weights
}

// Opens names the sums.
func (n network) Opens() string {
	return "In each step the joint change of the network. In the end the network, and how it does on test patients."
}

// Network is a fitted network, or a regression if it has no hidden layers. Its inputs are columns less
// their mean, divided by their SD; its output is the log-odds of the outcome, or an outcome that is a
// number.
type Network struct {
	Outcome    string    `json:"outcome"`
	Columns    []string  `json:"columns"` // named as in R: a category has one for each level but the first
	Mean       []float64 `json:"mean"`
	SD         []float64 `json:"sd"`         // 1 where a column is the same in all patients
	Hidden     []int     `json:"hidden"`     // units of each hidden layer
	Activation string    `json:"activation"` // of hidden units: "tanh"
	Weights    []float64 `json:"weights"`    // layer by layer, unit by unit, the bias of each first
}

// Answer is the network, and how it did on the patients held back.
func (n network) Answer(known Known) []Answer {
	if n.tooLarge(known) {
		return []Answer{{Refused: fmt.Sprintf("the network has %d weights, and each needs at least %d patients to learn from: take "+
			"fewer units in hidden = c(…)", n.weights, patientsPerWeight)}}
	}
	if round := known["diverged"]; round != nil {
		rate := n.program.Plan().Rate
		return []Answer{{Refused: fmt.Sprintf("the weights grew without end from round %v on: take smaller steps than rate = %v, "+
			"such as rate = %v", round[0], rate, rate/5)}}
	}
	a := Answer{Network: n.fitted(known), Glance: map[string]Number{"nobs": Number(known.one("trained"))}}
	a.Model = n.model(a.Network)
	var constant []string
	for j, sd := range known["sd"] {
		if sd == 0 {
			constant = append(constant, n.design.columns[j].name)
		}
	}
	if constant != nil {
		a.Note = fmt.Sprintf("Nothing is learned from %s: the same in all patients.", strings.Join(constant, ", "))
	}
	if tested := known["tested"]; tested != nil {
		n.judge(&a, tested, known)
	}
	return []Answer{a}
}

// fitted is the network on the columns' own scale.
func (n network) fitted(known Known) *Network {
	state, scales := n.state(known), n.scales(known)
	f := &Network{Outcome: n.outcome.Name, Hidden: []int{}, Weights: slices.Clone(state.Weights)}
	if hidden := n.program.Plan().Task.Model.Hidden; hidden != nil {
		f.Hidden, f.Activation = hidden, n.program.Plan().Task.Model.Activation
	}
	for j, c := range n.design.columns {
		s := scales[j]
		f.Columns = append(f.Columns, c.name)
		f.Mean = append(f.Mean, s.center+s.spread*state.Standardiser.Mean[j])
		f.SD = append(f.SD, s.spread*state.Standardiser.Scale(j))
	}
	if !n.linear {
		return f
	}
	inputs := len(f.Columns) // of the output unit, whose weights are the last
	if len(f.Hidden) > 0 {
		inputs = f.Hidden[len(f.Hidden)-1]
	}
	output, outcome := f.Weights[len(f.Weights)-inputs-1:], scales[len(scales)-1]
	for i := range output {
		output[i] *= outcome.spread
	}
	output[0] += outcome.center
	return f
}

// testLength is that of the coming sum over patients held back: how predictions compare with outcomes, and then, of a yes or no, how
// well they tell patients apart.
func (n network) testLength(known Known) int {
	switch {
	case n.test == 0:
		return 0
	case known["tested"] == nil:
		return 4
	case n.linear || len(known["tested"]) != 4 || ranked(known):
		return 0
	}
	return n.ranks(known).Length(known["tenths"])
}

// ranks: "tested" has the sums of the scores and of their squares.
func (n network) ranks(known Known) ranking.Scale {
	tested := known["tested"]
	patients := max(1, tested[0])
	mean := tested[2] / patients
	return ranking.Scale{Middle: mean, Spread: math.Sqrt(max(0, tested[3]/patients-float64(mean*mean))), Open: n.exact}
}

// judged are the patients, how many predictions are right, and the scores and their squares; of a number the patients, squared
// errors, outcomes and their squares.
func (n network) judged(scores, outcomes []float64) []float64 {
	sums := []float64{float64(len(scores)), 0, 0, 0}
	for i, y := range outcomes {
		x, e := scores[i], scores[i]-y
		if !n.linear {
			sums[1] += number((x >= 0) == (y == 1))
		} else {
			sums[1], x = sums[1]+e*e, y
		}
		sums[2], sums[3] = sums[2]+x, sums[3]+x*x
	}
	return sums
}

// tests is this hospital's part of the test.
func (n network) tests(known Known, scores, outcomes []float64) []float64 {
	if known["tested"] == nil {
		return n.judged(scores, outcomes)
	}
	return n.ranks(known).Add(known["tenths"], scores, outcomes)
}

// judge adds to an answer what the test says.
func (n network) judge(a *Answer, tested []float64, known Known) {
	patients := tested[0]
	a.Glance["nobs.test"] = Number(patients)
	if n.linear {
		scales := n.scales(known)
		unit := scales[len(scales)-1].spread
		a.Glance["mse"] = Number(tested[1] / patients * unit * unit)
		a.Glance["r.squared"] = Number(1 - tested[1]/(tested[3]-tested[2]*tested[2]/patients))
		return
	}
	a.Glance["accuracy"] = Number(tested[1] / patients)
	a.tellRanks(known)
}
