package analysis

import (
	"cmp"
	"slices"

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

// Kind is a kind of question.
type Kind = rcall.Kind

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
func Kinds() []Kind { return slices.Clone(registry) }

// KindNamed finds the kind with R's name.
func KindNamed(name string) (Kind, bool) { return registry.LookUp(name) }

// Parse reads a question as people write it in R, and returns the call that this package answers: survdiff(…) becomes
// survfit(…), the formula is the first argument, and arguments that change no result, such as data = lung, are gone. A subset is
// the last argument of the outermost call. Variables are not looked up, and unknown arguments stay for [Ask] to refuse.
func Parse(text string) (formula.Expr, error) { return registry.Parse(text, &table.Dictionary{}) }
