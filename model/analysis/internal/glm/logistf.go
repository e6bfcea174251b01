package glm

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// firth is logistic regression with Firth's penalty: half the logarithm of the information's determinant is added to the
// likelihood (1993, Biometrika 80, 27). So estimates are finite where all patients with a level have the event, or none
// (Heinze, Schemper 2002, Statistics in Medicine 21, 2409). Intervals and the test of each coefficient are by profile.
type firth struct{ fit.Model }

const logistfExample = "logistf(died ~ age + smoker)"

var LogistfKind = rcall.Kind{
	Name:     "logistf",
	Examples: []string{logistfExample},
	Answers:  "Firth's penalised logistic regression, which is finite under separation",
	InR:      "`logistf`; `std.error` as in `brglm2`",
	Exact:    "all",
	Refused:  "variables are collinear",
	Read:     logistf,
	Modes:    rcall.Modes{rcall.ModeSums: rcall.Plus(rcall.AllTerms, rcall.OptionOffset)},
}

// logistf reads logistf(y ~ …).
func logistf(c rcall.Call) (*engine.Spec, error) {
	left, right, err := c.Formula(logistfExample)
	if err != nil {
		return nil, err
	}

	f := fit.Model{Likelihood: fit.Binomial}
	if f.Outcome, err = c.Event(left); err != nil {
		return nil, err
	}

	spec, err := newSpec(f, rcall.Options{Call: c, Example: logistfExample}, right)
	if err != nil {
		return nil, err
	}
	spec.Method = firth{spec.Method.(Regression).Model}
	return spec, nil
}

// scaled returns the model with its columns standardised by the summed moments.
func (f firth) scaled(state engine.State) fit.ScaledModel {
	return f.WithScales(design.Scales(f.Spans(), state[fit.KeyMoments], state.Scalar(engine.KeyRows)))
}

// optimum returns the search for the estimates.
func (f firth) optimum(state engine.State) profile {
	s := f.scaled(state)
	return profile{
		// The zero profileTarget is the unconstrained optimum.
		derivatives: s.Pooled, targets: []profileTarget{{}}, start: state[keyStart],
		penalty: func(weights []float64, hessian *cholesky.Factors, rows *table.Table) []float64 {
			return f.penalty(s, weights, hessian, rows, state.Scalar(engine.KeyRows))
		},
	}
}

// tests returns three searches for each coefficient: with the coefficient fixed at 0, and for both confidence limits.
func (f firth) tests(state engine.State) profile {
	p := f.optimum(state)
	own := state.Part(keyOptimum).Part(searchAt(0))
	p.start = own[fit.KeyWeights]
	p.minLoss = own.Scalar(fit.KeyLoss)
	p.targets = nil
	for _, c := range f.scaled(state).Combinations(len(p.start)) {
		p.targets = append(p.targets, profileTarget{c, atZero}, profileTarget{c, lowerLimit}, profileTarget{c, upperLimit})
	}
	return p
}

// penalty returns this hospital's share of −½ log|I|, and of its gradient −Σ h(½ − π)x. I is the summed information, π a patient's
// fitted probability, and h = w·xᵀI⁻¹x the leverage, with w = π(1 − π).
func (f firth) penalty(s fit.ScaledModel, weights []float64, hessian *cholesky.Factors, rows *table.Table, patients float64) []float64 {
	// Every hospital knows the whole determinant, so each adds a share in proportion to its patients.
	sums := make([]float64, 1+len(weights))
	sums[0] = -fit.LogDeterminant(hessian) / 2 * float64(rows.Rows) / patients
	columns, outcomes, offsets := s.Matrix(rows, len(weights)-1)
	x := make([]float64, len(weights))
	x[0] = 1

	for i := range columns {
		copy(x[1:], columns[i])
		_, first, w := f.Row(cholesky.Dot(weights, x), outcomes[i], offsets[i])

		// ‖u‖² is xᵀI⁻¹x, and first is π − y.
		u := hessian.Forward(x)
		for j, v := range x {
			sums[1+j] -= w * cholesky.Dot(u, u) * (0.5 - first - outcomes[i]) * v
		}
	}

	return sums
}

// Step sums the moments of the columns, finds the optimum, and then the tests and confidence limits.
func (f firth) Step(state engine.State) engine.Step {
	if state[fit.KeyMoments] == nil {
		return engine.Step{Len: 1 + 2*len(f.Design.Columns), Local: f.sums, Apply: f.begin}
	}
	if s := f.optimum(state).Step(state.Part(keyOptimum)); s.Len > 0 || f.estimates(state).Refusal != "" {
		return s.Under(keyOptimum)
	}
	return f.tests(state).Step(state.Part(keyTests)).Under(keyTests)
}

// sums returns the number of events and the moments of the columns.
func (f firth) sums(rows *table.Table) []float64 {
	return append([]float64{num.Sum(rows.Columns[f.Outcome.Name])}, f.Moments(rows)...)
}

// begin stores the first sum, and starts from the intercept that fits the share of events.
func (f firth) begin(state engine.State, sum []float64) (engine.State, error) {
	start := make([]float64, len(f.Names()))
	start[0] = f.Start(sum[0]/max(state.Scalar(engine.KeyRows), 1), 1)
	return state.With(keyStart, start...).With(fit.KeyMoments, slices.Clone(sum[1:])...), engine.CheckCounts(sum[:1])
}

func (f firth) estimates(state engine.State) fit.Estimates {
	return fit.NewEstimates(state.Part(keyOptimum).Part(searchAt(0)), f.Names(), f.Design)
}

func (f firth) Reveals() string {
	return fit.RevealsCoefficients + ", and the totals in each step that lead there, to each interval and to each test."
}

// Result returns the odds ratios, with standard errors from the information at the estimates.
func (f firth) Result(state engine.State) result.Answer {
	own := state.Part(keyOptimum).Part(searchAt(0))
	e := f.estimates(state)
	if e.Refusal != "" {
		return result.Answer{Refused: e.Refusal}
	}

	e.Ratio = f.Ratio
	s := f.scaled(state)
	p := f.tests(state)
	a := result.Answer{
		Note: e.Note(f.Design),
		Glance: map[string]result.Number{
			"nobs": result.Number(state.Scalar(engine.KeyRows)), "logLik": result.Number(-own.Scalar(fit.KeyLoss)),
		},
	}

	engine.AddNote(&a, "Estimates have Firth's penalty; intervals are by profile likelihood.")
	e.AddTerms(&a, 0, s.Combinations(len(e.Names)))
	for i := range a.Terms {
		t := &a.Terms[i]
		shift := result.Number(0)
		if math.IsNaN(float64(t.Estimate)) {
			continue
		}
		if i == 0 {
			shift = result.Number(-f.Design.MiddleOffset())
			*t = e.Shifted(*t, float64(shift))
		}

		// The penalised likelihood ratio test uses the search in which this coefficient is fixed at 0.
		zero := state.Part(keyTests).Part(searchAt(3 * i))
		more := result.Figures{"wald.low": t.ConfLow, "wald.high": t.ConfHigh, "p.profile": engine.Undefined}
		t.More = &more
		if zero.Scalar(fit.KeyStatus) == fit.Found {
			more["p.profile"] = fit.ChiSquaredTail(2*(zero.Scalar(fit.KeyLoss)-own.Scalar(fit.KeyLoss)), 1)
		}
		t.ConfLow = p.reached(state.Part(keyTests), 3*i+1) + shift
		t.ConfHigh = p.reached(state.Part(keyTests), 3*i+2) + shift
	}
	a.Model = f.Design.FittedModel(design.ScaleOf[f.Ratio], f.Outcome, a.Terms)
	return a
}
