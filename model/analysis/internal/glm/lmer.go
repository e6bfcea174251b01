package glm

import (
	"fmt"
	"math"
	"slices"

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

// linearMixed is linear regression with random intercepts, which the patients of a physician, or of a hospital, share. It is
// fitted by restricted maximum likelihood (Patterson, Thompson 1971, Biometrika 58, 545). Let τ be the ratio of the intercepts'
// variance to the residual one. Then a group of n patients has the inverse covariance I − c·11ᵀ with c = τ/(1+nτ). So the least
// squares at τ follow from sums, and so does the derivative by τ, of which the search finds the zero.
type linearMixed struct {
	Regression
	clusters
	restricted bool // else the likelihood itself is maximised
}

const lmerExample = "lmer(bmi ~ age + sex + (1 | hospital))"

var LmerKind = rcall.Kind{
	Name:     "lmer",
	Examples: []string{lmerExample},
	Answers:  "linear regression with a random intercept, by REML or, with `REML = FALSE`, by maximum likelihood",
	InR:      "`lme4::lmer`",
	Exact:    "all; p values and confidence intervals are Wald's",
	Refused:  "`(1 | hospital)` has fewer than four hospitals",
	Read:     lmer,
	Modes:    rcall.Modes{rcall.ModeSums: rcall.Plus(rcall.AllTerms, rcall.OptionOffset)},
}

// lmer reads lmer(y ~ … + (1 | group)).
func lmer(c rcall.Call) (*engine.Spec, error) {
	restricted := true
	if len(c.Args) > 0 {
		o := rcall.Options{Call: c, Example: lmerExample}
		if restricted = !o.Has("REML") || o.Flag("REML"); o.Err != nil {
			return nil, o.Err
		}
	}
	c.Args = slices.DeleteFunc(slices.Clone(c.Args), func(a formula.Expr) bool {
		return a.Kind == formula.Operator && a.Text == "=" && a.Args[0].Text == "REML"
	})

	return readMixed(c, "lm", lm, lmerExample, func(r Regression, by clusters) engine.Method { return linearMixed{r, by, restricted} })
}

// size returns the order of the cross-products: the intercept, the columns and the outcome.
func (m linearMixed) size() int { return len(m.Design.Columns) + 2 }

// Step sums the moments of the columns and the outcome, and then the cross-products at one τ after the other.
func (m linearMixed) Step(state engine.State) engine.Step {
	switch {
	case state[fit.KeyMoments] == nil:
		return m.Regression.Step(state)
	case m.tooFew(state, m.Exact) != "" || state.Scalar(fit.KeyStatus) != fit.Searching:
		return engine.Step{}
	}

	return engine.Step{
		Len:   3 + 2*cholesky.TriangleLength(m.size()),
		Local: func(rows *table.Table) []float64 { return m.products(state, rows) },
		Apply: m.advance,
	}
}

// products returns, at τ, the number of groups, Σ log(1+nτ) and Σ n/(1+nτ). The products of 1, the columns and the outcome follow,
// with their derivative by τ.
func (m linearMixed) products(state engine.State, rows *table.Table) []float64 {
	size, ratio, sums := m.size(), state.Scalar(keyRatio), make([]float64, 3)
	products, slopes := fit.NewDerivatives(size), fit.NewDerivatives(size)
	x, outcomes, offsets := m.Scaled(state).Matrix(rows, len(m.Design.Columns))
	one := make([]float64, size)
	one[0] = 1

	for _, group := range m.rows(rows) {
		n, all := float64(len(group)), make([]float64, size)
		for _, i := range group {
			copy(one[1:], x[i])
			one[size-1] = outcomes[i] - offsets[i]
			products.AddOuter(1, one)
			for j, v := range one {
				all[j] += v
			}
		}

		// With the group's totals t, its products under the inverse covariance are Σxxᵀ − c·ttᵀ, and dc/dτ is 1/(1+nτ)².
		products.AddOuter(-ratio/(1+n*ratio), all)
		slopes.AddOuter(-1/((1+n*ratio)*(1+n*ratio)), all)
		sums[0]++
		sums[1] += math.Log(1 + n*ratio)
		sums[2] += n / (1 + n*ratio)
	}

	return slices.Concat(sums, products.Hessian, slopes.Hessian)
}

// solved holds the least squares at τ.
type solved struct {
	factors *cholesky.Factors // of XᵀV⁻¹X
	second  []float64
	weights []float64
	squares float64 // the residual sum of squares
	slope   float64 // the derivative of −2·log-likelihood by τ
}

// solve computes generalised least squares from the summed products of n patients. V is the covariance in units of the residual
// variance, and M the matrix of products, whose last row belongs to the outcome.
func (m linearMixed) solve(sum []float64, n float64) solved {
	size := m.size()
	last, length := size-1, cholesky.TriangleLength(size)
	products, slopes := sum[3:3+length], sum[3+length:]
	part := func(of []float64, i, j int) float64 { return of[cholesky.Triangle(size, min(i, j), max(i, j))] }
	var square []float64
	right := make([]float64, last)

	for i := range last {
		right[i] = part(products, i, last)
		for j := i; j < last; j++ {
			square = append(square, part(products, i, j))
		}
	}

	s := solved{factors: fit.Factorise(square, last), second: square}
	u := s.factors.Forward(right)
	s.weights, s.squares = s.factors.Solve(u), part(products, last, last)-cholesky.Dot(u, u)

	// The derivative of the residual sum of squares is rᵀM′r with r = (−β, 1). The derivative of log|A| for A = XᵀV⁻¹X is the trace
	// of A⁻¹A′.
	r, slope, trace := make([]float64, size), 0.0, 0.0
	r[last] = 1

	for i, w := range s.weights {
		r[i] = -w
	}

	for i := range size {
		column := make([]float64, size)
		for j := range size {
			column[j] = part(slopes, i, j)
		}
		slope += float64(r[i] * cholesky.Dot(column, r))
		if i < last {
			trace += s.factors.Solve(s.factors.Forward(column[:last]))[i]
		}
	}

	// With the residual variance profiled out, −2·log-likelihood is Σ log(1+nτ) + log|A| + left·log(squares) plus a constant. Maximum
	// likelihood lacks log|A|, and loses no degrees of freedom.
	left := n - float64(last-len(s.factors.Dependent))
	if !m.restricted {
		left, trace = n, 0
	}
	s.slope = sum[2] + trace + float64(left*slope)/s.squares
	return s
}

// advance chooses the next τ by the secant method on the derivative. It bisects if the secant leaves the bracket, and grows τ at most
// tenfold while there is no upper bound. The search starts at τ = 0: if the derivative is not negative there, the estimate is 0.
func (m linearMixed) advance(state engine.State, sum []float64) (engine.State, error) {
	// The first τ after 0, the relative tolerance, and the limit of steps.
	const first, close, steps = 0.1, 1e-8, 50
	ratio, slope := state.Scalar(keyRatio), m.solve(sum, state.Scalar(engine.KeyRows)).slope
	next := state.With(keyProducts, slices.Clone(sum)...).With(keyBefore, ratio, slope).With(fit.KeySteps, state.Scalar(fit.KeySteps)+1)
	before := state[keyBefore]
	if before == nil {
		if slope >= 0 {
			return next.With(fit.KeyStatus, fit.Found), nil
		}
		return next.With(keyLow, 0).With(keyRatio, first), nil
	}

	if slope < 0 {
		next = next.With(keyLow, ratio)
	} else {
		next = next.With(keyHigh, ratio)
	}

	to, low, high := ratio-float64(slope*(ratio-before[0]))/(slope-before[1]), next.Scalar(keyLow), next[keyHigh]
	switch {
	case high == nil && !(to > low && to < 10*low):
		to = 10 * low
	case high != nil && !(to > low && to < high[0]):
		to = (low + high[0]) / 2
	}

	if move := to - ratio; math.Abs(move) <= close*ratio || next.Scalar(fit.KeySteps) >= steps {
		return next.With(fit.KeyStatus, fit.Found), nil
	}
	return next.With(keyRatio, to), nil
}

func (m linearMixed) Reveals() string {
	return fit.RevealsCoefficients + ", how much the groups differ, how many there are, and the totals in each step that lead there."
}

// Result returns the coefficients, and both standard deviations.
func (m linearMixed) Result(state engine.State) result.Answer {
	if why := m.tooFew(state, m.Exact); why != "" {
		return result.Answer{Refused: why}
	}

	s, n, sum := m.Scaled(state), state.Scalar(engine.KeyRows), state[keyProducts]
	at := m.solve(sum, n)
	own := engine.State{
		fit.KeyWeights:   at.weights,
		fit.KeyHessian:   at.second,
		fit.KeyDependent: make([]float64, len(at.weights)),
		fit.KeyStatus:    {fit.Found},
	}

	for _, j := range at.factors.Dependent {
		own[fit.KeyDependent][j] = 1
	}

	e := fit.NewEstimates(own, m.Names(), m.Design)
	left := n - float64(len(at.weights)-len(at.factors.Dependent))
	if e.Refusal == "" && left <= 0 {
		e.Refusal = fmt.Sprintf("too few patients: %v", n)
	}
	if e.Refusal != "" {
		return result.Answer{Refused: e.Refusal}
	}

	coefficients := n - left
	if !m.restricted {
		left = n
	}

	e.Variance = at.squares / left
	a := result.Answer{Note: e.Note(m.Design)}
	e.AddTerms(&a, 0, s.Combinations(len(at.weights)))
	a.Terms[0] = e.Shifted(a.Terms[0], s.Unit.Center-m.Design.MiddleOffset())

	// The determinant is needed on the original scales, so the standardisation is undone.
	sigma, determinant := math.Sqrt(e.Variance)*s.Unit.Spread, 0.0
	// The factors are those of the matrix scaled to a unit diagonal, so each pivot is multiplied by its scale squared. A dependent column
	// has no pivot.
	for j, d := range at.factors.Scale {
		if p := at.factors.Pivot(j); p > 0 {
			determinant += 2*math.Log(d) + math.Log(p)
		}
	}

	for _, c := range s.Columns {
		determinant += 2 * math.Log(c.Spread)
	}

	deviance := left*(math.Log(2*math.Pi*sigma*sigma)+1) + sum[1]
	if m.restricted {
		a.Glance = map[string]result.Number{"logLik.REML": result.Number(-(deviance + determinant) / 2)}
	} else {
		// The two variances are parameters, too.
		a.Glance = fit.GlanceOf(-deviance/2, n, coefficients+2)
	}
	a.Glance["nobs"], a.Glance["sigma"] = result.Number(n), result.Number(sigma)
	m.describe(&a, sum[0], sigma*math.Sqrt(state.Scalar(keyRatio)))
	return a
}
