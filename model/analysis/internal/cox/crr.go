package cox

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/internal/survival"
)

var CRRKind = rcall.Kind{
	Name:     "crr",
	Examples: []string{`crr(Surv(days, pain) ~ age + arm + strata(hospital), failcode = "severe")`},
	Answers: "Fine and Gray's subdistribution hazard ratios, with robust standard errors. The first level of the outcome is " +
		"censoring",
	InR:     "`finegray` with `coxph`; `cmprsk::crr` has one censoring curve, as here without `strata(hospital)`",
	Exact:   "all with `strata(hospital)`",
	Near:    "without it, as `coxph`",
	Refused: "the outcome has only one cause",
	Asks:    "How strongly {are} {of} related to the time until {outcome}?",
	Title:   "What {outcome} is related to",
	Read:    crr,
	Modes:   rcall.Modes{rcall.ModeSums: rcall.Plus(rcall.AllTerms, rcall.OptionHospitalStrata, rcall.OptionStrata, rcall.OptionCluster)},
}

// crr reads crr(Surv(time, outcome) ~ … + strata(hospital), failcode = "relapse").
func crr(c rcall.Call) (*engine.Spec, error) {
	const example = `crr(Surv(days, outcome) ~ age + strata(hospital), failcode = "relapse")`
	left, right, err := c.Formula(example, "failcode", "ties", "cluster")
	if err != nil {
		return nil, err
	}
	p := Model{sandwich: &fit.Sandwich{}}
	if p.Outcome, err = survival.ReadCauses(c, left); err != nil {
		return nil, err
	}
	switch {
	case p.Entry != nil:
		return nil, left.Errorf("Surv(from, to, event) is for coxph, and crr takes Surv(%s, %s)", p.Exit.Name, p.Event.Name)
	case p.CauseNames() == nil:
		return nil, left.Errorf("%s has no competing causes: use coxph", p.Event.Name)
	}
	o := rcall.Options{Call: c, Example: example}
	cause := o.Choice("failcode", p.CauseNames()[0], p.CauseNames()...)
	p.outcome = p.Event
	p.cause = slices.Index(p.Event.Levels, cause)
	if c.EventLabel == "" {
		c.EventLabel = p.Event.Name + " = " + cause
	}
	p.Event = c.Indicator(p.outcome, p.cause)

	return p.newSpec(o, right)
}

// In Fine and Gray's model a patient with a competing event at time s stays in the risk set with the weight G(t)/G(s), where G is
// the hospital's censoring curve. The coefficients then describe the cumulative incidence (Fine, Gray 1999, Journal of the American
// Statistical Association 94, 496; stratified: Zhou and others 2011, Biometrics 67, 661).

// subdistribution marks the patients with a competing event, and estimates G by Kaplan–Meier with censoring as the event. c.censoring
// returns G just before a time.
func (c *cohort) subdistribution(other []bool) {
	var times, factors []float64 // of the censoring curve, the last first; events of a day come before

	// left counts the patients at risk of censoring: those who exit later, and those censored on this day.
	left := 0.
	for _, day := range c.days() {
		censored := 0.
		for i := day.from; i < day.to; i++ {
			censored += num.Indicator(!c.died[i] && !other[i])
		}
		left += censored
		if censored > 0 {
			times = append(times, c.time[day.from])
			factors = append(factors, 1-censored/left)
		}
		left += float64(day.to-day.from) - censored
	}

	slices.Reverse(times)
	slices.Reverse(factors)
	curve := []float64{1}
	for _, f := range factors {
		curve = append(curve, curve[len(curve)-1]*f)
	}

	c.other = other
	c.censoring = func(time float64) float64 {
		before, _ := slices.BinarySearch(times, time)
		return curve[before]
	}
}

// staying returns the risk sums of all patients with a competing event, each divided by G(s). Multiplied by G(t), they join the risk
// set at time t. It is nil outside Fine and Gray's model.
func (c cohort) staying(scores []float64) *fit.Derivatives {
	if c.other == nil {
		return nil
	}
	sum := fit.NewDerivatives(len(c.x[0]))
	for i, other := range c.other {
		if other {
			sum.AddRisk(c.weight[i]*math.Exp(scores[i])/c.censoring(c.time[i]), c.x[i])
		}
	}
	return &sum
}
