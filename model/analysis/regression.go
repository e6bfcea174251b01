package analysis

import (
	"fmt"
	"iter"
	"math"

	"consilium/model/table"
)

// regression finds the coefficients of a generalised linear model by maximum likelihood from sums over the patients of all
// hospitals. Each hospital adds its loss and derivatives at the shared weights, and all take Newton's step, which is
// iteratively reweighted least squares (McCullagh, Nelder 1989, 2.5).
type regression struct {
	linearPredictor
	sandwich       *sandwich // errors that do not trust the model; nil: its own
	weighted       bool      // patients have weights
	exact          bool      // one person asks who has all tables
	likelihoodOnly bool      // its likelihood is enough
}

// Step sums the moments of the columns first, so that the Newton steps are those of standardised columns. The meat of the sandwich
// and the counts for the AUC follow at the optimum.
func (r regression) Step(state State) Step {
	if state["moments"] == nil {
		return Step{Len: 4 + 2*len(r.spans()), Local: r.sums, Apply: r.begin}
	}

	var searches []Step
	for name, o := range r.searches(state) {
		searches = append(searches, o.Step(state.part(name)).under(name))
	}
	if all := concat(searches...); all.Len > 0 {
		return all
	}

	own, s := state.part("model"), r.scaled(state)
	switch {
	case r.sandwich != nil && state["varied"] == nil && hasEstimates(own):
		return r.sandwich.Step(len(r.names()), func(rows *table.Table) (*table.Table, iter.Seq2[int, []float64]) {
			return rows, s.influences(own["weights"], rows)
		})
	case r.hasAUC() && !hasRanking(state) && own.scalar("outcome") == found:
		return rankingStep(r.rankingScale(state), state, func(rows *table.Table) (scores, outcomes []float64) {
			return s.scores(own["weights"], rows)
		})
	}

	return Step{}
}

// hasAUC reports whether the answer describes how well the model's probabilities predict.
func (r regression) hasAUC() bool {
	return r.ratio == "odds" && !r.design.byHospital && !r.weighted && !r.likelihoodOnly
}

// begin stores the first sum, and starts each search from the intercept that fits the mean outcome.
func (r regression) begin(state State, sum []float64) (State, error) {
	n := max(state.scalar("rows"), 1)
	state = state.with("events", sum[0]).with("rest", sum[2], sum[3]).with("moments", sum[4:]...)

	for name, o := range r.searches(state) {
		start := make([]float64, len(o.columns))
		if !r.design.byHospital {
			start[0] = r.Start(sum[0]/n, sum[1]/n)
		}
		state = state.join(name, State{"weights": start})
	}

	return state, nil
}

// scaled takes the scales from the moments.
func (r regression) scaled(state State) scaledModel {
	return r.linearPredictor.withScales(scales(r.spans(), state["moments"], state.scalar("rows")))
}

// searches returns those for the model, and for the one with an intercept alone that it is compared with.
func (r regression) searches(state State) iter.Seq2[string, objective] {
	return func(yield func(string, objective) bool) {
		at := r.scaled(state).derivatives
		if yield(KEY("model"), objective{r.names(), at}) && !r.design.byHospital && !r.likelihoodOnly {
			yield(KEY("null"), objective{[]string{intercept}, at})
		}
	}
}

// sums returns those of the outcome, of what the offsets alone would give, of what the loss leaves out, and of the best loss.
// The moments of the columns follow.
func (r regression) sums(rows *table.Table) []float64 {
	outcomes, offsets := rows.Columns[r.outcome.Name], r.design.offsets(rows)
	if r.linear {
		return append(make([]float64, 4), r.moments(rows)...)
	}
	var mean, exposure, rest, best float64
	for i, count := range weightsOf(rows) {
		y := outcomes[i]
		mean += y
		exposure += math.Exp(offsets[i])
		rest += count * r.Rest(y)
		best += count * r.Best(y)
	}
	return append([]float64{mean, exposure, rest, best}, r.moments(rows)...)
}

func (r regression) Reveals() string {
	coefficients := len(r.names())
	sums := derivativesLength(coefficients)
	if r.ratio == poisson.ratio {
		return revealsCoefficients + ", and the totals in each step that lead there."
	}
	return fmt.Sprintf("%s, and %d totals in each step that lead there. With reveal = \"coefficients\" there are %d.", revealsCoefficients, sums,
		coefficients)
}

const revealsCoefficients = "How strongly each item is related to the outcome"

// Result returns the coefficients, how well the model fits, and how well it predicts events.
func (r regression) Result(state State) Answer {
	own, s := state.part("model"), r.scaled(state)
	e := newEstimates(own, r.names(), r.design)
	e.ratio = r.ratio
	if state["varied"] != nil {
		e.meat = state["varied"][1:]
	}
	e.markSeparated(own, r.design, s.columns, len(e.names)-len(s.columns))
	if r.ratio == "risk" && state.scalar("events") == state.scalar("rows") {
		e.refusal = "the outcome is the same in all patients"
	}
	if r.sandwich != nil && e.meat == nil && e.refusal == "" {
		e.refusal = "an earlier release left out the sums for robust standard errors here: ask again"
	}

	a := s.answer(state, e)
	if a.Refused != "" {
		return a
	}
	if r.outcome.Levels != nil {
		a.Glance["nevent"] = Number(state.scalar("events"))
	}
	if state["varied"] != nil {
		delete(a.Glance, "statistic") // its F test trusts the model
		delete(a.Glance, "p.value")
		r.sandwich.describe(&a, state)
	}
	if r.weighted {
		for _, name := range []string{"logLik", "AIC", "BIC"} { // a likelihood is that of patients who count once
			delete(a.Glance, name)
		}
		for i := range a.Terms {
			a.Terms[i].ModelError = 0
		}
	}
	if !r.linear {
		addAUCAndCalibration(&a, state)
	}
	if r.design.cellMeans != nil {
		toCellMeans(&a, r.design, indicator(r.linear)*float64(a.Glance["df.residual"]))
	}
	return a
}
