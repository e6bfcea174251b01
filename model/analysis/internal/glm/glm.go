package glm

import (
	"cmp"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
	"consilium/model/table"
)

// lmOptions are the features of a formula and a call that lm and glm accept when they are computed from plain sums.
var lmOptions = slices.Concat(rcall.AllTerms, rcall.SandwichOptions, []string{rcall.OptionHospitalStrata, rcall.OptionOffset})

var GLMKind = rcall.Kind{
	Name: "glm",
	Examples: []string{"glm(died ~ age + sex*arm, binomial)", "glm(visits ~ age + offset(log(months)), poisson)",
		"glm(died ~ age + sex, poisson, robust = TRUE)"},
	Answers: "odds, risk or rate ratios; for binomial also the AUC and calibration",
	InR:     "`glm`, `confint.default`, `car::Anova`, `sandwich`",
	Exact:   "coefficients, standard errors, tests",
	Near:    "the AUC, to 0.01 or with bounds",
	Refused: "the fit is not unique; the variables are named",
	Read:    glm,
	Modes: rcall.Modes{
		rcall.ModeSums:         rcall.Plus(lmOptions, rcall.OptionPoisson, rcall.OptionNoIntercept),
		rcall.ModeNoise:        {rcall.OptionInteraction},
		rcall.ModeCoefficients: rcall.TermsOnShares,
		rcall.ModeAnswer:       rcall.TermsOnShares,
		rcall.ModePair:         rcall.TermsOnShares,
	},
}

var LMKind = rcall.Kind{
	Name:     "lm",
	Examples: []string{"lm(bmi ~ age + sex)"},
	Answers:  "linear regression",
	InR:      "`lm`, `car::Anova`, `sandwich`",
	Exact:    "all",
	Refused:  "the fit is not unique; the variables are named",
	Read:     lm,
	Modes: rcall.Modes{
		rcall.ModeSums:         rcall.Plus(lmOptions, rcall.OptionNoIntercept),
		rcall.ModeNoise:        {rcall.OptionInteraction},
		rcall.ModeCoefficients: rcall.TermsOnShares,
		rcall.ModeAnswer:       rcall.TermsOnShares,
		rcall.ModePair:         rcall.TermsOnShares,
	},
}

const glmExample = "glm(readmitted ~ age + sex, binomial)"

// glm reads glm(y ~ …, binomial) and glm(y ~ …, poisson).
func glm(c rcall.Call) (*engine.Spec, error) {
	left, right, err := c.Formula(glmExample, slices.Concat(rcall.RFamilies, []string{"family"}, rcall.SandwichArguments)...)
	if err != nil {
		return nil, err
	}

	o := rcall.Options{Call: c, Example: glmExample}
	r := fit.Model{}
	trials := false
	switch family := readFamily(&o); family {
	case "binomial":
		r.Likelihood = fit.Binomial
		// An outcome that is not binary may be a proportion, whose weights are its numbers of trials. cbind(…) has been given such weights.
		if r.Outcome, err = c.Event(left); err != nil && o.Has("weights") && c.IsProportion(left) {
			r.Outcome, err = c.Proportion(left)
			trials = true
		}
	case "poisson":
		r.Likelihood = fit.Poisson
		_, notBinary := c.Binary(left)
		switch {
		case notBinary == nil && right.Find(func(e formula.Expr) bool { return rcall.IsCall(e, "offset") }) != nil: // events by person-time
			r.Outcome, err = c.Event(left)
		case notBinary == nil && fit.ReadSandwich(&o) != nil:
			// Poisson regression of a binary outcome with robust standard errors estimates risk ratios.
			r.Ratio = "risk"
			r.Outcome, err = c.Event(left)
		default:
			r.Outcome, err = readCount(c, left)
		}
	default:
		o.Fail(c.Expr, "name the family of the outcome: binomial if it is binary, poisson for a count, as in %s; for a number "+
			"there is lm(y ~ …)", glmExample)
	}

	if err = cmp.Or(o.Err, err); err != nil {
		return nil, err
	}
	if trials && !o.Has("robust") { // the weights of a proportion are numbers of trials, and no sampling weights
		o.Args = append(slices.Clone(o.Args), rcall.Argument("robust", formula.Expr{Kind: formula.Name, Text: "FALSE", At: c.At}))
	}

	return newSpec(r, o, right)
}

// readCount finds a number that counts something.
func readCount(c rcall.Call, e formula.Expr) (*table.Variable, error) {
	if v, err := c.Binary(e); err == nil && v.Levels != nil {
		return nil, e.Errorf("%s is binary: use binomial for odds ratios; with poisson add robust = TRUE for risk ratios, or "+
			"offset(log(time)) for rate ratios", e)
	}
	v, err := c.Numeric(e)
	if err == nil && v.Range[0] < 0 {
		err = e.Errorf("%s can be negative according to the dictionary, but a count must not be", e)
	}
	return v, err
}

// links has the link function of each family that is offered.
var links = map[string]string{"binomial": "logit", "poisson": "log"}

// readFamily reads the kind of outcome, as in binomial, family = "binomial" or binomial(link = "logit"). It is empty if the
// question does not say it.
func readFamily(o *rcall.Options) string {
	v, ok := o.Value("family")
	if at := slices.IndexFunc(o.Args[1:], func(a formula.Expr) bool { return a.Text != "=" }); !ok && at >= 0 {
		v = o.Args[1+at]
	}
	if v.Text != "" && v.Text != "gaussian" && links[v.Text] == "" {
		o.Fail(v, "the family %s is not offered: there are binomial, poisson and gaussian, also with robust = TRUE, and glm.nb", v.Text)
	}

	for _, a := range v.Args {
		if a.Text == "=" {
			a = a.Args[1]
		}
		if a.Text != links[v.Text] {
			o.Fail(a, "%s has the link %s here; relative risks come from poisson, robust = TRUE", v.Text, links[v.Text])
		}
	}

	return v.Text
}

// lm reads lm(y ~ …).
func lm(c rcall.Call) (*engine.Spec, error) {
	const example = "lm(days ~ age + sex)"
	left, right, err := c.Formula(example, rcall.SandwichArguments...)
	if err != nil {
		return nil, err
	}

	r := fit.Model{Likelihood: fit.Gaussian, Linear: true}
	if r.Outcome, err = c.Numeric(left); err != nil {
		if _, notBinary := c.Binary(left); notBinary == nil {
			err = left.Errorf("%s is a category, but a number is needed here: for a binary outcome ask glm(…, binomial)",
				rcall.Deparse(left))
		}
		return nil, err
	}
	return newSpec(r, rcall.Options{Call: c, Example: example}, right)
}

// FamilyOf returns the family that a call of glm names.
func FamilyOf(e formula.Expr) string { return readFamily((&rcall.Options{Expr: e})) }

// newSpec reads the right side of the formula, and the options that all generalised linear models take.
func newSpec(f fit.Model, o rcall.Options, right formula.Expr) (*engine.Spec, error) {
	d, err := design.Read(o.Call, right)
	if err != nil {
		return nil, err
	}

	f.Design = d
	sandwich := fit.ReadSandwich(&o)
	if o.Err != nil {
		return nil, o.Err
	}

	// A range above 40 would be a factor of e⁴⁰ between patients' rates, so the logarithm was probably forgotten.
	if x := d.Offset; x != nil && !f.Linear && x.High-x.Low > 40 {
		return nil, right.Errorf("an offset is on the log scale, but %s ranges from %v to %v: did you mean offset(log(%[1]s))?",
			x.Name, x.Low, x.High)
	}

	// A model without columns is allowed only inside another method, such as the null model of a likelihood ratio test.
	if f.Design.ByHospital && len(f.Design.Columns) == 0 && !o.LikelihoodOnly {
		return nil, right.Errorf("besides strata(hospital) there is nothing to estimate")
	}

	spec := &engine.Spec{
		Needs:      slices.Concat([]string{f.Outcome.Name}, f.Design.Variables(), sandwich.Variables()),
		Groups:     append(f.Design.InteractionGroups(), sandwich.Groups()...),
		Method:     Regression{Model: f, Sandwich: sandwich, Weighted: o.Has("weights"), LikelihoodOnly: o.LikelihoodOnly},
		Parameters: 1 + len(f.Design.Columns),
	}

	// A hospital whose outcome is constant is fitted by its own intercept and contributes nothing.
	if f.Design.ByHospital {
		spec.MustVary = f.Outcome.Name
	}
	return spec, nil
}
