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
		restricted = !o.Has("REML") || o.Flag("REML")
		if o.Err != nil {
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
	case m.tooFew(state) != "" || state.Scalar(fit.KeyStatus) != fit.Searching:
		return engine.Step{}
	}

	return engine.Step{
		Len:   3 + 2*cholesky.TriangleLength(m.size()),
		Local: func(rows *table.Table) []float64 { return m.localSums(state, rows).values() },
		Apply: m.advance,
	}
}

// ratioSums are the sums at one τ, with n the size of a group. The latest are stored under keyProducts.
type ratioSums struct {
	groups      float64
	logDet      float64   // log|V| = Σ log(1+nτ)
	logDetSlope float64   // its derivative by τ, Σ n/(1+nτ)
	products    []float64 // of 1, the columns and the outcome, under V⁻¹; an upper triangle
	slopes      []float64 // their derivative by τ
}

func (s ratioSums) values() []float64 {
	return slices.Concat([]float64{s.groups, s.logDet, s.logDetSlope}, s.products, s.slopes)
}

func (m linearMixed) ratioSumsOf(v []float64) ratioSums {
	length := cholesky.TriangleLength(m.size())
	return ratioSums{groups: v[0], logDet: v[1], logDetSlope: v[2], products: v[3 : 3+length], slopes: v[3+length:]}
}

// localSums returns this hospital's sums at the current τ.
func (m linearMixed) localSums(state engine.State, rows *table.Table) (sums ratioSums) {
	size := m.size()
	ratio := state.Scalar(keyRatio)
	products := fit.NewDerivatives(size)
	slopes := fit.NewDerivatives(size)
	x, outcomes, offsets := m.Scaled(state).Matrix(rows, len(m.Design.Columns))
	row := make([]float64, size)
	row[0] = 1

	for _, group := range m.rows(rows) {
		n := float64(len(group))
		totals := make([]float64, size)
		for _, i := range group {
			copy(row[1:], x[i])
			row[size-1] = outcomes[i] - offsets[i]
			products.AddOuter(1, row)
			for j, v := range row {
				totals[j] += v
			}
		}

		// With the group's totals t, its products under the inverse covariance are Σxxᵀ − c·ttᵀ, and dc/dτ is 1/(1+nτ)².
		products.AddOuter(-ratio/(1+n*ratio), totals)
		slopes.AddOuter(-1/((1+n*ratio)*(1+n*ratio)), totals)
		sums.groups++
		sums.logDet += math.Log(1 + n*ratio)
		sums.logDetSlope += n / (1 + n*ratio)
	}

	sums.products = products.Hessian
	sums.slopes = slopes.Hessian
	return sums
}

// leastSquares holds the least squares at τ.
type leastSquares struct {
	hessian []float64 // XᵀV⁻¹X
	factors *cholesky.Factors
	weights []float64
	squares float64 // the residual sum of squares
	slope   float64 // the derivative of −2·log-likelihood by τ
}

// solve computes generalised least squares from the summed products of n patients. V is the covariance in units of the residual
// variance, and M the matrix of products, whose last row belongs to the outcome.
func (m linearMixed) solve(sums ratioSums, n float64) leastSquares {
	size := m.size()
	last := size - 1
	entry := func(of []float64, i, j int) float64 { return of[cholesky.Triangle(size, min(i, j), max(i, j))] }
	var hessian []float64
	right := make([]float64, last)

	for i := range last {
		right[i] = entry(sums.products, i, last)
		for j := i; j < last; j++ {
			hessian = append(hessian, entry(sums.products, i, j))
		}
	}

	s := leastSquares{factors: fit.Factorise(hessian, last), hessian: hessian}
	u := s.factors.Forward(right)
	s.weights = s.factors.Solve(u)
	s.squares = entry(sums.products, last, last) - cholesky.Dot(u, u)

	// The derivative of the residual sum of squares is rᵀM′r with r = (−β, 1). The derivative of log|A| for A = XᵀV⁻¹X is the trace
	// of A⁻¹A′.
	r := make([]float64, size)
	slope := 0.0
	trace := 0.0
	r[last] = 1

	for i, w := range s.weights {
		r[i] = -w
	}

	for i := range size {
		column := make([]float64, size)
		for j := range size {
			column[j] = entry(sums.slopes, i, j)
		}
		slope += float64(r[i] * cholesky.Dot(column, r))
		if i < last {
			trace += s.factors.Solve(s.factors.Forward(column[:last]))[i]
		}
	}

	// With the residual variance profiled out, −2·log-likelihood is Σ log(1+nτ) + log|A| + df·log(squares) plus a constant. Maximum
	// likelihood lacks log|A|, and loses no degrees of freedom.
	df := n - float64(last-len(s.factors.Dependent))
	if !m.restricted {
		df = n
		trace = 0
	}
	s.slope = sums.logDetSlope + trace + float64(df*slope)/s.squares
	return s
}

// advance chooses the next τ by the secant method on the derivative. It bisects if the secant leaves the bracket, and grows τ at most
// tenfold while there is no upper bound. The search starts at τ = 0: if the derivative is not negative there, the estimate is 0.
func (m linearMixed) advance(state engine.State, sum []float64) (engine.State, error) {
	const (
		firstRatio = 0.1  // the first τ after 0
		tolerance  = 1e-8 // relative
		maxSteps   = 50
	)

	ratio := state.Scalar(keyRatio)
	slope := m.solve(m.ratioSumsOf(sum), state.Scalar(engine.KeyRows)).slope
	next := state.With(keyProducts, slices.Clone(sum)...).With(keyBefore, ratio, slope).With(fit.KeySteps, state.Scalar(fit.KeySteps)+1)
	if state[keyBefore] == nil {
		if slope >= 0 {
			return next.With(fit.KeyStatus, fit.Found), nil
		}
		return next.With(keyLow, 0).With(keyRatio, firstRatio), nil
	}

	if slope < 0 {
		next = next.With(keyLow, ratio)
	} else {
		next = next.With(keyHigh, ratio)
	}

	lastRatio := state[keyBefore][0]
	lastSlope := state[keyBefore][1]
	to := ratio - float64(slope*(ratio-lastRatio))/(slope-lastSlope)
	low, high := next.Scalar(keyLow), next.Scalar(keyHigh)
	switch isBounded := next[keyHigh] != nil; {
	case !isBounded && !(to > low && to < 10*low):
		to = 10 * low
	case isBounded && !(to > low && to < high):
		to = (low + high) / 2
	}

	if move := to - ratio; math.Abs(move) <= tolerance*ratio || next.Scalar(fit.KeySteps) >= maxSteps {
		return next.With(fit.KeyStatus, fit.Found), nil
	}
	return next.With(keyRatio, to), nil
}

func (m linearMixed) Reveals() string {
	return fit.RevealsCoefficients + ", how much the groups differ, how many there are, and the totals in each step that lead there."
}

// Result returns the coefficients, and both standard deviations.
func (m linearMixed) Result(state engine.State) result.Answer {
	if why := m.tooFew(state); why != "" {
		return result.Answer{Refused: why}
	}

	s := m.Scaled(state)
	n := state.Scalar(engine.KeyRows)
	sums := m.ratioSumsOf(state[keyProducts])
	solution := m.solve(sums, n)
	own := engine.State{
		fit.KeyWeights:   solution.weights,
		fit.KeyHessian:   solution.hessian,
		fit.KeyDependent: make([]float64, len(solution.weights)),
		fit.KeyStatus:    {fit.Found},
	}

	for _, j := range solution.factors.Dependent {
		own[fit.KeyDependent][j] = 1
	}

	e := fit.NewEstimates(own, m.Names(), m.Design)
	df := n - float64(len(solution.weights)-len(solution.factors.Dependent))
	if e.Refusal == "" && df <= 0 {
		e.Refusal = fmt.Sprintf("too few patients: %v", n)
	}
	if e.Refusal != "" {
		return result.Answer{Refused: e.Refusal}
	}

	coefficients := n - df
	if !m.restricted {
		df = n
	}

	e.Variance = solution.squares / df
	a := result.Answer{Note: e.Note(m.Design)}
	e.AddTerms(&a, 0, s.Combinations(len(solution.weights)))
	a.Terms[0] = e.Shifted(a.Terms[0], s.Unit.Center-m.Design.MiddleOffset())

	// σ and the determinant are needed on the original scales, so the standardisation is undone.
	sigma := math.Sqrt(e.Variance) * s.Unit.Spread
	logDet := fit.LogDeterminant(solution.factors)
	for _, c := range s.Columns {
		logDet += 2 * math.Log(c.Spread)
	}

	deviance := df*(math.Log(2*math.Pi*sigma*sigma)+1) + sums.logDet
	if m.restricted {
		a.Glance = map[string]result.Number{"logLik.REML": result.Number(-(deviance + logDet) / 2)}
	} else {
		// The two variances are parameters, too.
		a.Glance = fit.GlanceOf(-deviance/2, n, coefficients+2)
	}
	a.Glance["nobs"] = result.Number(n)
	a.Glance["sigma"] = result.Number(sigma)
	m.describe(&a, sums.groups, sigma*math.Sqrt(state.Scalar(keyRatio)))
	return a
}
