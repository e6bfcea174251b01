package poster

import (
	"context"
	_ "embed"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"consilium/model"
	"consilium/testnet/input"
)

// ExplosionsOptions say which of the poster's figures to compute.
type ExplosionsOptions struct {
	Data       string // folder with pima.csv, or the folder above it
	Figure     string // figure2 or figure3
	Iterations int
	Seed       uint64 // of the split and of the weights before training
	Logger     *slog.Logger
	Tell       func(what string) // from two goroutines
}

// ExplosionRun is one training and its result.
type ExplosionRun struct {
	Name       string   `json:"name"`
	On         string   `json:"on"` // shares; fixed point, in the clear; floating point, in the clear
	Activation string   `json:"activation"`
	Degree     *int     `json:"degree"`   // null: the curve itself
	Interval   *float64 `json:"interval"` // half of its width; null: all numbers
	Layers     int      `json:"layers"`   // of weights
	Hidden     []int    `json:"hidden"`
	Guard      string   `json:"guard"` // none, check, clip
	Decay      float64  `json:"weight_decay"`
	Iterations int      `json:"iterations"` // asked for
	LeftAt     *int     `json:"left_at"`    // when a weighted sum first left the interval to stay out; null: never, see halvings
	ExplodedAt *int     `json:"exploded_at"`
	FloatAt    *int     `json:"exploded_at_in_floats"` // the same training in floating point
	MaxAbsZ    float64  `json:"max_abs_z"`             // of what the activation was given
	MaxAbsSum  float64  `json:"max_abs_sum"`           // of the weighted sums, before they are clipped
	Accuracy   float64  `json:"accuracy"`              // on the test rows
	Cause      string   `json:"cause"`
	Seconds    float64  `json:"seconds"`
	Halvings   int      `json:"rate_halvings"`        // by the guard
	Rounds     int      `json:"rounds,omitempty"`     // on shares
	BytesSent  int64    `json:"bytes_sent,omitempty"` // by a party, mean
	Trajectory []Point  `json:"-"`

	network network
}

// ExplosionsReport has the trainings of a figure.
type ExplosionsReport struct {
	Rows     int            `json:"rows"`
	TestRows int            `json:"test_rows"`
	Runs     []ExplosionRun `json:"runs"`
	Shared   []ExplosionRun `json:"-"` // of Runs: those on shares, the cure last
	// Difference is the accuracy of the cure less that of the exact sigmoid in floating point. The two trainings differ in
	// nothing else.
	Difference float64 `json:"accuracy_difference"`
}

// The poster's network as repeated here has 8 inputs, 4 hidden units, and a rate of 2. All trainings have the same weight decay.
// It is so small that the exact sigmoid's weighted sums reach 10, and polynomials explode all the same.
const (
	explosionRate     = 2
	explosionDecay    = 3e-5
	explosionFraction = 16
	guardedInterval   = 6
	guardedDegree     = 13
)

// pimaTask has all 768 rows and all eight columns, as published networks use them. Zeros stand for missing values.
//
//go:embed pima768.toml
var pimaTask []byte

// explosions has the data of the experiment.
type explosions struct {
	opt   ExplosionsOptions
	train model.Design
	test  model.Design
}

// Explosions computes the poster's figure 2 or 3. A network on Pima has a polynomial in place of the sigmoid, and "explodes": its training
// diverges once a weighted sum leaves the polynomial's interval. Figure 2 varies the approximation, and figure 3 the degree and the depth,
// both in the clear. Other trainings run on shares of three hospitals. There one polynomial explodes, a range check holds it, and a better
// one with clipping, "the cure", trains to the end.
//
// shared has the trainings on shares of a figure that was computed before with the same options. If it is nil, they run here.
func Explosions(ctx context.Context, opt ExplosionsOptions, shared []ExplosionRun) (*ExplosionsReport, error) {
	x, err := loadExplosions(opt)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	report := &ExplosionsReport{Rows: x.train.Rows(), TestRows: x.test.Rows()}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var both sync.WaitGroup
	if shared == nil {
		both.Go(func() {
			if shared, err = x.allShared(ctx); err != nil {
				cancel(err)
			}
		})
	}
	for _, run := range x.plan() {
		opt.Tell(run.Name + ", " + run.On)
		if err := x.inTheClear(ctx, &run); err != nil {
			cancel(fmt.Errorf("%s: %w", run.Name, err))
			break
		}
		report.Runs = append(report.Runs, run)
	}
	both.Wait()
	if err := context.Cause(ctx); err != nil {
		return report, err
	}
	report.Runs = append(report.Runs, shared...)
	report.Shared = shared
	// The last training on shares is the cure, and the first of the plan has the exact sigmoid.
	report.Difference = shared[len(shared)-1].Accuracy - report.Runs[0].Accuracy
	return report, nil
}

// allShared runs the trainings on shares. The first has a polynomial that explodes soon. The second has the same with a check,
// and runs a bit longer. The last is the cure, and runs to the end.
func (x *explosions) allShared(ctx context.Context) ([]ExplosionRun, error) {
	p, err := openComputers(x.opt.Logger)
	if err != nil {
		return nil, err
	}
	defer p.close()
	var runs []ExplosionRun
	train := func(run ExplosionRun) (ExplosionRun, error) {
		x.opt.Tell(run.Name + ", on shares")
		if err := x.onShares(ctx, p, &run); err != nil {
			return run, fmt.Errorf("%s on shares: %w", run.Name, err)
		}
		runs = append(runs, run)
		return run, nil
	}
	explodes := x.run("taylor", 5, 5, []int{4})
	explodes.Iterations = min(explodes.Iterations, maxUnguardedIterations)
	exploded, err := train(explodes)
	if err != nil {
		return nil, err
	}
	if at := exploded.ExplodedAt; at != nil {
		held := explodes
		held.Iterations = (*at/checkEvery + 1) * checkEvery // the first check after it
		held.guard(checkGuard)
		if _, err := train(held); err != nil {
			return nil, err
		}
	}
	cured := x.run("minimax", guardedDegree, guardedInterval, []int{4})
	cured.guard(clipGuard)
	_, err = train(cured)
	return runs, err
}

func loadExplosions(opt ExplosionsOptions) (*explosions, error) {
	task, err := model.ParseTask("pima768.toml", pimaTask)
	if err != nil {
		return nil, err
	}
	path, err := tableFile(opt.Data, "pima", "pima.csv")
	if err != nil {
		return nil, err
	}
	d, _, err := task.ReadTableFile(path)
	if err != nil {
		return nil, err
	}
	if opt.Iterations < 1 {
		return nil, fmt.Errorf("there are %d iterations, and there must be at least 1", opt.Iterations)
	}
	train, test, err := d.Split(0.2, opt.Seed)
	if err != nil {
		return nil, err
	}
	if train.Rows() < 3 || test.Rows() == 0 {
		return nil, fmt.Errorf("%s has %d rows; the experiment is for 768", path, d.Rows())
	}
	x := &explosions{opt: opt}
	x.train, x.test = scaleToUnitRange(train, test)
	return x, nil
}

// plan lists the figure's trainings in the clear.
func (x *explosions) plan() []ExplosionRun {
	four := []int{4}
	list := []ExplosionRun{x.run("", 0, 0, four)}
	add := func(method string, degree int, interval float64, hidden []int) {
		list = append(list, x.run(method, degree, interval, hidden))
	}
	if x.opt.Figure == "figure2" {
		add("taylor", 5, 5, four)
		for _, interval := range []float64{6, 8, 10} {
			add("interpolation", 5, interval, four)
		}
		add("least-squares", 5, 8, four)
		add("minimax", 5, 8, four)
		add("minimax", guardedDegree, guardedInterval, four) // the cure's, without its guard
	} else {
		for _, degree := range []int{3, 5, 7} {
			add("taylor", degree, 5, four)
		}
		for _, degree := range []int{3, 5, 7, 9} {
			add("interpolation", degree, 8, four)
		}
		add("interpolation", 5, 8, []int{4, 4})
		add("interpolation", 5, 8, []int{4, 4, 4})
	}
	return list
}

// maxUnguardedIterations ends the training that should explode on shares, if it does not.
const maxUnguardedIterations = 2500

// Guards on shares. A check runs every checkEvery iterations, with one comparison for all. It reports whether any weighted sum of
// any row has left the interval since the last check. Then the weights return to those of the last check, and the rate is halved.
// Clipping compares each weighted sum with both ends in every iteration.
const (
	noGuard    = "none"
	checkGuard = "check"
	clipGuard  = "clip"
	checkEvery = 20
)

// run describes a training whose activation approximates the sigmoid on ±interval, by a method of model.Approximate. Without a method
// it uses the sigmoid itself.
func (x *explosions) run(method string, degree int, interval float64, hidden []int) ExplosionRun {
	r := ExplosionRun{
		Name:       "exact sigmoid",
		On:         "fixed point, in the clear",
		Activation: "sigmoid",
		Layers:     len(hidden) + 1,
		Hidden:     hidden,
		Guard:      noGuard,
		Decay:      explosionDecay,
		Iterations: x.opt.Iterations,
		network: network{
			hidden:     hidden,
			rate:       explosionRate,
			decay:      explosionDecay,
			iterations: x.opt.Iterations,
			seed:       x.opt.Seed,
			every:      max(1, x.opt.Iterations/400),
		},
	}
	if method == "" {
		r.On = "floating point, in the clear"
		r.network.activation = model.ExactSigmoid()
		return r
	}
	fit, err := model.Approximate(model.ApproximationSettings{
		Function: "sigmoid",
		Method:   method,
		Low:      -interval,
		High:     interval,
		Degree:   degree,
	})
	if err != nil {
		panic("poster: " + err.Error()) // the settings are those of plan
	}
	r.Name = fmt.Sprintf("%s %d on ±%g", method, degree, interval)
	if method == "taylor" {
		r.Name = fmt.Sprintf("Taylor %d", degree)
	}
	if len(hidden) > 1 {
		r.Name += fmt.Sprintf(", %d layers", r.Layers)
	}
	r.Activation = method
	r.Degree = &degree
	r.Interval = &interval
	r.network.activation = fit.Polynomial
	r.network.interval = interval
	r.network.fractionBits = explosionFraction
	return r
}

func (r *ExplosionRun) guard(guard string) {
	r.Guard = guard
	r.Name += ", checked"
	if guard == clipGuard {
		r.Name = strings.TrimSuffix(r.Name, "checked") + "clipped"
		r.network.clip = true
	}
}

// inTheClear runs the training. If that is in fixed point, it trains once more in floating point.
func (x *explosions) inTheClear(ctx context.Context, r *ExplosionRun) error {
	began := time.Now()
	out, err := r.network.train(ctx, x.train, x.test)
	if err != nil {
		return err
	}
	r.take(out)
	if r.network.fractionBits > 0 {
		floats := r.network
		floats.fractionBits = 0
		again, err := floats.train(ctx, x.train, x.test)
		if err != nil {
			return err
		}
		r.FloatAt = orNull(again.explodedAt)
	}
	r.Seconds = time.Since(began).Seconds()
	return nil
}

func (r *ExplosionRun) take(out *course) {
	r.LeftAt = orNull(out.leftAt)
	r.ExplodedAt = orNull(out.explodedAt)
	r.MaxAbsZ = out.maxZ
	r.Accuracy = out.accuracy
	r.Trajectory = out.trajectory
	r.MaxAbsSum = r.MaxAbsZ
	r.Cause = r.cause()
}

// cause says in words what happened.
func (r *ExplosionRun) cause() string {
	switch {
	case r.ExplodedAt != nil && r.LeftAt != nil:
		return fmt.Sprintf("a weighted sum left ±%g at iteration %d; there the polynomial no longer approximates the sigmoid, its slope a·(1−a) pushes "+
			"further out, and sums were beyond 2¹⁵ at %d", *r.Interval, *r.LeftAt, *r.ExplodedAt)
	case r.LeftAt != nil:
		return fmt.Sprintf("a weighted sum left ±%g at iteration %d and the weights settled outside the interval by chance, with nothing to bound them",
			*r.Interval, *r.LeftAt)
	case r.Guard == clipGuard:
		return "nothing can leave the interval: values beyond it are clipped by a secure comparison"
	case r.Guard == checkGuard && r.Halvings > 0:
		return fmt.Sprintf("secure comparisons saw weighted sums leave ±%g %d times; each time the weights went back and the rate "+
			"was halved", *r.Interval, r.Halvings)
	case r.Guard == checkGuard:
		return "a secure comparison watched every weighted sum; none left the interval"
	case r.Interval == nil:
		return "the sigmoid itself is bounded"
	}
	return "no weighted sum left the interval in so many iterations"
}

func orNull(i int) *int {
	if i == 0 {
		return nil
	}
	return &i
}
