package analysis

import (
	"slices"

	"consilium/model/formula"
)

// profiled is a generalised linear model with intervals by profile likelihood. At an end of an interval, the best model with
// that coefficient is just so much less likely than the best of all. With few events these intervals are better than Wald's.
type profiled struct{ regression }

const confintExample = "confint(glm(died ~ age + sex, binomial))"

var confintKind = kindSpec{
	Name:     "confint",
	Examples: []string{confintExample},
	Answers:  "profile likelihood confidence intervals",
	InR:      "`confint`",
	Exact:    "all; R's own limits are off by up to 0.001 standard errors",
	Refused:  "as the regression in it",
	read:     confint,
	Modes:    modes{modeSums: plus(lmOptions, optionPoisson, optionStrata)},
}

// confint reads confint(glm(…)). R's confint gives other questions the intervals that they have here anyway.
func confint(c call) (*Spec, error) {
	if len(c.Args) != 1 || c.Args[0].Kind != formula.Call {
		return nil, c.Errorf("confint is asked about a regression, as in %s", confintExample)
	}
	kind, err := c.kinds.forCall(c.Args[0])
	if err != nil {
		return nil, err
	}
	if !slices.Contains([]string{"glm", "lm", "coxph", "logistf"}, kind.Name) {
		return nil, c.Args[0].Errorf("%s has no profile intervals here; ask it without confint", kind.Name)
	}
	spec, err := kind.read(c.inside(c.Args[0]))
	if err != nil {
		return nil, err
	}
	if r, ok := spec.method.(regression); ok && !r.linear && r.sandwich == nil && !c.likelihoodOnly {
		spec.method = profiled{r}
	}
	return spec, nil
}

// ends returns two searches for each coefficient that has an estimate. They start at the optimum.
func (p profiled) ends(state State) profile {
	s, own := p.scaled(state), state.part("model")
	a := p.regression.Result(state)
	ends := profile{at: s.derivatives, start: own["weights"], least: own.scalar("loss")}
	if a.Refused != "" {
		return ends
	}
	for i, c := range s.combinations(len(own["weights"])) {
		if a.Terms[i].Estimate == a.Terms[i].Estimate {
			ends.aims = append(ends.aims, profileTarget{c, -1}, profileTarget{c, 1})
		}
	}
	return ends
}

// Step fits the model, and then searches for the confidence limits.
func (p profiled) Step(state State) Step {
	if s := p.regression.Step(state); s.Len > 0 {
		return s
	}
	return p.ends(state).Step(state)
}

func (p profiled) Result(state State) Answer {
	a := p.regression.Result(state)
	if a.Refused != "" {
		return a
	}
	ends, at := p.ends(state), 0
	for i := range a.Terms {
		t := &a.Terms[i]
		if t.Estimate != t.Estimate {
			continue
		}
		shift := Number(0)
		if t.Term == intercept {
			shift = Number(-p.design.middleOffset())
		}
		t.ConfLow, t.ConfHigh = ends.reached(state, at)+shift, ends.reached(state, at+1)+shift
		at += 2
	}
	addNote(&a, "The intervals are by profile likelihood.")
	return a
}
