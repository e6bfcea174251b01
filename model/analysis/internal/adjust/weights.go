package adjust

import (
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
	"consilium/model/table"
)

// weighting is the source of the patients' weights: a variable, or a propensity model.
type weighting struct {
	given         *table.Variable // nil where the weights come from the propensity model
	propensity    *propensity
	defaultErrors bool // the call does not say which standard errors it wants
	mayBeNegative bool // the weights are the user's own arithmetic, whose result can be negative
}

// readWeighting reads weights = weight and weights = ps(arm ~ age), or returns nil.
func readWeighting(o *rcall.Options) *weighting {
	v, ok := o.Value("weights")
	if !ok {
		return nil
	}
	if rcall.IsCall(v, "ps") {
		return &weighting{propensity: readPropensity(o, v)}
	}

	// Weights must not be negative. A variable of the dictionary whose range allows that is refused. The range of an expression is only
	// a bound from interval arithmetic, so it is cut at 0 instead.
	given, err := o.Numeric(v)
	mayBeNegative := false
	switch {
	case err != nil && o.Err == nil:
		o.Err = err
	case err == nil && given.Range[0] < 0 && given.Range[1] > 0 && o.FindDerived(given.Name) != nil:
		given.Range[0] = 0 // a negative result, as of successes + (size - successes), counts as missing
		// mayBeNegative leads to a note about negative weights. With cbind(…) the weights are the trials, which the user did not write.
		mayBeNegative = o.Args[0].Find(func(e formula.Expr) bool { return rcall.IsCall(e, "cbind") }) == nil
	case err == nil && given.Range[0] < 0:
		o.Fail(v, "%s can be negative in the dictionary, and a weight cannot", given.Name)
	}
	return &weighting{given: given, mayBeNegative: mayBeNegative, defaultErrors: !o.Has("robust") && !o.Has("cluster")}
}

// weigh wraps the method of a spec in [weighted], and adds the variables that the weights need. Patients with the weight 0 are left
// out.
func weigh(spec *engine.Spec, w *weighting) {
	if w.propensity != nil {
		spec.Needs = engine.Union(spec.Needs, w.propensity.variables())
		spec.Groups = append(spec.Groups, w.propensity.model.Design.InteractionGroups()...)
	} else {
		spec.Needs = engine.Union(spec.Needs, []string{w.given.Name})
		if w.given.Range[0] <= 0 {
			spec.Weight = w.given.Name
		}
	}
	spec.Method = weighted{spec.Method, *w, spec}
}

// of returns the weight of each row.
func (w weighting) of(state engine.State, rows *table.Table) []float64 {
	if w.given != nil {
		return rows.Columns[w.given.Name]
	}
	return w.propensity.weights(state, rows)
}

// arms returns the groups whose weights are described: treatments, or all patients.
func (w weighting) arms() int {
	if w.propensity != nil {
		return 2
	}
	return 1
}

// armWeights are the sums of the weights in one arm. They are stored under keyTotals, one arm after the other.
type armWeights struct{ total, squares float64 }

func armWeightsOf(own engine.State) (arms []armWeights) {
	for values := range slices.Chunk(own[keyTotals], 2) {
		arms = append(arms, armWeights{total: values[0], squares: values[1]})
	}
	return arms
}

// totals returns this hospital's [armWeights] of each arm.
func (w weighting) totals(rows *table.Table) (part []float64) {
	arms := make([]armWeights, w.arms())
	for i, x := range engine.WeightsOf(rows) {
		arm := 0
		if w.propensity != nil {
			arm = int(rows.Columns[w.propensity.model.Outcome.Name][i])
		}
		arms[arm].total += x
		arms[arm].squares += x * x
	}

	for _, arm := range arms {
		part = append(part, arm.total, arm.squares)
	}
	return part
}

// WithWeights extends the reader of a kind by the argument weights, which that reader has to accept or refuse.
func WithWeights(read rcall.Reader) rcall.Reader {
	return func(c rcall.Call) (*engine.Spec, error) {
		spec, err := read(c)
		if err != nil {
			return nil, err
		}

		o := rcall.Options{Call: c}
		w := readWeighting(&o)
		if o.Err != nil {
			return nil, o.Err
		}
		if w != nil {
			weigh(spec, w)
		}

		return spec, nil
	}
}
