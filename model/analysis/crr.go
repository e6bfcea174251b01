package analysis

import "slices"

var crrKind = kindSpec{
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
	read:    crr,
	Modes:   modes{modeSums: plus(allTerms, optionHospitalStrata, optionStrata, optionCluster)},
}

// crr reads crr(Surv(time, outcome) ~ … + strata(hospital), failcode = "relapse").
func crr(c call) (*Spec, error) {
	const example = `crr(Surv(days, outcome) ~ age + strata(hospital), failcode = "relapse")`
	left, right, err := c.formula(example, "failcode", "ties", "cluster")
	if err != nil {
		return nil, err
	}
	p := coxModel{sandwich: &sandwich{}}
	if p.survOutcome, err = readCauses(c, left); err != nil {
		return nil, err
	}
	switch {
	case p.entry != nil:
		return nil, left.Errorf("Surv(from, to, event) is for coxph, and crr takes Surv(%s, %s)", p.exit.Name, p.event.Name)
	case p.causeNames() == nil:
		return nil, left.Errorf("%s has no causes that could come first: ask coxph", p.event.Name)
	}
	o := options{call: c, example: example}
	cause := o.choice("failcode", p.causeNames()[0], p.causeNames()...)
	p.outcome, p.cause = p.event, slices.Index(p.event.Levels, cause)
	if c.eventLabel == "" {
		c.eventLabel = p.event.Name + " = " + cause
	}
	p.event = c.indicator(p.outcome, p.cause)

	return p.newSpec(o, right)
}
