package learning

import (
	"errors"
	"fmt"

	"consilium/model"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// Study is one hospital's part.
type Study struct {
	*Plan
	Train    *model.Dataset
	Test     *model.Dataset
	Seed     [wide.SeedSize]byte        // fresh from a cryptographic source
	DrawSeed func() [wide.SeedSize]byte // instead of Seed, where a testnet wants to know it; may be nil
	Tell     func(Progress)             // may be nil
	Before   func(Moment) error         // is called at each Moment, and may pause or end the study; may be nil
	Begun    int                        // between two: how often this hospital has begun the study before

	// Kept has the last two checkpoints that Keep received in earlier runs of the same study, the latest first. If every hospital
	// has one, the study resumes from there. If there are fewer hospitals than before, they share the shares again. Otherwise the
	// study restarts.
	Kept [][]byte
	Keep func([]byte) error // may be nil

	// Finish receives the result before the other hospitals learn that this one has it. No hospital's part ends before all have
	// it. It may be nil.
	Finish func(*Result) error
}

// Moment is a point at which a study can be paused. Round 0 standardises and shares the rows, each step of the training is a
// round, and the last round opens the model.
type Moment struct {
	Round int
	Phase string   // PhaseDeal in round 0; PhaseOpen and PhaseCombine in others
	Run   [32]byte // names the computation
	Cost  spdz.Cost
}

// Phases of a study. Rows are dealt. Then sums open, under masks, and in the last round the model. Then the results are checked,
// combined and stored.
const (
	PhaseDeal    = "deal"
	PhaseOpen    = "open"
	PhaseCombine = "combine"
)

// Progress describes how far the study is.
type Progress struct {
	Step  string // "standardise" and "share", or "resume"; "train", "open", "evaluate"
	Epoch int    // behind, while training
	Cost  spdz.Cost
}

// Result is what a hospital has at the end.
type Result struct {
	State       model.State // weights zero where only predictions open
	Rows        []int       // training rows of each party, from 1: public
	Predictions []float64   // of this hospital's test rows, where they open
	Ranges      []spdz.Range
	Cost        spdz.Cost
	Rate        float64 // in the end: the range guard halves it
	Halvings    int
}

// Run runs the study as a program for a channel.
func (s *Study) Run(c *interactive.Channel) (*Result, error) {
	if c.Parties() != s.Parties {
		return nil, fmt.Errorf("%d hospitals for a plan of %d", c.Parties(), s.Parties)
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
		r.tell(step.name, first)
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
		return engineOfTwo(c, cfg)
	}
	return spdz.New(c, cfg)
}

// steps returns those from the beginning, or from the checkpoint that all have stored.
func (r *run) steps() ([]step, error) {
	if r.BetweenTwo() {
		return []step{{"standardise", r.scaleOfTwo}, {"share", r.share}, {"train", r.train}, {"open", r.open}}, r.agreeToBegin()
	}
	steps := []step{{"standardise", r.sum}, {"share", r.share}, {"train", r.train}, {"open", r.open}, {"evaluate", r.evaluate}}
	resumes, err := r.agreeToResume()
	if err != nil || !resumes {
		return steps, err
	}
	return append([]step{{"resume", r.resume}}, steps[2:]...), nil
}

func (r *run) finish() error {
	r.result.Ranges, r.result.Cost = r.engine.Ranges(), r.engine.Cost()
	if r.Finish != nil {
		if err := r.Finish(r.result); err != nil {
			return fmt.Errorf("keep the result: %w", err)
		}
	}
	return r.engine.Meet()
}

// beforeStep calls Before where a step begins a round.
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

type run struct {
	*Study
	engine  *spdz.Engine
	result  *Result
	x       *spdz.Secret
	y       *spdz.Secret
	weights spdz.Weights
	kept    []kept
	resumed *spdz.Continued
}

func (r *run) tell(step string, epoch int) {
	if r.Tell != nil {
		r.Tell(Progress{Step: step, Epoch: epoch, Cost: r.engine.Cost()})
	}
}

// sum runs a round of the program by a secure sum.
func (r *run) sum() error {
	if _, more := r.Program.Next(r.result.State); !more {
		return nil
	}
	update, err := r.Program.Update(r.result.State, r.Train, r.Test)
	if err != nil {
		return err
	}
	return r.add(r.Program, update)
}

// add opens the sum of all updates, and applies it.
func (r *run) add(p *model.Program, update []float64) error {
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
		return errors.Join(err, r.engine.Meet()) // no hospital leaves before all know
	}
	return nil
}

// share shares the rows. The number of each hospital's rows is public.
func (r *run) share() error {
	z := *r.result.State.Standardiser
	x, y := r.rows(z, r.Train)
	var err error
	if r.result.Rows, err = r.announceRows(r.Train); err != nil {
		return err
	}
	if err := r.checkRows(z); err != nil {
		return err
	}
	features, labels := make([]spdz.Shape, r.Parties+1), make([]spdz.Shape, r.Parties+1)
	for party, rows := range r.result.Rows {
		features[party], labels[party] = spdz.Shape{Rows: rows, Cols: r.Training.Inputs}, spdz.Shape{Rows: rows, Cols: 1}
	}
	total := 0
	for _, rows := range r.result.Rows {
		total += rows
	}
	if err := r.fit(z, total); err != nil {
		return err
	}
	xs, err := r.engine.Input(features, x, r.reach(z))
	if err != nil {
		return err
	}
	ys, err := r.engine.Input(labels, y, 1)
	if err != nil {
		return err
	}
	r.x, r.y = r.engine.Stack(xs[1:]...), r.engine.Stack(ys[1:]...)
	return nil
}

// announceRows tells the others how many rows this hospital has. It refuses more than the task allows, since all hospitals
// allocate memory for them.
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

// checkRows refuses other rows than those from which the scales were computed. It also refuses hospitals with hardly any rows,
// since the model would be that of the others' patients.
func (r *run) checkRows(z model.Standardiser) error {
	least, total := r.Program.Plan().SmallestGroup, 0
	if r.BetweenTwo() {
		least = model.SmallestGroup
	}
	for party, rows := range r.result.Rows[1:] {
		if total += rows; rows < least {
			return fmt.Errorf("party %d announces %d rows, it takes at least %d", party+1, rows, least)
		}
	}
	if int64(total) != z.Rows {
		return fmt.Errorf("hospitals announce %d rows, and had %d in the sum of means and spreads", total, z.Rows)
	}
	return nil
}

// fit sets as many fraction bits as the model leaves room for.
func (r *run) fit(z model.Standardiser, rows int) error {
	fraction, err := r.fraction(z, rows)
	if err == nil {
		r.engine.SetFraction(fraction)
	}
	return err
}

func (r *run) train() error {
	start := r.weights
	if start == nil {
		var err error
		if start, err = r.Training.Constant(r.engine, r.start()); err != nil {
			return err
		}
	}
	training := r.Training
	if r.resumed != nil {
		training = r.resumed.Apply(training)
	}
	if !r.BetweenTwo() {
		training.Save = r.keep
	}
	training.Before = func(epoch int, end bool) error {
		if end {
			return r.before(epoch+1, PhaseCombine)
		}
		return r.before(epoch+1, PhaseOpen)
	}
	training.Each = func(epoch int, _ spdz.Weights) error {
		r.tell("train", epoch)
		return nil
	}
	out, err := training.Train(r.engine, r.x, r.y, start)
	if err != nil {
		return err
	}
	r.weights, r.result.Rate, r.result.Halvings = out.Weights, out.Rate, out.Halvings
	return nil
}

// open opens the weights, or shows each hospital only its own predictions.
func (r *run) open() error {
	if r.Reveal == RevealPredictions {
		return r.predict()
	}
	w, err := r.weights.Open(r.engine)
	if err != nil {
		return err
	}
	r.result.State.Weights = r.unscaled(*r.result.State.Standardiser, w)
	r.result.State.Round = r.Program.Plan().Rounds + 1
	r.result.State.TrainRows = int64(r.x.Rows)
	return nil
}

func (r *run) predict() error {
	x, _ := r.rows(*r.result.State.Standardiser, r.Test)
	rows, err := r.announceRows(r.Test)
	if err != nil {
		return err
	}
	shapes := make([]spdz.Shape, r.Parties+1)
	for party, count := range rows {
		shapes[party] = spdz.Shape{Rows: count, Cols: r.Training.Inputs}
	}
	xs, err := r.engine.Input(shapes, x, r.reach(*r.result.State.Standardiser))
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

// evaluate computes joint metrics, if the weights are known.
func (r *run) evaluate() error {
	if r.Reveal == RevealPredictions {
		return nil
	}
	for _, more := r.Program.Next(r.result.State); more; _, more = r.Program.Next(r.result.State) {
		if err := r.sum(); err != nil {
			return err
		}
	}
	return nil
}
