package glm

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/formula"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// ridge is a regression whose coefficients are drawn towards 0. Half of λ times their squares, for columns with standard
// deviation 1, is added to the mean loss of a patient (Hoerl, Kennard 1970, Technometrics 12, 55; Friedman, Hastie, Tibshirani
// 2010, Journal of Statistical Software 33(1), whose glmnet has this for alpha = 0). The model without that penalty is fitted
// beside it.
type ridge struct {
	Regression
	lambda float64
}

const glmnetExample = "glmnet(died ~ age + bmi + smoker, binomial, alpha = 0, lambda = 0.1)"

var GlmnetKind = rcall.Kind{
	Name:     "glmnet",
	Examples: []string{glmnetExample},
	Answers:  "ridge regression",
	InR:      "`glmnet` with `alpha = 0`",
	Exact:    "all; the estimates are biased, so there are no p values or confidence intervals",
	Refused:  "`lambda` is missing, or `alpha` is not 0",
	Read:     glmnet,
	Modes:    rcall.Modes{rcall.ModeSums: rcall.Plus(rcall.AllTerms, rcall.OptionOffset, rcall.OptionPoisson)},
}

// glmnet reads glmnet(y ~ …, binomial, alpha = 0, lambda = 0.1).
func glmnet(c rcall.Call) (*engine.Spec, error) {
	o := rcall.Options{Call: c, Example: glmnetExample}
	asked := c.Expr
	read := glm
	asked.Args = slices.DeleteFunc(slices.Clone(c.Args), func(a formula.Expr) bool {
		return a.Text == "=" && (a.Args[0].Text == "alpha" || a.Args[0].Text == "lambda")
	})
	if family := readFamily(&o); family == "" || family == "gaussian" { // as in R
		asked.Args = asked.Args[:min(1, len(asked.Args))]
		read = lm
	}

	inner := c.Inside(asked)
	inner.LikelihoodOnly = true
	spec, err := read(inner)
	if err != nil {
		return nil, err
	}

	g := ridge{spec.Method.(Regression), o.Number("lambda", math.NaN(), 0, 1e6, 0)}
	// R's default is alpha = 1, the lasso, so a call without alpha is refused, too.
	switch alpha := o.Number("alpha", 1, 0, 1, 0); {
	case o.Err != nil:
		return nil, o.Err
	case alpha != 0:
		return nil, c.Errorf("only ridge regression is supported: add alpha = 0, as in %s", glmnetExample)
	case math.IsNaN(g.lambda):
		return nil, c.Errorf("set the strength of the penalty with lambda, as in %s", glmnetExample)
	case len(g.Design.Columns) == 0:
		return nil, c.Errorf("ridge regression needs variables, as in %s", glmnetExample)
	}
	spec.Method = g
	return spec, nil
}

// penalties returns the diagonal P of the penalty ½·wᵀPw on the summed loss. λ times a column's sum of squares is n·λ times its
// variance, which gives glmnet's scale. The intercept is not penalised. For a numeric outcome glmnet divides λ by the outcome's
// standard deviation.
func (g ridge) penalties(state engine.State) []float64 {
	lambda := g.lambda
	squares := state[keySquares]
	if g.Linear {
		last := len(squares) - 1
		deviation := math.Sqrt(squares[last] / state.Scalar(engine.KeyRows))
		lambda /= deviation * g.Scaled(state).Unit.Spread
		squares = squares[:last]
	}

	list := []float64{0}
	for _, square := range squares {
		list = append(list, lambda*square)
	}
	return list
}

func (g ridge) search(state engine.State) fit.Objective {
	return fit.Objective{Columns: g.Names(), Evaluate: g.Scaled(state).Pooled}
}

// Step sums the moments and the squares of the columns, and then fits the models without and with the penalty side by side.
func (g ridge) Step(state engine.State) engine.Step {
	switch {
	case state[fit.KeyMoments] == nil:
		return g.Regression.Step(state)
	case state[keySquares] == nil:
		squares := engine.Store(keySquares, len(g.Spans()), func(rows *table.Table) []float64 { return g.squares(state, rows) })
		return squares.Then(func(state engine.State) engine.State {
			return state.Join(keyRidge, engine.State{fit.KeyWeights: state.Part(fit.KeyModel)[fit.KeyWeights]})
		})
	}

	// The penalty is no sum over patients, so it is added once, after the aggregation.
	penalised := g.search(state).Step(state.Part(keyRidge))
	penalised.Apply = func(own engine.State, sum []float64) (engine.State, error) {
		k := len(g.Names())
		d := fit.DerivativesOf(slices.Clone(sum), k)
		for j, p := range g.penalties(state) {
			w := own[fit.KeyWeights][j]
			d.Loss += float64(p*w*w) / 2
			d.Gradient[j] += float64(p * w)
			d.Hessian[cholesky.Triangle(k, j, j)] += p
		}
		return fit.NewtonUpdate(own, d), nil
	}

	return engine.Concat(g.Regression.Step(state), penalised.Under(keyRidge))
}

// squares returns the sum of squares of each standardised column, and of a numeric outcome.
func (g ridge) squares(state engine.State, rows *table.Table) []float64 {
	x, outcomes, _ := g.Scaled(state).Matrix(rows, len(g.Design.Columns))
	part := make([]float64, len(g.Spans()))
	for i := range x {
		if g.Linear {
			x[i] = append(x[i], outcomes[i])
		}
		for j, v := range x[i] {
			part[j] += v * v
		}
	}

	return part
}

// Result returns the coefficients with their sampling standard errors, which leave out the bias.
func (g ridge) Result(state engine.State) result.Answer {
	own := state.Part(keyRidge)
	s := g.Scaled(state)
	k := len(g.Names())
	e := fit.NewEstimates(own, g.Names(), g.Design)
	if e.Refusal != "" {
		return result.Answer{Refused: e.Refusal}
	}

	a := result.Answer{Note: e.Note(g.Design)}
	engine.AddNote(&a, "Estimates are shrunk towards 0 by an unknown amount, so there are no p values or confidence intervals.")

	// With the penalised Hessian A = H + P, the effective degrees of freedom are tr(A⁻¹H) = k − tr(A⁻¹P).
	unpenalised := g.Regression.Result(state)
	penalties := g.penalties(state)
	df := float64(k)
	for j, p := range penalties {
		unit := make([]float64, k)
		unit[j] = 1
		u := e.Cholesky.Forward(unit)
		df -= p * cholesky.Dot(u, u)
	}

	if g.Linear { // the loss has the penalty in it
		squares := 2 * own.Scalar(fit.KeyLoss)
		for j, p := range penalties {
			squares -= p * own[fit.KeyWeights][j] * own[fit.KeyWeights][j]
		}
		e.Variance = squares / (state.Scalar(engine.KeyRows) - df)
	}

	// The sampling variance of a combination c is cᵀA⁻¹HA⁻¹c = cᵀA⁻¹c − zᵀPz with z = A⁻¹c. Term gives the first part.
	for i, c := range s.Combinations(k) {
		t := e.Term(i, c)
		z := e.Cholesky.Solve(e.Cholesky.Forward(c))
		square := 0.0
		for j, p := range penalties {
			square += e.Variance * p * z[j] * z[j]
		}

		more := result.Figures{"std.error.simple": t.StdError, "ml.estimate": engine.Undefined}
		t.More = &more
		if unpenalised.Refused == "" {
			more["ml.estimate"] = unpenalised.Terms[i].Estimate
		}

		t.StdError = result.Number(math.Sqrt(max(0, float64(t.StdError*t.StdError)-square)))
		t.Statistic = engine.Undefined
		t.PValue = engine.Undefined
		t.ConfLow = engine.Undefined
		t.ConfHigh = engine.Undefined
		t.Ratio = g.Ratio
		if i == 0 {
			t.Estimate += result.Number(s.Unit.Center - g.Design.MiddleOffset())
		}
		a.Terms = append(a.Terms, t)
	}

	a.Glance = map[string]result.Number{
		"nobs":   result.Number(state.Scalar(engine.KeyRows)),
		"lambda": result.Number(g.lambda),
		"df":     result.Number(df),
	}
	a.Model = g.Design.FittedModel(design.ScaleOf[g.Ratio], g.Outcome, a.Terms)
	return a
}
