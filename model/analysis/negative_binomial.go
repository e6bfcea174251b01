package analysis

import (
	"math"

	"consilium/model/cholesky"
	"consilium/model/table"
)

// negativeBinomial is a regression of counts that vary more than Poisson's: with the mean μ their variance is μ + μ²/θ
// (Venables, Ripley 2002, Modern Applied Statistics with S, 7.4). The search finds log θ, an intercept and the columns' weights
// at once. θ is not correlated with the others, so each has information of its own.
type negativeBinomial struct {
	design  *design
	outcome *table.Variable
}

var negativeBinomialKind = kindSpec{
	Name:     "glm.nb",
	Examples: []string{"glm.nb(visits ~ age + offset(log(months)))"},
	Answers:  "rate ratios for a count that varies more than Poisson's",
	InR:      "`MASS::glm.nb`",
	Exact:    "all",
	Refused:  "the fit is not unique; the variables are named",
	read:     readNegativeBinomial,
	Modes:    modes{modeSums: plus(allTerms, optionOffset)},
}

// readNegativeBinomial reads glm.nb(y ~ …). The Poisson regression is fitted beside it, to compare.
func readNegativeBinomial(c call) (*Spec, error) {
	left, right, err := c.formula(nbExample)
	if err != nil {
		return nil, err
	}
	outcome, err := c.numeric(left)
	switch {
	case err != nil:
		return nil, err
	case outcome.Range[0] < 0 || outcome.Step < 1 || outcome.Step != math.Trunc(outcome.Step):
		return nil, left.Errorf("%s is no count in the dictionary: write range = [0, …], step = 1", left)
	}
	poissons := linearPredictor{likelihood: poisson, outcome: outcome}
	c.likelihoodOnly = true
	spec, err := newSpec(poissons, options{call: c, example: nbExample}, right)
	if err != nil {
		return nil, err
	}
	d := spec.method.(regression).design
	spec.parameters++
	spec.method = overdispersed{sideBySide{{"", maximumLikelihood{negativeBinomial{d, outcome}, d}}, {KEY("poisson"), spec.method}}}
	return spec, nil
}

const nbExample = "glm.nb(visits ~ age + offset(log(months)))"

func (n negativeBinomial) sums(rows *table.Table) []float64 {
	sums := make([]float64, 4)
	offsets := n.design.offsets(rows)
	for i, y := range rows.Columns[n.outcome.Name] {
		sums[0] += y
		sums[1] += y * y
		sums[2] += math.Exp(offsets[i])
		sums[3] += poisson.Rest(y)
	}
	return sums
}

func (n negativeBinomial) names(State) []string {
	return append([]string{"theta", intercept}, n.design.names()...)
}

// start takes θ from the variance of all counts. Columns explain a part of that, so the search raises θ.
func (n negativeBinomial) start(state State) []float64 {
	weights, patients := make([]float64, len(n.names(state))), max(state.scalar("rows"), 1)
	mean, square := state["sums"][0]/patients, state["sums"][1]/patients
	if more := square - float64(mean*mean) - mean; more > 0 {
		weights[0] = min(3, roughLog(mean*mean/more))
	}
	weights[1] = poisson.Start(mean, state["sums"][2]/patients)
	return weights
}

func (n negativeBinomial) loss(state State, weights []float64, rows *table.Table) derivatives {
	d, theta := newDerivatives(len(weights)), math.Exp(weights[0])
	offsets, x := n.design.offsets(rows), make([]float64, len(weights))
	x[1] = 1
	for i, columns := range standardised(n.design, state, rows) {
		copy(x[2:], columns)
		y := rows.Columns[n.outcome.Name][i]
		score := cholesky.Dot(weights[1:], x[1:]) + offsets[i]
		mean := math.Exp(score)
		all := mean + theta
		// log Γ(y+θ)/Γ(θ) and its derivatives are sums over the whole numbers below y.
		gamma, first, second := 0.0, 0.0, 0.0
		for k := range int(y) {
			gamma += math.Log(theta + float64(k))
			first += 1 / (theta + float64(k))
			second -= 1 / ((theta + float64(k)) * (theta + float64(k)))
		}
		d.loss -= gamma + theta*math.Log(theta) + y*score - (y+theta)*math.Log(all)
		first += math.Log(theta) + 1 - math.Log(all) - (y+theta)/all
		second += 1/theta - 2/all + (y+theta)/(all*all)
		d.gradient[0] -= theta * first
		d.hessian[0] -= theta*theta*second + theta*first
		for j := range x[1:] {
			d.gradient[1+j] += theta * (mean - y) / all * x[1+j]
		}
		d.addOuter(theta*mean/all, x)
		d.extra[0] += 2 * (y*math.Log(max(y, 1)) - y*score - (y+theta)*math.Log((y+theta)/all))
	}
	return d
}

func (n negativeBinomial) answer(state State) Answer {
	own, columns, names := state.part("model"), columnScales(n.design, state), n.names(state)
	e := newEstimates(own, names, n.design)
	if e.missing[0] != "" || own["dependent"][0] == 1 {
		return Answer{Refused: noTheta}
	}
	if e.refusal != "" {
		return Answer{Refused: e.refusal}
	}
	logLik := -own.scalar("loss") - state["sums"][3]
	a := Answer{Note: e.note(n.design), Glance: glanceOf(logLik, state.scalar("rows"), float64(len(names)-len(e.cholesky.Dependent)))}
	theta := math.Exp(own["weights"][0])
	a.Glance["theta"], a.Glance["SE.theta"] = Number(theta), Number(theta/math.Sqrt(own["second"][0]))
	a.Glance["deviance"] = Number(own["along"][0])
	e.ratio = "rate"
	e.addTerms(&a, 1, combinations(len(names), 1, columns, 1))
	a.Terms[0] = e.shifted(a.Terms[0], -n.design.middleOffset())
	a.Model = n.design.fittedModel(scaleOf["rate"], n.outcome, a.Terms)
	return a
}

const noTheta = "no theta"

// overdispersed is the negative binomial regression beside Poisson's.
type overdispersed struct{ sideBySide }

// Result compares both. Where counts vary no more than Poisson's, theta has no end, and Poisson's regression is the answer.
func (o overdispersed) Result(state State) Answer {
	a, other := o.sideBySide[0].Result(state), o.sideBySide[1].Result(o.sideBySide[1].ownState(state))
	if a.Refused == noTheta {
		a = other
		a.Note = "The counts vary no more than Poisson's, so theta has no end, and these are the figures of glm(…, poisson). " + a.Note
	}
	if a.Refused == "" {
		a.Glance["poisson.logLik"] = other.Glance["logLik"]
	}
	return a
}
