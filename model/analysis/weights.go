package analysis

import (
	"slices"

	"consilium/model/formula"
	"consilium/model/table"
)

// weightName stands beside the variables in the rows that an analysis is given, where patients have weights.
const weightName = "(weight)"

// weightsOf returns how many patients each row counts for: one, where there are no weights.
func weightsOf(rows *table.Table) []float64 {
	if weights := rows.Columns[weightName]; weights != nil {
		return weights
	}
	return slices.Repeat([]float64{1}, rows.Rows)
}

// Weights describes those of patients.
type Weights struct {
	Sum     Number `json:"sum.weights"`
	Largest Number `json:"largest.weight"` // among hospitals it is at most so large, and at least 0.7 times that
	// Effective is how many patients without weights would give the same precision (Kish 1965, Survey Sampling, 11.7), in each
	// of Groups.
	Effective []Number `json:"effective.n"`
	// Treatment is the variable that weights follow from. Groups are its values, and Propensity is the model of the probability
	// of the second one.
	Treatment  string   `json:"treatment,omitempty"`
	Groups     []string `json:"groups,omitempty"`
	Propensity []Term   `json:"propensity,omitempty"`
}

// weighting says how many patients each one counts for.
type weighting struct {
	given      *table.Variable // what this one says; nil: it follows from
	propensity *propensity
}

// readWeighting reads weights = weight and weights = ps(arm ~ age), or returns nil.
func readWeighting(o *options) *weighting {
	v, ok := o.value("weights")
	if !ok {
		return nil
	}
	if v.Kind == formula.Call {
		return &weighting{propensity: readPropensity(o, v)}
	}
	given, err := o.numeric(v)
	switch {
	case err != nil && o.err == nil:
		o.err = err
	case err == nil && given.Range[0] < 0:
		o.fail(v, "%s can be negative in the dictionary, and a weight cannot", given.Name)
	}
	return &weighting{given: given}
}

// weigh makes patients count as the weights say. Patients with the weight 0 are not in the question.
func weigh(spec *Spec, w *weighting, exact bool) {
	if w.propensity != nil {
		spec.needs = union(spec.needs, w.propensity.variables())
		spec.groups = append(spec.groups, w.propensity.model.design.interactionGroups()...)
	} else {
		spec.needs = union(spec.needs, []string{w.given.Name})
		if spec.invalid == nil {
			spec.invalid = map[string]func(*table.Table, int) bool{}
		}
		spec.invalid[w.given.Name] = func(rows *table.Table, row int) bool { return rows.Columns[w.given.Name][row] == 0 }
	}
	spec.method = weighted{spec.method, *w, spec, exact}
}

// of returns the weight of each row.
func (w weighting) of(state State, rows *table.Table) []float64 {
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

// totals returns for each arm the sum of the weights and of their squares.
func (w weighting) totals(rows *table.Table) []float64 {
	sums := make([]float64, 2*w.arms())
	for i, x := range weightsOf(rows) {
		arm := 0
		if w.propensity != nil {
			arm = int(rows.Columns[w.propensity.model.outcome.Name][i])
		}
		sums[2*arm] += x
		sums[2*arm+1] += x * x
	}
	return sums
}

// withWeights extends the reader of a kind by the argument weights, which that reader has to accept or refuse.
func withWeights(read reader) reader {
	return func(c call) (*Spec, error) {
		spec, err := read(c)
		if err != nil {
			return nil, err
		}

		o := options{call: c}
		w := readWeighting(&o)
		if o.err != nil {
			return nil, o.err
		}
		if w != nil {
			weigh(spec, w, c.Exact)
		}

		return spec, nil
	}
}
