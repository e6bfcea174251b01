package model

import (
	"errors"
	"fmt"
	"slices"
)

const (
	StepStandardise = "standardise" // round 0: joint means and standard deviations of the features
	StepTrain       = "train"       // rounds 1 to Program.Rounds
	StepEvaluate    = "evaluate"    // after them, if the plan asks for it: joint test metrics, in one to three sums
)

// Program is a study, round by round. It holds only settings, and may be used from several goroutines.
type Program struct {
	plan      Plan
	model     Model
	trainer   Trainer
	codec     Codec      // of the evaluation
	sumCodec  Codec      // of training
	unitCodec Codec      // of round 0, whose values are scaled to the unit interval
	features  []string   // d names
	intervals []interval // d declared ranges
	label     interval   // declared range of a label that is a number
	groups    []group    // that round 0 counts; nil where all hospitals may see each patient
	noisy     *noisy     // of a private study, else nil
}

// Step says what a round sums.
type Step struct {
	Round  int    // 0 standardise, 1…R train, R+1 evaluate, with R from Program.Rounds
	Name   string // StepStandardise, StepTrain or StepEvaluate
	Length int    // values in a hospital's vector
	Codec  Codec  // how they become integers
	Noisy  bool   // each hospital adds noise to these integers, for differential privacy
}

// NewProgram checks everything that can be checked before a run: the task, the settings, and that no sum can leave the
// fixed-point range. The last holds for hospitals that were included in round 0 (see [Model.GradientReach] for what is proved).
// Others may have values many standard deviations from the joint mean. Encode then refuses them, and never clips.
func NewProgram(plan Plan) (*Program, error) {
	plan = plan.WithDefaults()
	if err := plan.validate(); err != nil {
		return nil, fmt.Errorf("plan study: %w", err)
	}
	t := plan.Task
	p := &Program{
		plan:     plan,
		model:    newModel(t),
		features: t.FeatureNames(),
		label:    interval{low: t.Label.Min, span: t.Label.Max - t.Label.Min},
	}

	for _, r := range t.Ranges() {
		p.intervals = append(p.intervals, interval{r[0], r[1] - r[0]})
	}
	if plan.SmallestGroup > 0 {
		p.groups = groupsOf(t)
	}

	p.codec = Codec{FractionBits: t.FixedPoint.FractionBits, Range: t.FixedPoint.Range, Parties: plan.Hospitals}
	p.unitCodec = p.codec.narrowed(float64(t.MaxRows)) // round 0 sums values in [0, 1], so spare bits go to the fraction
	if plan.Private != nil {
		p.noisy = newNoisy(plan)
	}
	var err error
	if p.trainer, p.sumCodec, err = newTrainer(plan, p.model, p.codec); err != nil {
		return nil, fmt.Errorf("plan study of task %s: %w", t.Name, err)
	}
	if err := p.checkHeadroom(); err != nil {
		return nil, fmt.Errorf("plan study of task %s: %w", t.Name, err)
	}
	return p, nil
}

// checkHeadroom makes sure that values fit the range, and sums fit the codec. Values of round 0 and of the evaluation are sums
// over rows in units of the declared ranges, at most max_rows. The log-loss of a badly diverged model could exceed that. It has
// the whole range, and beyond it Encode refuses.
func (p *Program) checkHeadroom() error {
	if p.noisy != nil {
		return p.noisy.codec.Validate()
	}
	if err := p.codec.Validate(); err != nil {
		return fmt.Errorf("fixed point: %w", err)
	}
	if err := p.sumCodec.Validate(); err != nil {
		return fmt.Errorf("fixed point of %s: %w", p.plan.Trainer, err)
	}
	rows := p.plan.Task.MaxRows
	if reach := p.trainer.Reach(rows, p.plan.Hospitals); reach > p.sumCodec.Range {
		return fmt.Errorf("fixed point: a value of %s can reach %.3g (max_rows %d, %d hospitals), beyond the range %.12g; lower "+
			"max_rows or the learning rate, or raise fixed_point.range (%d of %d bits are used)",
			p.plan.Trainer, reach, rows, p.plan.Hospitals, p.codec.Range, p.codec.Bits(), maxCodecBits)
	}
	return nil
}

// Plan returns the plan with its defaults filled in.
func (p *Program) Plan() Plan { return p.plan }

// WeightNames names the weights: "(Intercept)", then the features, or those of
// a network ([MLP.Names]).
func (p *Program) WeightNames() []string { return p.model.Names(p.features) }

// Start returns the state before round 0.
func (p *Program) Start() State { return State{Weights: p.model.Start()} }

// Next says what the next round sums. It returns false when the study is finished.
func (p *Program) Next(s State) (Step, bool) {
	step := Step{Round: s.Round, Codec: p.codec}
	last := p.Rounds(s)
	switch {
	case s.Round == 0:
		step.Name = StepStandardise
		step.Length = 1 + 2*len(p.features) + p.sizesLength()
		step.Codec = p.unitCodec
	case s.Round >= 1 && s.Round <= last:
		return p.training(s.Round), true
	case s.Round == last+1 && p.plan.Evaluate && (s.Fit == nil || s.Fit.Outcome == Converged):
		step.Name = StepEvaluate
		step.Length = p.evaluationLength(s)
	default:
		return Step{}, false
	}
	// This changes only the step of a private study. The number of weights, here 0, matters for training rounds alone.
	return p.noisy.step(step, 0), true
}

// training returns the step of a training round. p.noisy may be nil.
func (p *Program) training(round int) Step {
	return p.noisy.step(Step{Round: round, Name: StepTrain, Length: p.trainer.Length(), Codec: p.sumCodec}, p.model.Size())
}

// Values returns the length of a training update.
func (p *Program) Values() int { return p.training(1).Length }

// Limit returns the largest magnitude of an encoded value in a training update.
func (p *Program) Limit() int64 { return p.training(1).Codec.Limit() }

// Rounds returns the number of training rounds of the study: those of the plan, or fewer if newton has ended earlier.
func (p *Program) Rounds(s State) int {
	if s.Fit != nil && s.Fit.Outcome != Searching {
		return s.Fit.Rounds
	}
	return p.plan.Rounds
}

// EndsByItself reports whether the study may take fewer rounds than planned.
func (p *Program) EndsByItself() bool { return p.plan.Trainer == "newton" }

// step does the same as Next for a state that must fit this program and have a next round.
func (p *Program) step(s State) (Step, error) {
	step, more := p.Next(s)
	if !more {
		return Step{}, fmt.Errorf("round %d: the study has no such round", s.Round)
	}
	if err := p.checkState(s); err != nil {
		return Step{}, fmt.Errorf("round %d: %w", s.Round, err)
	}
	return step, nil
}

// checkState refuses the state of another program.
func (p *Program) checkState(s State) error {
	if want := p.model.Size(); len(s.Weights) != want {
		return fmt.Errorf("the state has %d weights, but the model has %d", len(s.Weights), want)
	}
	if z := s.Standardiser; s.Round > 0 && (z == nil || len(z.Mean) != len(p.features) || len(z.SD) != len(p.features)) {
		return fmt.Errorf("the state is not standardised over the %d features of task %s", len(p.features), p.plan.Task.Name)
	}
	// Only newton has a Fit, and only after round 1, its first training round.
	if needed := p.plan.Trainer == "newton" && s.Round > 1; needed != (s.Fit != nil) {
		return fmt.Errorf("the state was not produced by trainer %s", p.plan.Trainer)
	}
	if s.Fit != nil {
		return s.Fit.check(len(s.Weights))
	}
	return nil
}

// Update returns this hospital's vector for the next round, unprotected. It must not leave the hospital before [Codec.Encode] and
// the protocol. Training and standardisation use the train rows, the evaluation the test rows. Either may be nil or empty, and
// has at most the task's max_rows.
func (p *Program) Update(s State, train, test *Dataset) ([]float64, error) {
	for _, d := range []*Dataset{train, test} {
		if limit := p.plan.Task.MaxRows; d.Rows() > limit {
			return nil, fmt.Errorf("update: round %d: the data set has %d rows, the task's max_rows is %d", s.Round, d.Rows(), limit)
		}
	}
	return p.update(s, train, test)
}

// update does the same without the limit on rows, which [Replay] of pooled rows does not need.
func (p *Program) update(s State, train, test *Dataset) ([]float64, error) {
	step, err := p.step(s)
	if err != nil {
		return nil, fmt.Errorf("update: %w", err)
	}
	rows := train
	if step.Name == StepEvaluate {
		rows = test
	}
	if err := errors.Join(p.checkColumns(train), p.checkColumns(test)); err != nil {
		return nil, fmt.Errorf("update: round %d: %w", s.Round, err)
	}
	if step.Noisy {
		return p.noisyUpdate(step, s, rows), nil
	}

	// The disclosure rules apply to exact sums only.
	if err := errors.Join(p.checkEnough(train, test), p.checkLate(s, train)); err != nil {
		return nil, fmt.Errorf("update: round %d: %w", s.Round, err)
	}
	switch step.Name {
	case StepStandardise:
		return append(standardiseUpdate(p.intervals, rows), p.groupSizes(train, test)...), nil
	case StepTrain:
		return p.trainer.Update(s.Weights, s.Standardiser.Design(rows)), nil
	default:
		return p.evaluationSums(s, rows), nil
	}
}

func (p *Program) checkColumns(d *Dataset) error {
	if d == nil {
		return nil
	}
	if !slices.Equal(d.Features, p.features) || d.Binary != p.plan.Task.Label.Binary() {
		return fmt.Errorf("the columns of the data set differ from those of task %s", p.plan.Task.Name)
	}
	if len(d.X) != d.Rows()*len(d.Features) {
		return fmt.Errorf("the data set has %d values for %d rows of %d features", len(d.X), d.Rows(), len(d.Features))
	}
	return nil
}

// Apply returns the state after the next round, given the sum of the included hospitals' vectors. It is the same, bit for bit, on
// every machine. A [RareError] ends the study: the caller must open nothing more of it.
func (p *Program) Apply(s State, sum []float64) (State, error) {
	step, err := p.step(s)
	if err != nil {
		return State{}, fmt.Errorf("apply sum: %w", err)
	}
	if len(sum) != step.Length {
		return State{}, fmt.Errorf("apply sum: round %d: %d values, expected %d", s.Round, len(sum), step.Length)
	}

	next := s
	switch {
	case step.Noisy:
		next, err = p.applyNoisy(step, s, sum)
	case step.Name == StepStandardise:
		var z Standardiser
		z, err = standardiseApply(p.intervals, sum, p.unitCodec.SumError(p.plan.Hospitals))
		if err == nil {
			if err := p.checkGroups(sum); err != nil {
				return State{}, err
			}
			err = p.checkResolved(z, sum)
		}
		next.Standardiser = &z
		next.OneLabel = p.hasOneLabel(sum)
	case step.Name == StepTrain:
		next, err = p.trainer.Apply(s, sum)
		if err == nil {
			err = p.checkExactFit(next, sum)
		}
	default:
		next, err = p.evaluated(s, sum)
	}
	if err != nil {
		return State{}, fmt.Errorf("apply sum: round %d, %s: %w", s.Round, step.Name, err)
	}

	// An exact evaluation takes several sums in one round, so evaluated advances the round itself.
	if step.Name != StepEvaluate || step.Noisy {
		next.Round = s.Round + 1
	}

	// The encoding refuses NaN and infinities, which is how divergence shows.
	if _, err := next.MarshalBinary(); err != nil {
		return State{}, fmt.Errorf("apply sum: round %d, %s: the model diverged, lower the learning rate: %w", s.Round, step.Name, err)
	}
	return next, nil
}

// Open decodes the revealed sum of encoded updates, and applies it.
func (p *Program) Open(s State, sum []int64) (State, error) {
	step, _ := p.Next(s)
	values := make([]float64, len(sum))
	if err := step.Codec.Decode(values, sum); err != nil {
		return State{}, err
	}
	return p.Apply(s, values)
}

// Evaluations returns the largest number of sums that the evaluation takes: one, and for a binary label two more for the AUC.
func (p *Program) Evaluations() int {
	switch {
	case !p.plan.Evaluate:
		return 0
	case p.plan.Task.Label.Binary():
		return 3
	}
	return 1
}
