package analysis

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/cholesky"
	"consilium/model/table"
)

// linearMixed is linear regression with random intercepts, which the patients of a physician, or of a hospital, share. It is
// fitted by restricted maximum likelihood (Patterson, Thompson 1971, Biometrika 58, 545). Let τ be the ratio of the intercepts'
// variance to the residual one. Then a group of n patients has the inverse covariance I − c·11ᵀ with c = τ/(1+nτ). So the least
// squares at τ follow from sums, and so does the derivative by τ, of which the search finds the zero.
type linearMixed struct {
	regression
	clusters
}

const lmerExample = "lmer(bmi ~ age + sex + (1 | hospital))"

var lmerKind = kindSpec{
	Name:     "lmer",
	Examples: []string{lmerExample},
	Answers:  "linear regression with a random intercept, by REML",
	InR:      "`lme4::lmer`",
	Exact:    "all; p values and confidence intervals are Wald's",
	Refused:  "`(1 | hospital)` has fewer than four hospitals",
	read:     lmer,
	Modes:    modes{modeSums: plus(allTerms, optionOffset)},
}

// lmer reads lmer(y ~ … + (1 | group)).
func lmer(c call) (*Spec, error) {
	return readMixed(c, "lm", lm, lmerExample, func(r regression, by clusters) Method { return linearMixed{r, by} })
}

// size returns that of the columns, an intercept and the outcome.
func (m linearMixed) size() int { return len(m.design.columns) + 2 }

// Step sums the moments of the columns and the outcome, and then the cross-products at one τ after the other.
func (m linearMixed) Step(state State) Step {
	switch {
	case state["moments"] == nil:
		return m.regression.Step(state)
	case m.tooFew(state, m.exact) != "" || state.scalar("outcome") != searching:
		return Step{}
	}

	return Step{
		Len:   3 + 2*cholesky.TriangleLength(m.size()),
		Local: func(rows *table.Table) []float64 { return m.products(state, rows) },
		Apply: m.advance,
	}
}

// products returns, at τ, the number of groups, Σ log(1+nτ) and Σ n/(1+nτ). The products of 1, the columns and the outcome follow,
// with their derivative by τ.
func (m linearMixed) products(state State, rows *table.Table) []float64 {
	size, ratio, sums := m.size(), state.scalar("ratio"), make([]float64, 3)
	products, slopes := newDerivatives(size), newDerivatives(size)
	x, outcomes, offsets := m.scaled(state).matrix(rows, len(m.design.columns))
	one := make([]float64, size)
	one[0] = 1
	for _, group := range m.rows(rows) {
		n, all := float64(len(group)), make([]float64, size)
		for _, i := range group {
			copy(one[1:], x[i])
			one[size-1] = outcomes[i] - offsets[i]
			products.addOuter(1, one)
			for j, v := range one {
				all[j] += v
			}
		}
		products.addOuter(-ratio/(1+n*ratio), all)
		slopes.addOuter(-1/((1+n*ratio)*(1+n*ratio)), all)
		sums[0]++
		sums[1] += math.Log(1 + n*ratio)
		sums[2] += n / (1 + n*ratio)
	}
	return slices.Concat(sums, products.hessian, slopes.hessian)
}

// solved holds the least squares at τ.
type solved struct {
	factors *cholesky.Factors // of XᵀV⁻¹X
	second  []float64
	weights []float64
	squares float64 // that remain
	slope   float64 // of −2·log of the restricted likelihood
}

// solve takes the sums of n patients.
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
	s := solved{factors: factorise(square, last), second: square}
	u := s.factors.Forward(right)
	s.weights, s.squares = s.factors.Solve(u), part(products, last, last)-cholesky.Dot(u, u)
	// The derivative of what remains is rᵀM′r for r = (−β, 1), and that of log|XᵀV⁻¹X| is the trace of its inverse times its
	// own.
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
	left := n - float64(last-len(s.factors.Dependent))
	s.slope = sum[2] + trace + float64(left*slope)/s.squares
	return s
}

// advance goes to where the derivative is 0, by the line through the last two points, or to the middle of where that has to be. If
// the derivative rises from 0 on, the groups do not differ.
func (m linearMixed) advance(state State, sum []float64) (State, error) {
	const first, close, steps = 0.1, 1e-8, 50
	ratio, slope := state.scalar("ratio"), m.solve(sum, state.scalar("rows")).slope
	next := state.with("at", slices.Clone(sum)...).with("before", ratio, slope).with("steps", state.scalar("steps")+1)
	before := state["before"]
	if before == nil {
		if slope >= 0 {
			return next.with("outcome", found), nil
		}
		return next.with("low", 0).with("ratio", first), nil
	}
	if slope < 0 {
		next = next.with("low", ratio)
	} else {
		next = next.with("high", ratio)
	}
	to, low, high := ratio-float64(slope*(ratio-before[0]))/(slope-before[1]), next.scalar("low"), next["high"]
	switch {
	case high == nil && !(to > low && to < 10*low):
		to = 10 * low
	case high != nil && !(to > low && to < high[0]):
		to = (low + high[0]) / 2
	}
	if move := to - ratio; math.Abs(move) <= close*ratio || next.scalar("steps") >= steps {
		return next.with("outcome", found), nil
	}
	return next.with("ratio", to), nil
}

func (m linearMixed) Reveals() string {
	return revealsCoefficients + ", how much the groups differ, how many there are, and the totals in each step that lead there."
}

// Result returns the coefficients, and both standard deviations.
func (m linearMixed) Result(state State) Answer {
	if why := m.tooFew(state, m.exact); why != "" {
		return Answer{Refused: why}
	}
	s, n, sum := m.scaled(state), state.scalar("rows"), state["at"]
	at := m.solve(sum, n)
	own := State{"weights": at.weights, "second": at.second, "dependent": make([]float64, len(at.weights)), "outcome": {found}}
	for _, j := range at.factors.Dependent {
		own["dependent"][j] = 1
	}
	e := newEstimates(own, m.names(), m.design)
	left := n - float64(len(at.weights)-len(at.factors.Dependent))
	if e.refusal == "" && left <= 0 {
		e.refusal = fmt.Sprintf("too few patients: %v", n)
	}
	if e.refusal != "" {
		return Answer{Refused: e.refusal}
	}
	e.variance = at.squares / left
	a := Answer{Note: e.note(m.design)}
	e.addTerms(&a, 0, s.combinations(len(at.weights)))
	a.Terms[0] = e.shifted(a.Terms[0], s.unit.center-m.design.middleOffset())
	// The determinant is that of columns on their own scales: scaling has divided each by its spread.
	sigma, determinant := math.Sqrt(e.variance)*s.unit.spread, 0.0
	for j, d := range at.factors.Scale {
		if p := at.factors.Pivot(j); p > 0 {
			determinant += 2*math.Log(d) + math.Log(p)
		}
	}
	for _, c := range s.columns {
		determinant += 2 * math.Log(c.spread)
	}
	a.Glance = map[string]Number{
		"nobs": Number(n), "sigma": Number(sigma),
		"logLik.REML": Number(-(left*(math.Log(2*math.Pi*sigma*sigma)+1) + sum[1] + determinant) / 2),
	}
	m.describe(&a, sum[0], sigma*math.Sqrt(state.scalar("ratio")))
	return a
}
