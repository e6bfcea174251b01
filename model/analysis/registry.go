package analysis

import "cmp"

// Kind is a kind of question. docs/questions.md is made from it, and so are the words by
// which people decide.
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
	Modes map[string][]string
}

// registry lists all kinds in the order of the manual.
var registry = completed(kindList{
	table1Kind, tTestKind, wilcoxKind, crosstabKind, survfitKind, coxphKind, crrKind, glmKind, lmKind,
	confintKind, logistfKind, polrKind, multinomKind, negativeBinomialKind, glmnetKind, glmerKind, lmerKind, nnetKind, imputedKind,
})

// completed gives each kind the wording of a regression where it has none of its own, and the handling of weights.
func completed(kinds kindList) kindList {
	for i := range kinds {
		k := &kinds[i]
		k.read = withWeights(k.read)
		k.Asks = cmp.Or(k.Asks, "How strongly {are} {of} related to {outcome}?")
		k.Title = cmp.Or(k.Title, "What {outcome} is related to")
		if k.Results == nil {
			k.Results = []string{"how strongly each item is related to the outcome"}
		}
	}
	return kinds
}

// Kinds returns all kinds of questions.
func Kinds() []Kind {
	all := make([]Kind, len(registry))
	for i, k := range registry {
		all[i] = publicKind(k)
	}
	return all
}

// KindNamed finds the kind with R's name.
func KindNamed(name string) (Kind, bool) {
	k, ok := registry.lookUp(name)
	return publicKind(k), ok
}

func publicKind(k kindSpec) Kind {
	return Kind{
		Name: k.Name, Examples: k.Examples, Answers: k.Answers, InR: k.InR, Exact: k.Exact, Near: k.Near, Refused: k.Refused,
		Asks: k.Asks, Title: k.Title, Results: k.Results, Modes: k.Modes,
	}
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

// elsewhere lists functions of R that have another name here, or are part of another answer.
var elsewhere = map[string]string{
	"aov": compares, "anova": compares, "CreateTableOne": compares, "tbl_summary": compares,
	"summary": compares, "mean": compares, "median": compares, "quantile": compares,
	"mcnemar.test": crosses, "prop.test": crosses, "xtabs": crosses, "prop.table": crosses,
	"mantelhaen.test": "table(sex, died, strata(hospital)) has Mantel and Haenszel's odds ratio",
	"npsurv":          curves, "ggsurvplot": curves,
	"cor": relates, "cor.test": relates, "ols": relates,
	"cph": hazards, "coxreg": hazards, "survreg": hazards, "aareg": hazards,
	"cox.zph": "coxph(Surv(days, died) ~ age + strata(hospital)) has the tests of proportional hazards",
	"clogit":  "glm(died ~ age + strata(hospital), binomial) comes nearest, with an intercept for each hospital",
	"rlm":     "lm(bmi ~ age, robust = TRUE) comes nearest, with robust standard errors",
	"lrm":     odds, "logit": odds,
	"poisson.test": "glm(visits ~ age + offset(log(months)), poisson) has the rate ratios",
	"neuralnet":    "nnet(died ~ age + sex, hidden = 4) trains a network",
}

// nearest lists what can stand in a formula of R and not here, with what comes nearest.
var nearest = map[string]string{
	"rcs": splineAdvice, "bs": splineAdvice, "cr": splineAdvice, "pspline": splineAdvice, "s": splineAdvice,
	"poly":    "write age + I(age^2), or ns(age, 3)",
	"scale":   "choose the unit yourself, as in I((age - 60)/10)",
	"cbind":   "a row is one patient, and the outcome one variable",
	"frailty": "cluster = gives standard errors for patients who are alike",
	"tt":      "coxph with strata(hospital) tests whether hazards are proportional",
	"ridge":   "glmnet has ridge regression",
	"ifelse":  "a condition is a term by itself, as in I(age > 60)",
	"ns":      "a spline is a term of a regression, and stands in no other function",
}
