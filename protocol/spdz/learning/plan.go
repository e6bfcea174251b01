package learning

import (
	"cmp"
	"fmt"
	"slices"

	"consilium/model"
	"consilium/protocol/spdz"
)

// Values of Settings.Reveal, which selects the output of a study.
const (
	RevealWeights     = "weights"
	RevealPredictions = "predictions" // each hospital learns only the predictions for its own test rows
)

// Values of Settings.Guard, which selects what happens when a weight or a pre-activation leaves its range.
const (
	GuardHalve = "halve" // roll back to the last check, and halve the learning rate
	GuardStop  = "stop"  // fail
	GuardClip  = "clip"  // clip the pre-activations; for weights, as GuardHalve
)

// Settings are the parameters of a study on shares, beyond those of its task.
type Settings struct {
	// Threshold is the privacy threshold t: a coalition of this many hospitals learns nothing. 0 selects the largest, ⌊(n−1)/2⌋. It
	// may be lowered when hospitals leave permanently, but never below Least, which defaults to 1.
	Threshold int
	Least     int

	Passive bool   // semi-honest security
	Batch   int    // rows per step, over all hospitals; 0 for all
	Seed    uint64 // of the shuffle of the rows into batches
	Guard   string // GuardHalve by default
	Reveal  string // RevealWeights by default
}

// Plan is the validated configuration of a training, which is the same at all hospitals.
type Plan struct {
	Settings
	Program  *model.Program
	Training spdz.Training
	Parties  int
	label    labelScale
}

// labelScale maps a numeric label to [−1, 1], as (label − middle)/half. It is zero for a binary label.
type labelScale struct{ middle, half float64 }

// The sigmoid is approximated by a polynomial of degree 9 on [−12, 12], with an error of at most 0.05. The range guard keeps its
// argument in that interval.
const (
	sigmoidDegree   = 9
	sigmoidInterval = 12
	maxFraction     = 18 // fractional bits, if the model allows that many
	minFraction     = 12
	weightLimit     = 4 // bound on the weights, for standardised features
	outputLimit     = 8 // bound on a numeric prediction, on the scale of labelScale
	guardEvery      = 5 // epochs between range checks; 1 with minibatches or between two hospitals
)

// NewPlan returns the plan for training p among that many parties, or an error if the training cannot run on shares.
func NewPlan(p *model.Program, parties int, s Settings) (*Plan, error) {
	plan := p.Plan()
	if plan.Trainer != "fedsgd" {
		return nil, fmt.Errorf("train on shares: trainer %q works on sums of updates; on shares it is fedsgd", plan.Trainer)
	}

	s.Reveal = cmp.Or(s.Reveal, RevealWeights)

	if parties == 2 {
		if err := s.checkBetweenTwo(plan.Task); err != nil {
			return nil, fmt.Errorf("train between two hospitals: %w", err)
		}
	}
	if err := s.setThreshold(parties); err != nil {
		return nil, fmt.Errorf("train on shares: %w", err)
	}
	if s.Reveal != RevealWeights && s.Reveal != RevealPredictions {
		return nil, fmt.Errorf("train on shares: reveal %q is unknown: expected one of %q, %q", s.Reveal, RevealWeights, RevealPredictions)
	}
	if s.Batch < 0 {
		return nil, fmt.Errorf("train on shares: batches of %d rows; 0 takes all", s.Batch)
	}

	r := &Plan{Settings: s, Program: p, Parties: parties}
	if _, err := spdz.Clear(parties, r.Config()); err != nil {
		return nil, fmt.Errorf("train on shares: %w", err)
	}

	network, err := r.network(plan.Task)
	if err != nil {
		return nil, err
	}
	if label := plan.Task.Label; !label.Binary() {
		r.label = labelScale{middle: (label.Min + label.Max) / 2, half: (label.Max - label.Min) / 2}
	}

	r.Training = spdz.Training{
		Network: network,
		Rate:    plan.Rate,
		L2:      plan.L2,
		Batch:   s.Batch,
		Epochs:  plan.Rounds,
		Limit:   weightLimit,
		Seed:    s.Seed,
		Guard:   spdz.Halve,
		Every:   guardEvery,
	}
	if s.Batch > 0 || r.BetweenTwo() {
		r.Training.Every = 1
	}
	return r, r.setGuard()
}

// setGuard translates Settings.Guard into the training's guard and clipping.
func (p *Plan) setGuard() error {
	t := &p.Training
	switch p.Guard {
	case "", GuardHalve:
	case GuardStop:
		t.Guard = spdz.Stop
	case GuardClip:
		if !t.Activation.Curved() && !t.Output.Curved() {
			return fmt.Errorf("train on shares: guard %q is about sigmoids and polynomials, and this model has none", p.Guard)
		}
		t.Activation.Clip = t.Activation.Curved()
		t.Output.Clip = t.Output.Curved()
	default:
		return fmt.Errorf("train on shares: guard %q is unknown: expected one of %q, %q, %q", p.Guard, GuardHalve, GuardStop, GuardClip)
	}
	return nil
}

// setThreshold lowers the threshold to the largest that this many parties allow, which is also its default. It fails if that is
// below Least.
func (s *Settings) setThreshold(parties int) error {
	largest := max(1, (parties-1)/2)
	if s.Least = max(1, s.Least); largest < s.Least || s.Threshold > 0 && s.Threshold < s.Least {
		return fmt.Errorf("%d hospitals and threshold %d, at least %d, which takes %d hospitals", parties, s.Threshold, s.Least,
			2*s.Least+1)
	}
	if s.Threshold == 0 || s.Threshold > largest {
		s.Threshold = largest
	}
	return nil
}

// Config returns the engine's configuration, without the seed.
func (p *Plan) Config() spdz.Config {
	return spdz.Config{
		Threshold: p.Threshold,
		Passive:   p.Passive,
		Fraction:  maxFraction,
		Dishonest: p.BetweenTwo(),
	}
}

// network translates the task's model into a network on shares.
func (p *Plan) network(t *model.Task) (n spdz.Network, err error) {
	n = spdz.Network{Inputs: len(t.FeatureNames()), Hidden: t.Model.Hidden, Output: spdz.Activation{Limit: outputLimit}}
	if t.Label.Binary() {
		n.Output, err = p.approximate("sigmoid")
	}
	if err != nil || len(n.Hidden) == 0 {
		return n, err
	}

	switch t.Model.Activation {
	case "relu":
		n.Activation = spdz.Activation{Rectifier: true}
	case "polynomial":
		n.Activation.Polynomial = model.Polynomial{Interval: t.Model.Interval, Coefficients: t.Model.Coefficients}
		if len(t.Model.Coefficients) == 0 {
			n.Activation.Polynomial = model.SigmoidPolynomial()
		}
	default:
		n.Activation, err = p.approximate(t.Model.Activation)
	}
	return n, err
}

// approximate returns the polynomial approximation of the sigmoid or of tanh.
func (p *Plan) approximate(name string) (spdz.Activation, error) {
	interval := float64(sigmoidInterval)
	degree := sigmoidDegree
	if p.BetweenTwo() {
		interval = twoPartyInterval
		degree = twoPartyDegree
	}
	if name == "tanh" { // tanh x = 2σ(2x) − 1
		interval /= 2
	}

	a, err := model.Approximate(model.ApproximationSettings{
		Function: name,
		Method:   "interpolation",
		Low:      -interval,
		High:     interval,
		Degree:   degree,
	})
	if err != nil {
		return spdz.Activation{}, err
	}
	return spdz.Activation{Polynomial: a.Polynomial}, nil
}

// initialWeights returns the model's initial weights, adapted to the scaled label. The weights of hidden layers with a polynomial
// activation are halved, so that outliers stay inside its interval.
func (p *Plan) initialWeights() []float64 {
	w := slices.Clone(p.Program.Start().Weights)
	if t := &p.Training; t.Activation.Curved() {
		// The output unit comes last, with a weight for each unit of the last hidden layer and a bias.
		for i := range w[:t.Size()-t.Hidden[len(t.Hidden)-1]-1] {
			w[i] /= 2
		}
	}

	if p.isLinear() {
		w[0] = -p.label.middle / p.label.half // predicts zero on the label's original scale
	}
	return w
}

// isLinear reports whether the model is a linear regression, whose weights are reported on the label's original scale. The weights
// of a network are not.
func (p *Plan) isLinear() bool {
	return p.label.half != 0 && len(p.Training.Hidden) == 0
}

// unscaled converts trained weights to the scales of the stored model: the unclamped standard deviations and, for a linear
// regression, the original label.
func (p *Plan) unscaled(z model.Standardiser, w []float64) []float64 {
	r := slices.Clone(w)
	clamped := p.clampSDs(z)
	// Only the first layer sees the features. Without hidden layers it is the one output unit.
	// Each unit has a bias followed by one weight for each feature.
	for unit := range append(p.Training.Hidden, 1)[0] {
		for j := range z.SD {
			r[unit*(len(z.SD)+1)+1+j] *= z.Scale(j) / clamped.Scale(j)
		}
	}

	if p.isLinear() {
		for i := range r {
			r[i] *= p.label.half
		}
		r[0] += p.label.middle
	}
	return r
}

// encodeRows returns the standardised features in row-major order, without the intercept, and the labels: 0 or 1 if binary, and
// otherwise scaled to [−1, 1].
func (p *Plan) encodeRows(z model.Standardiser, d *model.Dataset) (x, y []float64) {
	design := p.clampSDs(z).Design(d)
	constant := z.Constant()
	for i := range design.Rows() {
		// Column 0 of the design matrix is the intercept.
		row := design.X.Data[i*design.X.Stride+1 : (i+1)*design.X.Stride]
		for _, j := range constant {
			row[j] = 0 // even if a malicious party has falsely made it appear constant
		}
		x = append(x, row...)

		label := design.Y[i]
		if p.label.half != 0 {
			label = (label - p.label.middle) / p.label.half
		}
		y = append(y, label)
	}
	return x, y
}

// minRelativeSD is the smallest standard deviation by which a feature is divided, as a fraction of its declared range. A malicious
// party could falsify the pooled moments so that a feature hardly seems to vary. Without this floor the standardised values would
// then be so large that nothing else fits in the field.
const minRelativeSD = 1.0 / 32

// clampSDs returns the standardiser with which rows are shared: z with every non-zero standard deviation raised to the floor.
func (p *Plan) clampSDs(z model.Standardiser) model.Standardiser {
	z.SD = slices.Clone(z.SD)
	for j, r := range p.Program.Plan().Task.Ranges() {
		if z.SD[j] > 0 {
			z.SD[j] = max(z.SD[j], minRelativeSD*(r[1]-r[0]))
		}
	}
	return z
}

// featureBound returns a public bound on the standardised features, from their declared ranges and the revealed means and standard
// deviations.
func (p *Plan) featureBound(z model.Standardiser) float64 {
	z = p.clampSDs(z)
	reach := 1.0
	for j, r := range p.Program.Plan().Task.Ranges() {
		if z.SD[j] > 0 {
			reach = max(reach, (r[1]-z.Mean[j])/z.SD[j], (z.Mean[j]-r[0])/z.SD[j])
		}
	}
	return reach
}
