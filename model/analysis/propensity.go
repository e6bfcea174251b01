package analysis

import (
	"math"

	"consilium/model/formula"
	"consilium/model/table"
)

// propensity weights compare treatments in similar patients. A patient counts the more, the less likely his treatment was
// (Robins, Hernán, Brumback 2000, Epidemiology 11, 550). A logistic model of all hospitals gives that probability, and each
// hospital weights its own patients.
type propensity struct {
	model      regression
	estimand   string  // whose effect is estimated
	stabilized bool    // times the share of patients who got the same, so that weights are 1 on average
	trim       float64 // what is above becomes it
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
func readPropensity(o *options, e formula.Expr) *propensity {
	c := o.inside(e)
	if e.Text != "ps" {
		o.fail(e, "weights are those of a variable, or of %s", propensityExample)
		return nil
	}
	left, right, err := c.formula(propensityExample, "estimand", "stabilized", "trim")
	own, p := options{call: c, example: propensityExample, err: err}, &propensity{}
	if err == nil {
		p.estimand = own.choice("estimand", "ATE", "ATE", "ATT", "ATC", "ATO")
		p.stabilized = own.flag("stabilized")
		p.trim = own.number("trim", math.MaxFloat64, 1, math.MaxFloat64, 0)
		p.model = regression{linearPredictor: linearPredictor{likelihood: binomial}, exact: c.Exact, likelihoodOnly: true}
		if p.model.outcome, err = c.binary(left); err == nil {
			p.model.design, err = readDesign(c, right)
		}
	}
	switch {
	case own.err == nil && err != nil:
		own.err = err
	case own.err == nil && p.stabilized && p.estimand != "ATE":
		own.fail(e, "stabilized is for estimand = \"ATE\"")
	}
	if o.err == nil {
		o.err = own.err
	}
	return p
}

// variables returns those of the model.
func (p *propensity) variables() []string {
	return append([]string{p.model.outcome.Name}, p.model.design.variables()...)
}

// weights returns those of this hospital's patients, when the model is known.
func (p *propensity) weights(state State, rows *table.Table) []float64 {
	scores, treatments := p.model.scaled(state).scores(state.part("model")["weights"], rows)
	weights, share := make([]float64, rows.Rows), state.scalar("events")/state.scalar("rows")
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

// uncertain says why the model gives no weights. It is empty if it does.
func (p *propensity) uncertain(state State) string {
	if state.part("model").scalar("outcome") == found {
		return ""
	}
	if a := p.model.Result(state); a.Refused != "" {
		return "ps(…) has no model: " + a.Refused
	}
	return "ps(…) tells with certainty which treatment some patients got, so the groups do not overlap: leave out what decides it"
}
