package analysis

import (
	"cmp"

	"consilium/model/analysis/internal/adjust"
	"consilium/model/analysis/internal/cox"
	"consilium/model/analysis/internal/describe"
	"consilium/model/analysis/internal/glm"
	"consilium/model/analysis/internal/impute"
	"consilium/model/analysis/internal/nnet"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/internal/survival"
	"consilium/model/formula"
	"consilium/model/table"
)

// Kind is a kind of question. A table of docs/reference/methods.md is made from it, and so are the words by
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
var registry = completed(rcall.Kinds{
	describe.Table1Kind, describe.TTestKind, describe.WilcoxKind, describe.CrosstabKind, survival.SurvfitKind, cox.CoxphKind,
	cox.CRRKind, glm.GLMKind, glm.LMKind,
	glm.ConfintKind, glm.LogistfKind, glm.PolrKind, glm.MultinomKind, glm.NegativeBinomialKind, glm.GlmnetKind, glm.GlmerKind,
	glm.LmerKind, nnet.Kind, impute.Kind,
})

// completed gives each kind the wording of a regression where it has none of its own, and the handling of weights.
func completed(kinds rcall.Kinds) rcall.Kinds {
	for i := range kinds {
		k := &kinds[i]
		k.Read = adjust.WithWeights(k.Read)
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
	k, ok := registry.LookUp(name)
	return publicKind(k), ok
}

func publicKind(k rcall.Kind) Kind {
	return Kind{
		Name: k.Name, Examples: k.Examples, Answers: k.Answers, InR: k.InR, Exact: k.Exact, Near: k.Near, Refused: k.Refused,
		Asks: k.Asks, Title: k.Title, Results: k.Results, Modes: k.Modes,
	}
}

// Parse reads a question as people write it in R, and returns the call that this package answers: survdiff(…) becomes
// survfit(…), the formula is the first argument, and arguments that change no result, such as data = lung, are gone. A subset is
// the last argument of the outermost call. Variables are not looked up, and unknown arguments stay for [Ask] to refuse.
func Parse(text string) (formula.Expr, error) { return registry.Parse(text, &table.Dictionary{}) }
