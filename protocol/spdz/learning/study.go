package learning

import (
	"errors"
	"fmt"

	"consilium/model"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// Study is one hospital's side of a training on shares.
type Study struct {
	*Plan
	Train    *model.Dataset
	Test     *model.Dataset
	Seed     [wide.SeedSize]byte        // must be drawn afresh from a cryptographic generator
	DrawSeed func() [wide.SeedSize]byte // replaces Seed where a testnet needs to record it; may be nil
	Tell     func(Progress)             // reports progress; may be nil
	Before   func(Moment) error         // called at each Moment, and may pause or end the study; may be nil
	Begun    int                        // between two hospitals: this hospital's number of earlier attempts

	// Kept holds the last two checkpoints that Keep received in earlier runs of the same study, latest first. If every hospital has
	// one, the study resumes, after resharing if hospitals have left. If one has none, the study restarts.
	Kept [][]byte
	Keep func([]byte) error // stores a checkpoint; may be nil

	// Finish stores the result. Run succeeds only after Finish has succeeded at every hospital. It may be nil.
	Finish func(*Result) error
}

// Moment is a point at which a study can be paused. Round 0 standardises and shares the rows, each epoch is one round, and the last
// round reveals the model.
type Moment struct {
	Round int
	Phase string   // PhaseDeal in round 0; PhaseOpen and PhaseCombine in others
	Run   [32]byte // session identifier
	Cost  spdz.Cost
}

// Phases of a round. The rows are shared in PhaseDeal. Masked products, and in the last round the model, are opened in PhaseOpen.
// The results are checked and stored in PhaseCombine.
const (
	PhaseDeal    = "deal"
	PhaseOpen    = "open"
	PhaseCombine = "combine"
)

// Progress reports the step that a study has reached.
type Progress struct {
	Step  string // "standardise" and "share", or "resume"; "train", "open", "evaluate"
	Epoch int    // completed epochs
	Cost  spdz.Cost
}

// Result is a hospital's output.
type Result struct {
	State       model.State // without trained weights if only predictions are revealed
	Rows        []int       // public number of training rows, by party from 1
	Predictions []float64   // for this hospital's test rows, with RevealPredictions
	Ranges      []spdz.Range
	Cost        spdz.Cost
	Rate        float64 // the final learning rate, which the range guard may have halved
	Halvings    int
}

// Run runs this hospital's side of the study on c.
func (s *Study) Run(c *interactive.Channel) (*Result, error) {
	if c.Parties() != s.Parties {
		return nil, fmt.Errorf("there are %d hospitals, and the plan is for %d", c.Parties(), s.Parties)
	}

	cfg := s.Config()
	cfg.Seed = s.Seed
	if s.DrawSeed != nil {
		cfg.Seed = s.DrawSeed()
	}
	e, err := newEngine(c, cfg)
	if err != nil {
		return nil, err
	}

	r := &run{Study: s, engine: e, result: &Result{State: s.Program.Start()}}
	steps, err := r.steps()
	if err != nil {
		return nil, err
	}

	for _, step := range steps {
		if err := r.beforeStep(step.name); err != nil {
			return nil, err
		}

		first := r.Training.First
		if r.resumed != nil {
			first = r.resumed.Epoch
		}
		r.report(step.name, first)
		if err := step.do(); err != nil {
			return nil, fmt.Errorf("%s: %w", step.name, err)
		}
	}

	if err := r.finish(); err != nil {
		return nil, err
	}
	return r.result, r.before(r.Training.Epochs+1, PhaseCombine)
}

func newEngine(c *interactive.Channel, cfg spdz.Config) (*spdz.Engine, error) {
	if cfg.Dishonest {
		return newTwoPartyEngine(c, cfg)
	}
	return spdz.New(c, cfg)
}

// steps returns the steps to run: all of them, or those after a checkpoint if every hospital has one.
func (r *run) steps() ([]step, error) {
	if r.BetweenTwo() {
		return []step{{"standardise", r.standardiseBetweenTwo}, {"share", r.share}, {"train", r.train}, {"open", r.open}}, r.checkAttempts()
	}

	steps := []step{{"standardise", r.aggregateRound}, {"share", r.share}, {"train", r.train}, {"open", r.open}, {"evaluate", r.evaluate}}
	resumes, err := r.agreeToResume()
	if err != nil || !resumes {
		return steps, err
	}
	// The checkpoint replaces the first two steps: it holds the standardiser and the shared rows.
	return append([]step{{"resume", r.resume}}, steps[2:]...), nil
}

// finish stores the result and waits until all hospitals have stored theirs.
func (r *run) finish() error {
	r.result.Ranges = r.engine.Ranges()
	r.result.Cost = r.engine.Cost()
	if r.Finish != nil {
		if err := r.Finish(r.result); err != nil {
			return fmt.Errorf("keep the result: %w", err)
		}
	}
	return r.engine.Meet()
}

// beforeStep calls Before for the steps that start a round.
func (r *run) beforeStep(name string) error {
	switch name {
	case "standardise":
		return r.before(0, PhaseDeal)
	case "open":
		return r.before(r.Training.Epochs+1, PhaseOpen)
	}
	return nil
}

func (r *run) before(round int, phase string) error {
	if r.Before == nil {
		return nil
	}
	return r.Before(Moment{
		Round: round,
		Phase: phase,
		Run:   r.engine.Run(),
		Cost:  r.engine.Cost(),
	})
}

type step struct {
	name string
	do   func() error
}

// run is the state of one attempt at a study.
type run struct {
	*Study
	engine  *spdz.Engine
	result  *Result
	x       *spdz.Secret
	y       *spdz.Secret
	weights spdz.Weights
	saved   []savedState
	resumed *spdz.Continued
}

func (r *run) report(step string, epoch int) {
	if r.Tell != nil {
		r.Tell(Progress{Step: step, Epoch: epoch, Cost: r.engine.Cost()})
	}
}

// aggregateRound runs the program's next round, if there is one, by secure aggregation.
func (r *run) aggregateRound() error {
	if _, more := r.Program.Next(r.result.State); !more {
		return nil
	}
	update, err := r.Program.Update(r.result.State, r.Train, r.Test)
	if err != nil {
		return err
	}
	return r.aggregate(r.Program, update)
}

// aggregate reveals the sum of all hospitals' updates and applies it to the state.
func (r *run) aggregate(p *model.Program, update []float64) error {
	step, _ := p.Next(r.result.State)
	encoded := make([]int64, step.Length)
	if err := step.Codec.Encode(encoded, update); err != nil {
		return err
	}

	sums, err := r.engine.Sum(encoded)
	if err != nil {
		return err
	}
	if r.result.State, err = p.Open(r.result.State, sums); err != nil {
		return errors.Join(err, r.engine.Meet()) // no hospital leaves before all have seen the error
	}
	return nil
}

// share secret-shares the training rows of all hospitals. The number of each hospital's rows is public.
func (r *run) share() error {
	z := *r.result.State.Standardiser
	x, y := r.encodeRows(z, r.Train)
	var err error
	if r.result.Rows, err = r.announceRows(r.Train); err != nil {
		return err
	}
	if err := r.checkRows(z); err != nil {
		return err
	}

	features := make([]spdz.Shape, r.Parties+1)
	labels := make([]spdz.Shape, r.Parties+1)
	for party, rows := range r.result.Rows {
		features[party] = spdz.Shape{Rows: rows, Cols: r.Training.Inputs}
		labels[party] = spdz.Shape{Rows: rows, Cols: 1}
	}

	total := 0
	for _, rows := range r.result.Rows {
		total += rows
	}
	if err := r.chooseFraction(z, total); err != nil {
		return err
	}

	xs, err := r.engine.Input(features, x, r.featureBound(z))
	if err != nil {
		return err
	}
	ys, err := r.engine.Input(labels, y, 1)
	if err != nil {
		return err
	}
	r.x = r.engine.Stack(xs[1:]...)
	r.y = r.engine.Stack(ys[1:]...)
	return nil
}

// announceRows exchanges the hospitals' numbers of rows. It rejects more than the task's maximum, because every hospital allocates
// memory for all rows.
func (r *run) announceRows(own *model.Dataset) ([]int, error) {
	all, err := r.engine.Announce(own.Rows())
	if err != nil {
		return nil, err
	}
	limit := r.Program.Plan().Task.MaxRows
	for party, rows := range all {
		if rows > limit {
			return nil, fmt.Errorf("party %d announces %d rows, the task's max_rows is %d", party, rows, limit)
		}
	}
	return all, nil
}

// checkRows rejects row counts that disagree with the total behind the standardisation. It also rejects a hospital with very few
// rows, which would obtain a model of the other hospitals' patients alone.
func (r *run) checkRows(z model.Standardiser) error {
	minRows := r.Program.Plan().SmallestGroup
	total := 0
	if r.BetweenTwo() {
		minRows = model.SmallestGroup
	}

	for party, rows := range r.result.Rows[1:] {
		total += rows
		if rows < minRows {
			return fmt.Errorf("party %d announces %d rows, it takes at least %d", party+1, rows, minRows)
		}
	}

	if int64(total) != z.Rows {
		return fmt.Errorf("hospitals announce %d rows, and had %d in the sum of means and spreads", total, z.Rows)
	}
	return nil
}

// chooseFraction sets the engine to the most fractional bits that the model allows.
func (r *run) chooseFraction(z model.Standardiser, rows int) error {
	fraction, err := r.fraction(z, rows)
	if err == nil {
		r.engine.SetFraction(fraction)
	}
	return err
}

// train runs the training from the initial or the restored weights.
func (r *run) train() error {
	start := r.weights
	if start == nil {
		var err error
		if start, err = r.Training.Constant(r.engine, r.initialWeights()); err != nil {
			return err
		}
	}

	training := r.Training
	if r.resumed != nil {
		training = r.resumed.Apply(training)
	}
	if !r.BetweenTwo() {
		training.Save = r.saveCheckpoint
	}

	training.Before = func(epoch int, end bool) error {
		if end {
			return r.before(epoch+1, PhaseCombine)
		}
		return r.before(epoch+1, PhaseOpen)
	}
	training.Each = func(epoch int, _ spdz.Weights) error {
		r.report("train", epoch)
		return nil
	}

	out, err := training.Train(r.engine, r.x, r.y, start)
	if err != nil {
		return err
	}
	r.weights = out.Weights
	r.result.Rate = out.Rate
	r.result.Halvings = out.Halvings
	return nil
}

// open reveals the weights to all hospitals, or to each hospital only its own predictions.
func (r *run) open() error {
	if r.Reveal == RevealPredictions {
		return r.predict()
	}

	w, err := r.weights.Open(r.engine)
	if err != nil {
		return err
	}

	r.result.State.Weights = r.unscaled(*r.result.State.Standardiser, w)
	// Move the program's state past the standardisation and all training rounds, so that its next round is the evaluation.
	r.result.State.Round = r.Program.Plan().Rounds + 1
	r.result.State.TrainRows = int64(r.x.Rows)
	return nil
}

// predict shares every hospital's test rows and reveals their predictions to that hospital alone.
func (r *run) predict() error {
	x, _ := r.encodeRows(*r.result.State.Standardiser, r.Test)
	rows, err := r.announceRows(r.Test)
	if err != nil {
		return err
	}

	shapes := make([]spdz.Shape, r.Parties+1)
	for party, count := range rows {
		shapes[party] = spdz.Shape{Rows: count, Cols: r.Training.Inputs}
	}
	xs, err := r.engine.Input(shapes, x, r.featureBound(*r.result.State.Standardiser))
	if err != nil {
		return err
	}
	if err := r.engine.PromiseRows(xs[1:]...); err != nil {
		return err
	}

	for party := 1; party <= r.Parties; party++ {
		if rows[party] == 0 {
			continue
		}
		p, err := r.Training.Predict(r.engine, r.weights, xs[party])
		if err != nil {
			return err
		}
		opened, err := r.engine.OpenTo(party, p)
		if err != nil {
			return err
		}
		if opened != nil {
			r.result.Predictions = opened
		}
	}

	if r.label.half != 0 {
		for i, v := range r.result.Predictions {
			r.result.Predictions[i] = r.label.middle + v*r.label.half
		}
	}
	return nil
}

// evaluate computes the pooled metrics, unless the weights stay secret.
func (r *run) evaluate() error {
	if r.Reveal == RevealPredictions {
		return nil
	}
	for _, more := r.Program.Next(r.result.State); more; _, more = r.Program.Next(r.result.State) {
		if err := r.aggregateRound(); err != nil {
			return err
		}
	}
	return nil
}
