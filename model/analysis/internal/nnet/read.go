package nnet

import (
	"cmp"
	"slices"
	"strings"

	"consilium/internal/base/curve"
	"consilium/model"
	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/internal/survival"
	"consilium/model/formula"
	"consilium/model/internal/neural"
)

var Kind = rcall.Kind{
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
	Read:     nnet,
	Modes:    rcall.Modes{rcall.ModeSums: rcall.FixedTerms, rcall.ModeAnswer: rcall.FixedTerms},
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
func nnet(c rcall.Call) (*engine.Spec, error) {
	left, right, err := c.Formula(nnetExample, "hidden", "rounds", "rate", "epochs", "seed", "test", "decay", "optimizer", "best",
		"patience")
	if err != nil {
		return nil, err
	}

	n := Network{exact: c.Exact, OnShares: c.Closed}
	outcomes, err := n.readOutcome(c, left)
	if err != nil {
		return nil, err
	}
	c.Indicators = true // a network's file has no other columns
	if n.Design, err = design.Read(c, right); err != nil {
		return nil, err
	}
	if n.Design.ByHospital || n.Design.Offset != nil || len(n.Design.Columns) == 0 {
		return nil, right.Errorf("a network learns from variables, and has no strata() or offset()")
	}

	if err := n.readOptions(c); err != nil {
		return nil, err
	}
	spec := &engine.Spec{Needs: append(outcomes, n.Design.Variables()...), Groups: n.Design.InteractionGroups(), Method: &n}
	if n.Test > 0 {
		spec.Split = n.Split
	}
	return spec, nil
}

// readOutcome reads a number, a category or Surv(time, event), and returns the names of its variables.
func (n *Network) readOutcome(c rcall.Call, left formula.Expr) (names []string, err error) {
	if left.Kind == formula.Call && left.Text == "Surv" {
		l, err := survival.ReadSurv(c, left)
		if err != nil {
			return nil, err
		}
		if l.Entry != nil {
			return nil, left.Errorf("nnet takes no delayed entry: write Surv(time, event), or ask coxph")
		}
		n.Outcome, n.time = l.Event, l.Exit
		return l.Variables(), nil
	}

	if n.Outcome, err = c.Variable(left); err != nil {
		return nil, err
	}
	if n.classes() == nil {
		if _, err = c.Event(left); err != nil && n.Outcome.Levels != nil {
			return nil, err
		}
		n.Linear = err != nil
	}
	return []string{n.Outcome.Name}, nil
}

// readOptions sets the shape of the network and how it is trained.
func (n *Network) readOptions(c rcall.Call) error {
	o := rcall.Options{Call: c, Example: nnetExample}
	n.shape = neural.Network{Inputs: len(n.Design.Columns), Outputs: max(1, len(n.classes())), Activation: model.NewActivation("tanh")}
	for _, units := range o.Numbers("hidden", 1, 1000, 1) {
		n.shape.Hidden = append(n.shape.Hidden, int(units))
	}

	optimizer, rate := "sgd", sgdRate
	if !n.hasPlainOutcome() {
		optimizer = "adam"
	}
	if n.adam = o.Choice("optimizer", optimizer, "sgd", "adam") == "adam"; n.adam {
		rate = adamRate
	}
	n.Rounds, n.rate = int(o.Number("rounds", defaultRounds, 1, 10_000, 1)), o.Number("rate", rate, 1e-6, 100, 0)
	n.epochs, n.decay = int(o.Number("epochs", 0, 0, 1000, 1)), o.Number("decay", 0, 0, 1e6, 0)
	n.seed, n.Test = uint64(o.Number("seed", 1, 0, 1<<53, 1)), o.Number("test", 0.2, 0, 0.9, 0)
	n.readRule(&o)

	switch {
	case n.OnShares && !n.hasPlainOutcome():
		o.Fail(c.Expr, `with reveal = "answer" a network predicts a number or two classes; ask this one without reveal`)
	case n.OnShares && (n.adam || n.epochs > 0 || n.Rule.Metric != ""):
		o.Fail(c.Expr, `with reveal = "answer" a network takes plain gradient steps, and no round is evaluated: leave out optimizer, `+
			"epochs, best and patience")
	case n.epochs > 0 && !n.usesProgram():
		o.Fail(c.Expr, "epochs is for plain gradient descent on a number or two classes, without decay: leave it out")
	}
	if o.Err != nil {
		return o.Err
	}

	var err error
	if n.Program, err = model.NewProgram(model.Plan{Task: n.task()}); err != nil {
		return c.Errorf("%w", err)
	}
	return nil
}

// readRule reads which round's model is kept, and when the training stops early.
func (n *Network) readRule(o *rcall.Options) {
	const last = "last"
	best, patience := last, 0.0
	if _, stops := o.Value("patience"); stops || o.Patience != 0 || n.adam && n.Test > 0 {
		best = metricLoss
	}
	choices := append(n.metricNames(), last)
	if _, own := o.Value("best"); o.Best != "" && !own && !slices.Contains(choices, o.Best) {
		o.Fail(o.Expr, "the study's best = %q is not one of this network's choices: %s", o.Best, strings.Join(choices, ", "))
	}
	best = o.Choice("best", cmp.Or(o.Best, best), choices...)
	if _, fixed := o.Value("rounds"); n.adam && !fixed && best != last {
		patience = defaultPatience
	}
	patience = o.Number("patience", cmp.Or(float64(o.Patience), patience), 1, 10_000, 1)

	switch {
	case best == last && patience > 0:
		o.Fail(o.Expr, `patience needs a metric to watch: write best = "loss"`)
	case best == last:
	case n.Test == 0:
		o.Fail(o.Expr, "best and patience need test patients: leave them out, or hold some back, as in test = 0.2")
	default:
		n.Rule = curve.Rule{Metric: best, Least: best == metricLoss || best == metricMSE, Patience: int(patience)}
	}
}

// task describes the training to package model, which standardises the columns and takes plain gradient steps. Columns and a
// numeric outcome come scaled, so their ranges are units only. Encode makes the integers, so the fixed point is as wide as can be.
func (n Network) task() *model.Task {
	task := &model.Task{
		Name:       "nnet",
		MaxRows:    10_000_000,
		Table:      model.TableFormat{Header: true, Separator: ","},
		Generator:  &model.Generator{Hospitals: 1},
		Label:      model.Label{Column: "(outcome)", Min: -1, Max: 1},
		Model:      model.ModelSettings{Kind: "linear"},
		Training:   model.Training{Trainer: "fedsgd", LocalEpochs: 1, Rounds: n.Rounds, Rate: n.rate},
		FixedPoint: model.FixedPoint{Range: 1 << 58},
	}
	for _, column := range n.Design.Columns {
		task.Features = append(task.Features, model.Feature{Column: column.Name, Kind: model.Number, Min: -1, Max: 1})
	}

	if n.epochs > 0 {
		task.Training.Trainer, task.Training.LocalEpochs = "fedavg", n.epochs
	}
	if !n.Linear {
		task.Label, task.Model.Kind = model.Label{Rule: "(outcome) == 1"}, "logistic"
	}
	if n.shape.Hidden != nil {
		task.Model = model.ModelSettings{Kind: "mlp", Hidden: n.shape.Hidden, Activation: "tanh", Seed: n.seed}
	}
	return task
}
