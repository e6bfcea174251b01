package rcall

import (
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/formula"
)

// Reader makes the Spec of a call, or says at which column the call is wrong.
type Reader func(c Call) (*engine.Spec, error)

// Kind is a kind of question, declared in the package that answers it. A table of docs/reference/methods.md is made from it, and so are
// the words by which people decide.
type Kind struct {
	Name     string   // as R's function
	Examples []string // the first is the simplest
	Answers  string
	InR      string // the functions that give the same there
	Exact    string // which figures are R's own
	Near     string // which are not, and how far off; empty if there are none
	Refused  string // when there is no answer, beside what holds for all questions

	// In plain English, with {of}, {are} (or is) and {outcome}. A regression has the usual words by default.
	Asks    string
	Title   string
	Results []string // what all hospitals see of the answer

	// Modes has an entry for each way of computing that answers this kind ("sums", "noise", "coefficients", "answer", "two
	// hospitals"), which lists the options that it takes there, such as "strata(hospital)" or "weights". There is no default:
	// what is not listed is refused.
	Modes Modes

	Read Reader
}

// Kinds is the registry of all kinds. A call carries it, since one question can contain another.
type Kinds []Kind

// LookUp finds the kind with R's name.
func (all Kinds) LookUp(name string) (Kind, bool) {
	at := slices.IndexFunc(all, func(k Kind) bool { return k.Name == name })
	if at < 0 {
		return Kind{}, false
	}
	return all[at], true
}

// ForCall finds the kind that a call asks for. The error says how R's function is called here.
func (all Kinds) ForCall(e formula.Expr) (Kind, error) {
	if k, ok := all.LookUp(e.Text); ok {
		return k, nil
	}
	if instead := Elsewhere[e.Text]; instead != "" {
		return Kind{}, e.Errorf("%s is not supported: %s", e.Text, instead)
	}

	names := make([]string, len(all))
	for i, k := range all {
		names[i] = k.Name
	}
	return Kind{}, e.Unknown("question", names)
}

const (
	compares     = "table1(age ~ arm) compares groups, with tests"
	crosses      = "table(smoker, died) has the counts and the tests"
	curves       = "survfit(Surv(days, died) ~ arm) has the curves and the log-rank tests"
	relates      = "lm(bmi ~ age) says how a number is related to another"
	hazards      = "coxph(Surv(days, died) ~ age + strata(hospital)) has the hazard ratios"
	splineAdvice = "ns(age, 3) is a natural cubic spline"
	odds         = "glm(died ~ age + sex, binomial) has the odds ratios"
)

// Elsewhere lists functions of R that have another name here, or are part of another answer.
var Elsewhere = map[string]string{
	"aov": compares, "anova": compares, "CreateTableOne": compares, "tbl_summary": compares,
	"summary": compares, "mean": compares, "median": compares, "quantile": compares,
	"prop.test": crosses, "xtabs": crosses, "prop.table": crosses,
	"mcnemar.test":    "table(readmitted, died) has the counts, but its tests are not for pairs",
	"mantelhaen.test": "table(sex, died, strata(hospital)) has Mantel and Haenszel's odds ratio",
	"npsurv":          curves, "ggsurvplot": curves,
	"cor": relates, "cor.test": relates, "ols": relates,
	"cph": hazards, "coxreg": hazards, "survreg": hazards, "aareg": hazards,
	"cox.zph": "coxph(Surv(days, died) ~ age + strata(hospital)) has the tests of proportional hazards",
	"clogit":  "glm(died ~ age + strata(hospital), binomial) comes nearest, with an intercept for each hospital; it ignores matching",
	"rlm":     "lm(bmi ~ age, robust = TRUE) comes nearest, with robust standard errors",
	"lrm":     odds, "logit": odds,
	"poisson.test": "glm(visits ~ age + offset(log(months)), poisson) has the rate ratios",
	"neuralnet":    "nnet(died ~ age + sex, hidden = 4) trains a network",
}

// Nearest lists what can stand in a formula of R and not here, with what comes nearest.
var Nearest = map[string]string{
	"rcs": splineAdvice, "bs": splineAdvice, "cr": splineAdvice, "pspline": splineAdvice, "s": splineAdvice,
	"poly":    "write age + I(age^2), or ns(age, 3)",
	"scale":   "choose the unit yourself, as in I((age - 60)/10)",
	"cbind":   "it is the outcome of glm or glmer with the binomial family, as cbind(successes, failures)",
	"frailty": "cluster = gives cluster-robust standard errors",
	"tt":      "coxph with strata(hospital) tests whether hazards are proportional",
	"ridge":   "glmnet has ridge regression",
	"ifelse":  "a condition is a term by itself, as in I(age > 60)",
	"min":     "write pmin, as in Surv(pmin(days, 365), died == 1 & days <= 365) to censor at one year",
	"max":     "write pmax",
	"ns":      "a spline is a term of a regression, and cannot be used inside another function",
}
