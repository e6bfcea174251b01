package cox

import (
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
)

// Hazards are proportional if no hazard ratio changes with time: if no interaction of a column with a function g of time is
// needed. This is the score test of these interactions, in the model without them (Grambsch, Therneau 1994, Biometrika 81, 515;
// R's cox.zph).

// transforms returns the names of the functions g, as in R: km is one minus the Kaplan–Meier curve of all patients.
func (p Model) transforms() []string {
	// km needs a life table. It is left out if the declared range of times has more cells than the calendar grid of earlier releases
	// could hold. The list fixes the layout of the stored sums, so it applies to their studies as well.
	if !p.lifeTable().FitsCalendar() {
		return []string{"identity", "log"}
	}
	return []string{"km", "identity", "log"}
}

// timeScale returns the mean and standard deviation of the follow-up times.
func (p Model) timeScale(state engine.State) design.Scale {
	return design.Scales([]design.Span{design.SpanOf(0, p.Exit.Range[1])}, state[keyObserved], state.Scalar(engine.KeyRows))[0]
}

// transformed returns g(time) for each g.
func (p Model) transformed(state engine.State) (functions []func(time float64) float64) {
	usual := p.timeScale(state)
	if slices.Contains(p.transforms(), "km") {
		functions = append(functions, p.lifeTable().FailureCurve(state))
	}

	// Shifting or scaling g leaves the test unchanged, so the time and its logarithm are brought near 0.
	first := max(p.Exit.Step, 1e-6*usual.Center) // R has no logarithm of 0
	return append(functions, usual.Standardise, func(time float64) float64 { return math.Log(max(time, first) / usual.Center) })
}

// zphLength returns the length of one transform's sums for k columns: a score vector and two upper triangles.
func zphLength(k int) int { return k + 2*cholesky.TriangleLength(k) }

// zph returns a cohort's sums for each g: the score of the interactions x·g(t), their cross-information with x (cross), and their own
// information (own).
func (c cohort) zph(scores []float64, functions []func(time float64) float64) (sums []float64) {
	k := len(c.x[0])
	mean := make([]float64, k)
	for _, g := range functions {
		score := make([]float64, k)
		cross := fit.NewDerivatives(k)
		own := fit.NewDerivatives(k)
		for i, died := range c.died {
			for j, x := range c.x[i] {
				if died {
					score[j] += c.weight[i] * g(c.time[i]) * x
				}
			}
		}

		for d := range c.deaths(scores) {
			at := g(d.time)
			for j, m := range d.mean(mean) {
				score[j] -= d.weight * at * m
			}
			d.variance(d.weight*at, mean, cross)
			d.variance(d.weight*at*at, mean, own)
		}
		sums = append(append(append(sums, score...), cross.Hessian...), own.Hessian...)
	}

	return sums
}

// zphTests returns the tests of each variable and of all together, from those sums and the information of the model.
func (p Model) zphTests(information, sums []float64) (tests []result.ZPH) {
	d := p.Design
	k := len(d.Columns)
	terms := d.TermsOf(k)
	for _, transform := range p.transforms() {
		score := sums[:k]
		cross := sums[k : k+len(information)]
		own := sums[k+len(information) : zphLength(k)]
		sums = sums[zphLength(k):]
		test := func(name string, of func(column int) bool) {
			var columns []int
			for j := range k {
				if of(j) {
					columns = append(columns, j)
				}
			}
			if t := scoreTest(k, columns, information, score, cross, own); t.DF > 0 {
				tests = append(tests, result.ZPH{Term: name, Test: *t, Transform: transform})
			}
		}

		for _, name := range words.Add(nil, terms...) { // the columns of a spline are one term
			test(name, func(column int) bool { return terms[column] == name })
		}
		test("GLOBAL", func(int) bool { return true })
	}

	return tests
}

// scoreTest tests the interactions of some columns with time. The score of the model's own columns is 0 at the optimum.
func scoreTest(k int, columns []int, information, score, cross, own []float64) *result.Test {
	order := k + len(columns)
	at := func(triangle []float64, i, j int) float64 {
		return triangle[cholesky.Triangle(k, min(i, j), max(i, j))]
	}
	joint := make([]float64, 0, cholesky.TriangleLength(order))
	scores := make([]float64, order)

	// The joint information is the block matrix [information cross; besideᵀ own], and the statistic is scoresᵀ·joint⁻¹·scores.
	for i := range order {
		for j := i; j < order; j++ {
			switch {
			case j < k:
				joint = append(joint, at(information, i, j))
			case i < k:
				joint = append(joint, at(cross, i, columns[j-k]))
			default:
				joint = append(joint, at(own, columns[i-k], columns[j-k]))
			}
		}
	}

	for i, c := range columns {
		scores[k+i] = score[c]
	}

	f := fit.Factorise(joint, order)
	u := f.Forward(scores)
	df := len(columns)
	for _, j := range f.Dependent {
		df -= int(num.Indicator(j >= k))
	}
	return fit.ChiSquared(cholesky.Dot(u, u), df)
}
