package analysis

import (
	"math"
	"slices"

	"consilium/internal/words"
	"consilium/model/cholesky"
)

// Hazards are proportional if no hazard ratio changes with time: if no interaction of a column with a function g of time is
// needed. This is the score test of these interactions, in the model without them (Grambsch, Therneau 1994, Biometrika 81, 515;
// R's cox.zph).

// ZPH is the test of a variable, or of all of them (GLOBAL).
type ZPH struct {
	Term string `json:"term"`
	Test
	Transform string `json:"transform"` // g
}

// transforms returns the functions g that R has: one minus the survival of all, the time itself, and its logarithm. The first
// takes a range of times that can be counted through.
func (p coxModel) transforms() []string {
	if c := p.lifeTable(); !c.exact && !c.fitsGrid() {
		return []string{"identity", "log"}
	}
	return []string{"km", "identity", "log"}
}

// timeScale returns how long patients are usually observed.
func (p coxModel) timeScale(state State) scale {
	return scales([]span{spanOf(0, p.exit.Range[1])}, state["observed"], state.scalar("rows"))[0]
}

// transformed returns g(time) for each g.
func (p coxModel) transformed(state State) (functions []func(time float64) float64) {
	usual := p.timeScale(state)
	if slices.Contains(p.transforms(), "km") {
		functions = append(functions, p.lifeTable().failureCurve(state))
	}
	first := max(p.exit.Step, 1e-6*usual.center) // R has no logarithm of 0
	return append(functions, usual.standardise, func(time float64) float64 { return math.Log(max(time, first) / usual.center) })
}

// zphLength returns how many numbers a transform takes, with so many columns.
func zphLength(k int) int { return k + 2*cholesky.TriangleLength(k) }

// zph returns a cohort's part: the score of x·g(t), and the information beside x and of itself, for each g.
func (c cohort) zph(scores []float64, functions []func(time float64) float64) (sums []float64) {
	k := len(c.x[0])
	mean := make([]float64, k)
	for _, g := range functions {
		score, beside, own := make([]float64, k), newDerivatives(k), newDerivatives(k)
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
			d.variance(d.weight*at, mean, beside)
			d.variance(d.weight*at*at, mean, own)
		}
		sums = append(append(append(sums, score...), beside.hessian...), own.hessian...)
	}
	return sums
}

// zphTests returns the tests of each variable and of all together, from those sums and the information of the model.
func (p coxModel) zphTests(information, sums []float64) (tests []ZPH) {
	d := p.design
	k := len(d.columns)
	terms := d.termsOf(k)
	for _, transform := range p.transforms() {
		score, beside, own := sums[:k], sums[k:k+len(information)], sums[k+len(information):zphLength(k)]
		sums = sums[zphLength(k):]
		test := func(name string, of func(column int) bool) {
			var columns []int
			for j := range k {
				if of(j) {
					columns = append(columns, j)
				}
			}
			if t := scoreTest(k, columns, information, score, beside, own); t.DF > 0 {
				tests = append(tests, ZPH{name, *t, transform})
			}
		}
		for _, name := range words.Add(nil, terms...) { // the columns of a spline are one term
			test(name, func(column int) bool { return terms[column] == name })
		}
		test("GLOBAL", func(int) bool { return true })
	}
	return tests
}

// scoreTest returns that of the interactions of some columns, beside all columns of the model, at whose optimum their own score
// is 0.
func scoreTest(k int, columns []int, information, score, beside, own []float64) *Test {
	order := k + len(columns)
	at := func(triangle []float64, i, j int) float64 {
		return triangle[cholesky.Triangle(k, min(i, j), max(i, j))]
	}
	joint, scores := make([]float64, 0, cholesky.TriangleLength(order)), make([]float64, order)
	for i := range order {
		for j := i; j < order; j++ {
			switch {
			case j < k:
				joint = append(joint, at(information, i, j))
			case i < k:
				joint = append(joint, at(beside, i, columns[j-k]))
			default:
				joint = append(joint, at(own, columns[i-k], columns[j-k]))
			}
		}
	}
	for i, c := range columns {
		scores[k+i] = score[c]
	}
	f := factorise(joint, order)
	u := f.Forward(scores)
	df := len(columns)
	for _, j := range f.Dependent {
		df -= int(indicator(j >= k))
	}
	return chiSquared(cholesky.Dot(u, u), df)
}
