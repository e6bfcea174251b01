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
	fit
	robust   *robust // errors that do not trust the model; nil: its own
	weighted bool    // patients have weights
	exact    bool    // one person asks who has all tables
	compared bool    // its likelihood is enough
}

// Step sums the moments of the columns first, so that the Newton steps are those of standardised columns. The meat of the sandwich
// and the counts for the AUC follow at the optimum.
func (r regression) Step(known State) Step {
	if known["moments"] == nil {
		return Step{Len: 4 + 2*len(r.spans()), Local: r.sums, Apply: r.begin}
	}

	var searches []Step
	for name, o := range r.searches(known) {
		searches = append(searches, o.Step(known.part(name)).under(name))
	}
	if all := concat(searches...); all.Len > 0 {
		return all
	}

	own, s := known.part("model"), r.scaled(known)
	switch {
	case r.robust != nil && known["varied"] == nil && hasEstimates(own):
		return r.robust.Step(len(r.names()), func(rows *table.Table) (*table.Table, iter.Seq2[int, []float64]) {
			return rows, s.influences(own["weights"], rows)
		})
	case r.hasAUC() && !ranked(known) && own.one("outcome") == found:
		return rankingStep(r.ranks(known), known, func(rows *table.Table) (scores, outcomes []float64) {
			return s.scores(own["weights"], rows)
		})
	}

	return Step{}
}

// hasAUC reports whether the answer describes how well the model's probabilities predict.
func (r regression) hasAUC() bool {
	return r.ratio == "odds" && !r.design.strata && !r.weighted && !r.compared
}

// begin stores the first sum, and starts each search from the intercept that fits the mean outcome.
func (r regression) begin(known State, sum []float64) (State, error) {
	n := max(known.one("rows"), 1)
	known = known.with("events", sum[0]).with("rest", sum[2], sum[3]).with("moments", sum[4:]...)

	for name, o := range r.searches(known) {
		start := make([]float64, len(o.columns))
		if !r.design.strata {
			start[0] = r.Start(sum[0]/n, sum[1]/n)
		}
		known = known.join(name, State{"weights": start})
	}

	return known, nil
}

// scaled takes the scales from the moments.
func (r regression) scaled(known State) scaledFit {
	return r.fit.scaled(scales(r.spans(), known["moments"], known.one("rows")))
}

// searches returns those for the model, and for the one with an intercept alone that it is compared with.
func (r regression) searches(known State) iter.Seq2[string, objective] {
	return func(yield func(string, objective) bool) {
		at := r.scaled(known).derivatives
		if yield(KEY("model"), objective{r.names(), at}) && !r.design.strata && !r.compared {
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
		return strength + ", and the totals in each step that lead there."
	}
	return fmt.Sprintf("%s, and %d totals in each step that lead there. With reveal = \"coefficients\" there are %d.", strength, sums,
		coefficients)
}

const strength = "How strongly each item is related to the outcome"

// Result returns the coefficients, how well the model fits, and how well it predicts events.
func (r regression) Result(known State) Answer {
	own, s := known.part("model"), r.scaled(known)
	e := newEstimates(own, r.names(), r.design)
	e.ratio = r.ratio
	if known["varied"] != nil {
		e.varied = known["varied"][1:]
	}
	e.markEndless(own, r.design, s.columns, len(e.names)-len(s.columns))
	if r.ratio == "risk" && known.one("events") == known.one("rows") {
		e.refused = "the outcome is the same in all patients"
	}
	if r.robust != nil && e.varied == nil && e.refused == "" {
		e.refused = "an earlier release left out the sums for robust standard errors here: ask again"
	}

	a := s.answer(known, e)
	if a.Refused != "" {
		return a
	}
	if r.outcome.Levels != nil {
		a.Glance["nevent"] = Number(known.one("events"))
	}
	if known["varied"] != nil {
		delete(a.Glance, "statistic") // its F test trusts the model
		delete(a.Glance, "p.value")
		r.robust.tell(&a, known)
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
		a.tellRanks(known)
	}
	if r.design.cellMeans != nil {
		a.withoutIntercept(r.design, number(r.linear)*float64(a.Glance["df.residual"]))
	}
	return a
}
