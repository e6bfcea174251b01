package analysis

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/table"
)

// ordinal is the proportional odds model of an outcome whose levels have an order: logit P(y ≤ k) = θₖ − βᵀx, with one
// threshold θₖ between each two levels (McCullagh 1980, Journal of the Royal Statistical Society B 42, 109).
type ordinal struct {
	design  *design
	outcome *table.Variable
}

var polrKind = kindSpec{
	Name:     "polr",
	Examples: []string{polrExample},
	Answers:  "odds ratios for an outcome whose levels have an order: one for each step up",
	InR:      "`MASS::polr`",
	Exact:    "all",
	Refused:  "a level of the outcome has fewer than 10 patients: join it with the next one",
	read:     polr,
	Modes:    modes{modeSums: allTerms},
}

const polrExample = "polr(pain ~ age + sex + smoker)"

// polr reads polr(y ~ …).
func polr(c call) (*Spec, error) {
	return c.maximise(polrExample, func(d *design, outcome *table.Variable) (family, int) { return ordinal{d, outcome}, 1 })
}

func (o ordinal) sums(rows *table.Table) []float64 { return levelCounts(o.outcome, rows) }

// names returns those of the columns, and of the thresholds, as none|mild, between levels that any patient has.
func (o ordinal) names(known State) (names []string) {
	there := levelsThere(known["sums"])
	for i, level := range there[1:] {
		names = append(names, o.outcome.Levels[there[i]]+"|"+o.outcome.Levels[level])
	}
	return append(names, o.design.names()...)
}

// start chooses thresholds that give each level as many patients as it has.
func (o ordinal) start(known State) []float64 {
	weights, below, n := make([]float64, len(o.names(known))), 0.0, known.one("rows")
	for i, level := range levelsThere(known["sums"]) {
		if i > 0 {
			weights[i-1] = roughLog(below) - roughLog(n-below)
			if i > 1 { // roughLog is right to 0.06
				weights[i-1] = max(weights[i-1], weights[i-2]+0.01)
			}
		}
		below += known["sums"][level]
	}
	return weights
}

// loss returns −log(F(a) − F(b)) of each patient, for a = θₖ − βᵀx above his level and b below it.
func (o ordinal) loss(known State, weights []float64, rows *table.Table) derivatives {
	d, there := newDerivatives(len(weights)), levelsThere(known["sums"])
	thresholds := len(there) - 1
	above, below, both := make([]float64, len(weights)), make([]float64, len(weights)), make([]float64, len(weights))
	for i, x := range o.design.scaled(known, rows) {
		k, score := slices.Index(there, int(rows.Columns[o.outcome.Name][i])), 0.0
		clear(above)
		clear(below)
		for j, v := range x {
			score += weights[thresholds+j] * v
			above[thresholds+j], below[thresholds+j] = -v, -v
		}
		a, b := math.Inf(1), math.Inf(-1)
		if k < thresholds {
			a, above[k] = weights[k]-score, 1
		}
		if k > 0 {
			b, below[k-1] = weights[k-1]-score, 1
		}
		p := logisticBetween(b, a)
		fa, fb := logisticDensity(a), logisticDensity(b)
		d.loss -= math.Log(max(p, 0))
		cross := -fa * fb / (p * p)
		for j := range weights {
			d.first[j] += (fb*below[j] - fa*above[j]) / p
			both[j] = above[j] + below[j]
		}
		d.curve(fa*fa/(p*p)+fa*math.Tanh(a/2)/p-cross, above)
		d.curve(fb*fb/(p*p)-fb*math.Tanh(b/2)/p-cross, below)
		d.curve(cross, both)
	}
	return d
}

// logisticBetween returns F(a) − F(b) of the logistic distribution, without losing digits where both are large.
func logisticBetween(b, a float64) float64 {
	if b > 0 {
		a, b = -b, -a
	}
	return 1/(1+math.Exp(-a)) - 1/(1+math.Exp(-b))
}

// logisticDensity returns F′ = F(1−F), and F″ = −F′·tanh(x/2).
func logisticDensity(x float64) float64 {
	e := math.Exp(-math.Abs(x))
	return e / ((1 + e) * (1 + e))
}

// answer puts the odds ratios first, as R prints them, then the thresholds.
func (o ordinal) answer(known State) Answer {
	own, columns := known.part("model"), o.design.scales(known)
	names := o.names(known)
	e := newEstimates(own, names, o.design)
	thresholds := len(names) - len(columns)
	e.markEndless(own, o.design, columns, thresholds)
	if e.refused != "" {
		return Answer{Refused: e.refused}
	}
	a := Answer{Note: e.note(o.design), Glance: glanceOf(-own.one("loss"), known.one("rows"), float64(len(names)-len(e.factors.Dependent)))}
	a.Glance["deviance"] = Number(2 * own.one("loss"))
	var all [][]float64
	for k := range thresholds {
		raw := make([]float64, len(names))
		raw[k] = 1
		for j, c := range columns {
			raw[thresholds+j] = c.center / c.spread
		}
		all = append(all, raw)
	}
	e.tell(&a, 0, append(all, slopes(len(names), thresholds, columns, 1)...))
	for i := range a.Terms[thresholds:] {
		a.Terms[thresholds+i].Ratio = "odds"
	}
	a.last(thresholds)
	a.noted(fmt.Sprintf("An odds ratio above 1 means higher values of %s, at each step alike.", o.outcome.Name))
	return a
}

// last moves the first terms behind the others.
func (a *Answer) last(terms int) {
	turned := func(row []Number) []Number { return slices.Concat(row[terms:], row[:terms]) }
	a.Terms = slices.Concat(a.Terms[terms:], a.Terms[:terms])
	a.Covariance = slices.Concat(a.Covariance[terms:], a.Covariance[:terms])
	for i, row := range a.Covariance {
		a.Covariance[i] = turned(row)
	}
}
