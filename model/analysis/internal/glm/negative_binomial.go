package glm

import (
	"math"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// negativeBinomial is a regression of counts that vary more than Poisson's: with the mean μ their variance is μ + μ²/θ
// (Venables, Ripley 2002, Modern Applied Statistics with S, 7.4). The search finds log θ, an intercept and the columns' weights
// at once. θ is not correlated with the others, so each has information of its own.
type negativeBinomial struct {
	design  *design.Design
	outcome *table.Variable
}

var NegativeBinomialKind = rcall.Kind{
	Name:     "glm.nb",
	Examples: []string{"glm.nb(visits ~ age + offset(log(months)))"},
	Answers:  "rate ratios for a count that varies more than Poisson's",
	InR:      "`MASS::glm.nb`",
	Exact:    "all",
	Refused:  "the fit is not unique; the variables are named",
	Read:     readNegativeBinomial,
	Modes:    rcall.Modes{rcall.ModeSums: rcall.Plus(rcall.AllTerms, rcall.OptionOffset)},
}

// readNegativeBinomial reads glm.nb(y ~ …). The Poisson regression is fitted beside it, to compare.
func readNegativeBinomial(c rcall.Call) (*engine.Spec, error) {
	left, right, err := c.Formula(nbExample)
	if err != nil {
		return nil, err
	}

	outcome, err := c.Numeric(left)
	switch {
	case err != nil:
		return nil, err
	case outcome.Range[0] < 0 || outcome.Step < 1 || outcome.Step != math.Trunc(outcome.Step):
		return nil, left.Errorf("%s is not a count in the dictionary: write range = [0, …], step = 1", left)
	}

	poissons := fit.Model{Likelihood: fit.Poisson, Outcome: outcome}
	c.LikelihoodOnly = true
	spec, err := newSpec(poissons, rcall.Options{Call: c, Example: nbExample}, right)
	if err != nil {
		return nil, err
	}

	d := spec.Method.(Regression).Design
	// θ is a parameter, too.
	spec.Parameters++
	spec.Method = overdispersed{
		engine.SideBySide{{Name: "", Method: maximumLikelihood{negativeBinomial{d, outcome}, d}}, {Name: keyPoisson, Method: spec.Method}},
	}
	return spec, nil
}

const nbExample = "glm.nb(visits ~ age + offset(log(months)))"

// countTotals are what a negative binomial regression stores under keySums.
type countTotals struct {
	counts, squares float64 // y and y²
	exposure        float64 // exp(offset)
	logFactorials   float64 // log y!, the constant that the loss omits
}

func countTotalsOf(state engine.State) countTotals {
	v := state[keySums]
	return countTotals{counts: v[0], squares: v[1], exposure: v[2], logFactorials: v[3]}
}

// sums returns this hospital's [countTotals], in their stored order.
func (n negativeBinomial) sums(rows *table.Table) []float64 {
	var t countTotals
	offsets := n.design.Offsets(rows)
	for i, y := range rows.Columns[n.outcome.Name] {
		t.counts += y
		t.squares += y * y
		t.exposure += math.Exp(offsets[i])
		t.logFactorials += fit.Poisson.Omitted(y)
	}
	return []float64{t.counts, t.squares, t.exposure, t.logFactorials}
}

func (n negativeBinomial) names(engine.State) []string {
	return append([]string{"theta", design.Intercept}, n.design.Names()...)
}

// start takes θ from the variance of all counts. Columns explain a part of that, so the search raises θ.
func (n negativeBinomial) start(state engine.State) []float64 {
	weights := make([]float64, len(n.names(state)))
	patients := max(state.Scalar(engine.KeyRows), 1)
	totals := countTotalsOf(state)
	mean := totals.counts / patients
	square := totals.squares / patients
	// By the method of moments θ is μ²/(variance − μ). The start is at most e³, and is 1 if the counts show no overdispersion.
	if excess := square - float64(mean*mean) - mean; excess > 0 {
		weights[0] = min(3, num.RoughLog(mean*mean/excess))
	}
	weights[1] = fit.Poisson.Start(mean, totals.exposure/patients)
	return weights
}

// loss sums the negative log-likelihood. With μ = exp(score), a patient's log-likelihood is, without −log y!,
//
//	log Γ(y+θ)/Γ(θ) + θ·log θ + y·log μ − (y+θ)·log(μ+θ).
//
// Extra.LackOfFit is the deviance.
func (n negativeBinomial) loss(state engine.State, weights []float64, rows *table.Table) fit.Derivatives {
	d := fit.NewDerivatives(len(weights))
	theta := math.Exp(weights[0])
	// x is laid out as the weights: 0 in the place of log θ, 1 for the intercept, and the columns.
	offsets := n.design.Offsets(rows)
	x := make([]float64, len(weights))
	x[1] = 1
	for i, columns := range standardised(n.design, state, rows) {
		copy(x[2:], columns)
		y := rows.Columns[n.outcome.Name][i]
		score := cholesky.Dot(weights[1:], x[1:]) + offsets[i]
		mean := math.Exp(score)
		all := mean + theta

		// log Γ(y+θ)/Γ(θ) and its derivatives are sums over the whole numbers below y.
		var gamma, first, second float64
		for k := range int(y) {
			gamma += math.Log(theta + float64(k))
			first += 1 / (theta + float64(k))
			second -= 1 / ((theta + float64(k)) * (theta + float64(k)))
		}

		d.Loss -= gamma + theta*math.Log(theta) + y*score - (y+theta)*math.Log(all)
		first += math.Log(theta) + 1 - math.Log(all) - (y+theta)/all
		second += 1/theta - 2/all + (y+theta)/(all*all)

		// first and second are derivatives by θ. The chain rule turns them into derivatives by the weight, log θ.
		d.Gradient[0] -= theta * first
		d.Hessian[0] -= theta*theta*second + theta*first

		// The coefficients take the expected information θμ/(μ+θ)·xxᵀ, in which their cross terms with θ are 0.
		for j := range x[1:] {
			d.Gradient[1+j] += theta * (mean - y) / all * x[1+j]
		}
		d.AddOuter(theta*mean/all, x)
		d.Extra.LackOfFit += 2 * (y*math.Log(max(y, 1)) - y*score - (y+theta)*math.Log((y+theta)/all))
	}

	return d
}

func (n negativeBinomial) answer(state engine.State) result.Answer {
	own := state.Part(fit.KeyModel)
	columns := columnScales(n.design, state)
	names := n.names(state)
	e := fit.NewEstimates(own, names, n.design)
	if e.Missing[0] != "" || own[fit.KeyDependent][0] == 1 {
		return result.Answer{Refused: noTheta}
	}
	if e.Refusal != "" {
		return result.Answer{Refused: e.Refusal}
	}

	logLik := -own.Scalar(fit.KeyLoss) - countTotalsOf(state).logFactorials
	a := result.Answer{
		Note:   e.Note(n.design),
		Glance: fit.GlanceOf(logLik, state.Scalar(engine.KeyRows), float64(len(names)-len(e.Cholesky.Dependent))),
	}

	// The standard error of θ follows from that of log θ by the delta method.
	theta := math.Exp(own[fit.KeyWeights][0])
	a.Glance["theta"] = result.Number(theta)
	a.Glance["SE.theta"] = result.Number(theta / math.Sqrt(own[fit.KeyHessian][0]))
	a.Glance["deviance"] = result.Number(fit.ExtraOf(own).LackOfFit)
	e.Ratio = "rate"
	e.AddTerms(&a, 1, fit.Combinations(len(names), 1, columns, 1))
	a.Terms[0] = e.Shifted(a.Terms[0], -n.design.MiddleOffset())
	a.Model = n.design.FittedModel(design.ScaleOf["rate"], n.outcome, a.Terms)
	return a
}

// noTheta is the refusal by which [overdispersed.Result] recognises that θ has diverged. Users never see it.
const noTheta = "no theta"

// overdispersed is the negative binomial regression beside Poisson's.
type overdispersed struct{ engine.SideBySide }

// Result compares both models. Without overdispersion θ diverges, and the Poisson regression is the answer.
func (o overdispersed) Result(state engine.State) result.Answer {
	a := o.SideBySide[0].Result(state)
	other := o.SideBySide[1].Result(o.SideBySide[1].OwnState(state))
	if a.Refused == noTheta {
		a = other
		a.Note = "The counts vary no more than Poisson's, so theta is infinite, and these are the figures of glm(…, poisson). " + a.Note
	}
	if a.Refused == "" {
		a.Glance["poisson.logLik"] = other.Glance["logLik"]
	}
	return a
}
