package adjust

import (
	"math"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/glm"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
	"consilium/model/table"
)

// propensity is inverse probability of treatment weighting (Robins, Hernán, Brumback 2000, Epidemiology 11, 550). A logistic model
// of all hospitals gives the propensity score, and each hospital weights its own patients.
type propensity struct {
	model      glm.Regression
	estimand   string  // whose effect is estimated
	stabilized bool    // weights are multiplied by the share of patients with the same treatment, so that they average 1
	trim       float64 // upper limit of the weights
}

// estimands are the weights of untreated and of treated patients, by the probability of treatment. They give the effect in all
// patients, in the treated, in the untreated, and in those for whom both were likely (Li, Morgan, Zaslavsky 2018, Journal of
// the American Statistical Association 113, 390).
var estimands = map[string][2]func(p float64) float64{
	"ATE": {func(p float64) float64 { return 1 / (1 - p) }, func(p float64) float64 { return 1 / p }},
	"ATT": {func(p float64) float64 { return p / (1 - p) }, func(float64) float64 { return 1 }},
	"ATC": {func(float64) float64 { return 1 }, func(p float64) float64 { return (1 - p) / p }},
	"ATO": {func(p float64) float64 { return p }, func(p float64) float64 { return 1 - p }},
}

const propensityExample = "ps(arm ~ age + sex)"

// readPropensity reads ps(arm ~ …, estimand = "ATT", stabilized = TRUE, trim = 10).
func readPropensity(o *rcall.Options, e formula.Expr) *propensity {
	c := o.Inside(e) // ps(…) is a call within the question, with options of its own
	left, right, err := c.Formula(propensityExample, "estimand", "stabilized", "trim")
	own := rcall.Options{Call: c, Example: propensityExample, Err: err}
	p := &propensity{}
	if err == nil {
		p.estimand = own.Choice("estimand", "ATE", "ATE", "ATT", "ATC", "ATO")
		p.stabilized = own.Flag("stabilized")
		p.trim = own.Number("trim", math.MaxFloat64, 1, math.MaxFloat64, 0)
		p.model = glm.Regression{Likelihood: fit.Binomial, LikelihoodOnly: true}
		if p.model.Outcome, err = c.Binary(left); err == nil {
			p.model.Design, err = design.Read(c, right)
		}
	}

	switch {
	case own.Err == nil && err != nil:
		own.Err = err
	case own.Err == nil && p.stabilized && p.estimand != "ATE":
		own.Fail(e, "stabilized is for estimand = \"ATE\"")
	}

	if o.Err == nil {
		o.Err = own.Err
	}
	return p
}

// variables returns the treatment and the covariates.
func (p *propensity) variables() []string {
	return append([]string{p.model.Outcome.Name}, p.model.Design.Variables()...)
}

// weights returns the weight of each row, once the model is fitted.
func (p *propensity) weights(state engine.State, rows *table.Table) []float64 {
	scores, treatments := p.model.Scaled(state).Scores(state.Part(fit.KeyModel)[fit.KeyWeights], rows)
	weights := make([]float64, rows.Rows)
	share := state.Scalar(fit.KeyEvents) / state.Scalar(engine.KeyRows)
	for i, score := range scores {
		treated := int(treatments[i])
		weights[i] = estimands[p.estimand][treated](1 / (1 + math.Exp(-score)))
		if p.stabilized {
			weights[i] *= []float64{1 - share, share}[treated]
		}
		weights[i] = min(weights[i], p.trim)
	}

	return weights
}

// uncertain returns the reason why the model gives no weights, or "".
func (p *propensity) uncertain(state engine.State) string {
	if state.Part(fit.KeyModel).Scalar(fit.KeyStatus) == fit.Found {
		return ""
	}
	if a := p.model.Result(state); a.Refused != "" {
		return "ps(…) has no model: " + a.Refused
	}
	return "ps(…) predicts perfectly which treatment some patients got, so the groups do not overlap: choose with subset = … the " +
		"patients who could get either treatment"
}
