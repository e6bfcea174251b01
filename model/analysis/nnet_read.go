package analysis

import (
	"cmp"
	"slices"
	"strings"

	"consilium/internal/curve"
	"consilium/model"
	"consilium/model/formula"
	"consilium/model/internal/neural"
)

var nnetKind = kindSpec{
	Name:     "nnet",
	Examples: []string{"nnet(died ~ age + sex, hidden = c(8, 4))"},
	Answers:  "a neural network for a number, classes or survival, with its accuracy in test patients",
	InR:      "`nnet`, by gradient descent or Adam",
	Exact:    "each step, so with `epochs = 1` the network of the pooled table",
	Near:     "the AUC, to 0.01",
	Refused:  "there are fewer than 3 patients for each weight",
	Asks:     "How well can a neural network predict {outcome} from {of}?",
	Title:    "A network that predicts {outcome}",
	Results:  []string{"a neural network", "how well it predicts"},
	read:     nnet,
	Modes:    modes{modeSums: fixedTerms, modeAnswer: fixedTerms},
}

const nnetExample = "nnet(readmitted ~ age + sex, hidden = c(8, 4), rounds = 300)"

// Defaults of nnet.
const (
	defaultRounds   = 300
	defaultPatience = 30 // with Adam, unless the number of rounds is given
	sgdRate         = 0.1
	adamRate        = 0.01
)

// nnet reads nnet(y ~ …) and its options.
func nnet(c call) (*Spec, error) {
	left, right, err := c.formula(nnetExample, "hidden", "rounds", "rate", "epochs", "seed", "test", "decay", "optimizer", "best",
		"patience")
	if err != nil {
		return nil, err
	}

	n := network{exact: c.Exact, onShares: c.Closed}
	outcomes, err := n.readOutcome(c, left)
	if err != nil {
		return nil, err
	}
	if n.design, err = readDesign(c, right); err != nil {
		return nil, err
	}
	if n.design.byHospital || n.design.offset != nil || len(n.design.columns) == 0 {
		return nil, right.Errorf("a network learns from variables, and has no strata() or offset()")
	}

	if err := n.readOptions(c); err != nil {
		return nil, err
	}
	spec := &Spec{needs: append(outcomes, n.design.variables()...), groups: n.design.interactionGroups(), method: &n}
	if n.test > 0 {
		spec.split = n.split
	}
	return spec, nil
}

// readOutcome reads a number, a category or Surv(time, event), and returns the names of its variables.
func (n *network) readOutcome(c call, left formula.Expr) (names []string, err error) {
	if left.Kind == formula.Call && left.Text == "Surv" {
		l, err := readSurv(c, left)
		if err != nil {
			return nil, err
		}
		if l.entry != nil {
			return nil, left.Errorf("nnet takes no delayed entry: write Surv(time, event), or ask coxph")
		}
		n.outcome, n.time = l.event, l.exit
		return l.variables(), nil
	}

	if n.outcome, err = c.variable(left); err != nil {
		return nil, err
	}
	if n.classes() == nil {
		if _, err = c.event(left); err != nil && n.outcome.Levels != nil {
			return nil, err
		}
		n.linear = err != nil
	}
	return []string{n.outcome.Name}, nil
}

// readOptions sets the shape of the network and how it is trained.
func (n *network) readOptions(c call) error {
	o := options{call: c, example: nnetExample}
	n.shape = neural.Network{Inputs: len(n.design.columns), Outputs: max(1, len(n.classes())), Activation: model.NewActivation("tanh")}
	for _, units := range o.numbers("hidden", 1, 1000, 1) {
		n.shape.Hidden = append(n.shape.Hidden, int(units))
	}

	optimizer, rate := "sgd", sgdRate
	if !n.hasPlainOutcome() {
		optimizer = "adam"
	}
	if n.adam = o.choice("optimizer", optimizer, "sgd", "adam") == "adam"; n.adam {
		rate = adamRate
	}
	n.rounds, n.rate = int(o.number("rounds", defaultRounds, 1, 10_000, 1)), o.number("rate", rate, 1e-6, 100, 0)
	n.epochs, n.decay = int(o.number("epochs", 0, 0, 1000, 1)), o.number("decay", 0, 0, 1e6, 0)
	n.seed, n.test = uint64(o.number("seed", 1, 0, 1<<53, 1)), o.number("test", 0.2, 0, 0.9, 0)
	n.readRule(&o)

	switch {
	case n.onShares && !n.hasPlainOutcome():
		o.fail(c.Expr, `with reveal = "answer" a network predicts a number or two classes; ask this one without reveal`)
	case n.onShares && (n.adam || n.epochs > 0 || n.rule.Metric != ""):
		o.fail(c.Expr, `with reveal = "answer" a network takes plain gradient steps, and no round is evaluated: leave out optimizer, `+
			"epochs, best and patience")
	case n.epochs > 0 && !n.usesProgram():
		o.fail(c.Expr, "epochs is for plain gradient descent on a number or two classes, without decay: leave it out")
	}
	if o.err != nil {
		return o.err
	}

	var err error
	if n.program, err = model.NewProgram(model.Plan{Task: n.task()}); err != nil {
		return c.Errorf("%w", err)
	}
	return nil
}

// readRule reads which round's model is kept, and when the training stops early.
func (n *network) readRule(o *options) {
	const last = "last"
	best, patience := last, 0.0
	if _, stops := o.value("patience"); stops || o.Patience != 0 || n.adam && n.test > 0 {
		best = metricLoss
	}
	choices := append(n.metricNames(), last)
	if _, own := o.value("best"); o.Best != "" && !own && !slices.Contains(choices, o.Best) {
		o.fail(o.Expr, "the study's best = %q is not one of this network's choices: %s", o.Best, strings.Join(choices, ", "))
	}
	best = o.choice("best", cmp.Or(o.Best, best), choices...)
	if _, fixed := o.value("rounds"); n.adam && !fixed && best != last {
		patience = defaultPatience
	}
	patience = o.number("patience", cmp.Or(float64(o.Patience), patience), 1, 10_000, 1)

	switch {
	case best == last && patience > 0:
		o.fail(o.Expr, `patience needs a metric to watch: write best = "loss"`)
	case best == last:
	case n.test == 0:
		o.fail(o.Expr, "best and patience need test patients: leave them out, or hold some back, as in test = 0.2")
	default:
		n.rule = curve.Rule{Metric: best, Least: best == metricLoss || best == metricMSE, Patience: int(patience)}
	}
}

// task describes the training to package model, which standardises the columns and takes plain gradient steps. Columns and a
// numeric outcome come scaled, so their ranges are units only. Encode makes the integers, so the fixed point is as wide as can be.
func (n network) task() *model.Task {
	task := &model.Task{
		Name:       "nnet",
		MaxRows:    10_000_000,
		Table:      model.TableFormat{Header: true, Separator: ","},
		Generator:  &model.Generator{Hospitals: 1},
		Label:      model.Label{Column: "(outcome)", Min: -1, Max: 1},
		Model:      model.ModelSettings{Kind: "linear"},
		Training:   model.Training{Trainer: "fedsgd", LocalEpochs: 1, Rounds: n.rounds, Rate: n.rate},
		FixedPoint: model.FixedPoint{Range: 1 << 58},
	}
	for _, column := range n.design.columns {
		task.Features = append(task.Features, model.Feature{Column: column.name, Kind: model.Number, Min: -1, Max: 1})
	}

	if n.epochs > 0 {
		task.Training.Trainer, task.Training.LocalEpochs = "fedavg", n.epochs
	}
	if !n.linear {
		task.Label, task.Model.Kind = model.Label{Rule: "(outcome) == 1"}, "logistic"
	}
	if n.shape.Hidden != nil {
		task.Model = model.ModelSettings{Kind: "mlp", Hidden: n.shape.Hidden, Activation: "tanh", Seed: n.seed}
	}
	return task
}
