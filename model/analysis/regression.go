package analysis

import (
	"fmt"
	"iter"
	"math"

	"consilium/model/cholesky"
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

// Next asks for the scales first, so that the steps are those of centred columns.
func (r regression) Next(known Known) int {
	if known["moments"] == nil {
		return 4 + 2*len(r.spans())
	}
	switch length := r.searching(known); {
	case length > 0:
		return length
	case r.varies(known):
		return r.robust.length(len(r.names()))
	case r.calibrates(known):
		return r.ranks(known).Length(known["tenths"])
	}
	return 0
}

// searching returns the length of the sums that lead to the optimum. It is 0 when the searches are over.
func (r regression) searching(known Known) (length int) {
	for name, o := range r.searches(known) {
		length += o.length(known.part(name))
	}
	return length
}

// varies reports whether the searches are at the optimum, so that it is time to sum how patients' scores vary.
func (r regression) varies(known Known) bool {
	return r.robust != nil && known["varied"] == nil && r.searching(known) == 0 && hasEstimates(known.part("model"))
}

// scaled takes the scales from the moments.
func (r regression) scaled(known Known) scaledFit {
	return r.fit.scaled(scales(r.spans(), known["moments"], known.one("rows")))
}

// searches returns those for the model, and for the one with an intercept alone that it is compared with.
func (r regression) searches(known Known) iter.Seq2[string, objective] {
	return func(yield func(string, objective) bool) {
		at := r.scaled(known).derivatives
		if yield("model", objective{r.names(), at}) && !r.design.strata && !r.compared {
			yield("null", objective{[]string{intercept}, at})
		}
	}
}

func (r regression) Add(known Known, rows *table.Table) (part []float64) {
	if known["moments"] == nil {
		return r.sums(rows)
	}
	switch {
	case r.varies(known):
		return r.robust.add(len(r.names()), rows, r.scaled(known).influences(known.part("model")["weights"], rows))
	case r.calibrates(known):
		scores, outcomes := r.scaled(known).scores(known.part("model")["weights"], rows)
		return r.ranks(known).Add(known["tenths"], scores, outcomes)
	}
	for name, o := range r.searches(known) {
		if own := known.part(name); o.length(own) > 0 {
			part = append(part, o.add(own, rows)...)
		}
	}
	return part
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

// Take begins the searches where the outcome's mean is right, and then leads them on.
func (r regression) Take(known Known, sum []float64) (Known, error) {
	if known["moments"] == nil {
		n := max(known.one("rows"), 1)
		known = known.with("events", sum[0]).with("rest", sum[2], sum[3]).with("moments", sum[4:]...)
		for name, o := range r.searches(known) {
			start := make([]float64, len(o.columns))
			if !r.design.strata {
				start[0] = r.Start(sum[0]/n, sum[1]/n)
			}
			known = known.join(name, Known{"weights": start})
		}
		return known, nil
	}
	switch {
	case r.varies(known):
		return known.with("varied", sum...), counts(sum[:1])
	case r.calibrates(known):
		return takeRanks(r.ranks(known), known, sum), nil
	}
	next := known
	for name, o := range r.searches(known) {
		own := known.part(name)
		if n := o.length(own); n > 0 {
			next, sum = next.join(name, o.take(own, sum[:n])), sum[n:]
		}
	}
	return next, nil
}

func (r regression) Opens() string {
	coefficients := len(r.names())
	sums := 3 + coefficients + cholesky.TriangleLength(coefficients)
	if r.ratio == poisson.ratio {
		return strength + ", and the totals in each step that lead there."
	}
	return fmt.Sprintf("%s, and %d totals in each step that lead there. With reveal = \"coefficients\" there are %d.", strength, sums,
		coefficients)
}

const strength = "How strongly each item is related to the outcome"

// Answer returns the coefficients, how well the model fits, and how well it predicts events.
func (r regression) Answer(known Known) []Answer {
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
		return []Answer{a}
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
	return []Answer{a}
}
