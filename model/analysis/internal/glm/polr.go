package glm

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// ordinal is the proportional odds model of an outcome whose levels have an order: logit P(y ≤ k) = θₖ − βᵀx, with one
// threshold θₖ between each two levels (McCullagh 1980, Journal of the Royal Statistical Society B 42, 109).
type ordinal struct {
	design  *design.Design
	outcome *table.Variable
}

var PolrKind = rcall.Kind{
	Name:     "polr",
	Examples: []string{polrExample},
	Answers:  "odds ratios for an outcome whose levels have an order: one for each step up",
	InR:      "`MASS::polr`",
	Exact:    "all",
	Refused:  "a level of the outcome has fewer than 10 patients: join it with the next one",
	Read:     polr,
	Modes:    rcall.Modes{rcall.ModeSums: rcall.Plus(rcall.AllTerms, rcall.OptionWeights)},
}

const polrExample = "polr(pain ~ age + sex + smoker)"

// polr reads polr(y ~ …).
func polr(c rcall.Call) (*engine.Spec, error) {
	return readCategorical(c, polrExample, func(d *design.Design, outcome *table.Variable) (family, int) { return ordinal{d, outcome}, 1 })
}

func (o ordinal) sums(rows *table.Table) []float64 { return levelCounts(o.outcome, rows) }

// names returns the thresholds between observed levels, such as none|mild, followed by the columns.
func (o ordinal) names(state engine.State) (names []string) {
	observed := num.NonEmpty(state[keySums])
	for i, level := range observed[1:] {
		names = append(names, o.outcome.Levels[observed[i]]+"|"+o.outcome.Levels[level])
	}
	return append(names, o.design.Names()...)
}

// start chooses thresholds that give each level as many patients as it has.
func (o ordinal) start(state engine.State) []float64 {
	weights := make([]float64, len(o.names(state)))
	below := 0.0
	n := num.Sum(state[keySums])
	for i, level := range num.NonEmpty(state[keySums]) {
		if i > 0 {
			weights[i-1] = num.RoughLog(below) - num.RoughLog(n-below)
			if i > 1 { // RoughLog is approximate, and equal thresholds would give a level the probability 0
				weights[i-1] = max(weights[i-1], weights[i-2]+0.01)
			}
		}
		below += state[keySums][level]
	}

	return weights
}

// loss sums −log(F(a) − F(b)), where a and b are θₖ − βᵀx at the thresholds above and below a patient's level.
func (o ordinal) loss(state engine.State, weights []float64, rows *table.Table) fit.Derivatives {
	d := fit.NewDerivatives(len(weights))
	observed := num.NonEmpty(state[keySums])
	thresholds := len(observed) - 1
	frequencies := engine.WeightsOf(rows)

	// above and below are the gradients of a and b with respect to the weights.
	above := make([]float64, len(weights))
	below := make([]float64, len(weights))
	both := make([]float64, len(weights))
	for i, x := range standardised(o.design, state, rows) {
		k := slices.Index(observed, int(rows.Columns[o.outcome.Name][i]))
		score := 0.0
		clear(above)
		clear(below)
		for j, v := range x {
			score += weights[thresholds+j] * v
			above[thresholds+j] = -v
			below[thresholds+j] = -v
		}

		a, b := math.Inf(1), math.Inf(-1)
		if k < thresholds {
			a = weights[k] - score
			above[k] = 1
		}
		if k > 0 {
			b = weights[k-1] - score
			below[k-1] = 1
		}

		p := logisticBetween(b, a)
		w := frequencies[i]
		fa := logisticDensity(a)
		fb := logisticDensity(b)
		d.Loss -= w * math.Log(max(p, 0))
		cross := -fa * fb / (p * p)

		for j := range weights {
			d.Gradient[j] += w * (fb*below[j] - fa*above[j]) / p
			both[j] = above[j] + below[j]
		}

		// cross is the mixed second derivative by a and b. Its term above·belowᵀ + below·aboveᵀ is written as both·bothᵀ minus the two
		// squares, since AddOuter adds only squares.
		d.AddOuter(w*(fa*fa/(p*p)+fa*math.Tanh(a/2)/p-cross), above)
		d.AddOuter(w*(fb*fb/(p*p)-fb*math.Tanh(b/2)/p-cross), below)
		d.AddOuter(w*cross, both)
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

// logisticDensity returns F′ = F(1−F). Its derivative, which the Hessian uses, is −F′·tanh(x/2).
func logisticDensity(x float64) float64 {
	e := math.Exp(-math.Abs(x))
	return e / ((1 + e) * (1 + e))
}

// answer puts the odds ratios first, as R prints them, then the thresholds.
func (o ordinal) answer(state engine.State) result.Answer {
	own := state.Part(fit.KeyModel)
	columns := columnScales(o.design, state)
	names := o.names(state)
	e := fit.NewEstimates(own, names, o.design)
	thresholds := len(names) - len(columns)
	e.MarkSeparated(own, o.design, columns, thresholds)
	if e.Refusal != "" {
		return result.Answer{Refused: e.Refusal}
	}

	a := result.Answer{
		Note:   e.Note(o.design),
		Glance: fit.GlanceOf(-own.Scalar(fit.KeyLoss), num.Sum(state[keySums]), float64(len(names)-len(e.Cholesky.Dependent))),
	}

	a.Glance["deviance"] = result.Number(2 * own.Scalar(fit.KeyLoss))

	// The columns were centred, so on the original scale a threshold is θₖ + Σ βⱼ·centreⱼ.
	var all [][]float64
	for k := range thresholds {
		raw := make([]float64, len(names))
		raw[k] = 1
		for j, c := range columns {
			raw[thresholds+j] = c.Center / c.Spread
		}
		all = append(all, raw)
	}

	e.AddTerms(&a, 0, append(all, fit.Slopes(len(names), thresholds, columns, 1)...))
	for i := range a.Terms[thresholds:] {
		a.Terms[thresholds+i].Ratio = "odds"
	}

	moveToEnd(&a, thresholds)
	engine.AddNote(&a, fmt.Sprintf("An odds ratio above 1 means higher values of %s, and is the same at every cut point.", o.outcome.Name))
	return a
}

// moveToEnd moves the first terms behind the others.
func moveToEnd(a *result.Answer, terms int) {
	turned := func(row []result.Number) []result.Number { return slices.Concat(row[terms:], row[:terms]) }
	a.Terms = slices.Concat(a.Terms[terms:], a.Terms[:terms])
	a.Covariance = slices.Concat(a.Covariance[terms:], a.Covariance[:terms])
	for i, row := range a.Covariance {
		a.Covariance[i] = turned(row)
	}
}
