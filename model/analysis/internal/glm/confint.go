package glm

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/formula"
)

// profiled is a generalised linear model with profile likelihood intervals: at a confidence limit, the deviance minimised over the
// other coefficients exceeds its minimum by the 95 % point of χ²(1). With few events these intervals are better than Wald's.
type profiled struct{ Regression }

const confintExample = "confint(glm(died ~ age + sex, binomial))"

var ConfintKind = rcall.Kind{
	Name:     "confint",
	Examples: []string{confintExample},
	Answers:  "profile likelihood confidence intervals",
	InR:      "`confint`",
	Exact:    "all; R's own limits are off by up to 0.001 standard errors",
	Refused:  "as the regression in it",
	Read:     confint,
	Modes:    rcall.Modes{rcall.ModeSums: rcall.Plus(lmOptions, rcall.OptionPoisson, rcall.OptionStrata)},
}

// confint reads confint(glm(…)). R's confint gives other questions the intervals that they have here anyway.
func confint(c rcall.Call) (*engine.Spec, error) {
	if len(c.Args) != 1 || c.Args[0].Kind != formula.Call {
		return nil, c.Errorf("confint expects a regression, as in %s", confintExample)
	}

	kind, err := c.Kinds.ForCall(c.Args[0])
	if err != nil {
		return nil, err
	}
	if !slices.Contains([]string{"glm", "lm", "coxph", "logistf"}, kind.Name) {
		return nil, c.Args[0].Errorf("%s has no profile intervals here; ask it without confint", kind.Name)
	}

	spec, err := kind.Read(c.Inside(c.Args[0]))
	if err != nil {
		return nil, err
	}
	if o := (rcall.Options{Call: c.Inside(c.Args[0])}); kind.Name == "glm" && o.Has("weights") && !hasSandwich(o) {
		return nil, c.Errorf("there are no profile likelihood intervals with frequency weights or cbind(…): leave out confint to get " +
			"Wald intervals")
	}

	// A linear model keeps its t intervals, and a model with robust standard errors its Wald intervals.
	if r, ok := spec.Method.(Regression); ok && !r.Linear && r.Sandwich == nil && !c.LikelihoodOnly {
		spec.Method = profiled{r}
	}
	return spec, nil
}

// hasSandwich reports whether a call of glm, which has been read without an error, has robust standard errors.
func hasSandwich(o rcall.Options) bool {
	spec, _ := glm(o.Call)
	return spec.Method.(Regression).Sandwich != nil
}

// limits returns two searches for each coefficient that has an estimate. They start at the optimum.
func (p profiled) limits(state engine.State) profile {
	s := p.Scaled(state)
	own := state.Part(fit.KeyModel)
	a := p.Regression.Result(state)
	limits := profile{derivatives: s.Derivatives, start: own[fit.KeyWeights], minLoss: own.Scalar(fit.KeyLoss)}
	if a.Refused != "" {
		return limits
	}

	for i, c := range s.Combinations(len(own[fit.KeyWeights])) {
		if !math.IsNaN(float64(a.Terms[i].Estimate)) {
			limits.targets = append(limits.targets, profileTarget{c, lowerLimit}, profileTarget{c, upperLimit})
		}
	}
	return limits
}

// Step fits the model, and then searches for the confidence limits.
func (p profiled) Step(state engine.State) engine.Step {
	if s := p.Regression.Step(state); s.Len > 0 {
		return s
	}
	return p.limits(state).Step(state)
}

func (p profiled) Result(state engine.State) result.Answer {
	a := p.Regression.Result(state)
	if a.Refused != "" {
		return a
	}

	limits := p.limits(state)
	at := 0
	for i := range a.Terms {
		t := &a.Terms[i]
		if math.IsNaN(float64(t.Estimate)) {
			continue
		}

		// The search ran on a centred offset, whose centre the intercept takes back.
		shift := result.Number(0)
		if t.Term == design.Intercept {
			shift = result.Number(-p.Design.MiddleOffset())
		}
		t.ConfLow = limits.reached(state, at) + shift
		t.ConfHigh = limits.reached(state, at+1) + shift
		at += 2
	}
	engine.AddNote(&a, "The intervals are by profile likelihood.")
	return a
}
