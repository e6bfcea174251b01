package analysis

import (
	"slices"

	"consilium/model/table"
)

// family is a model with a likelihood of its own, in the file of its question.
type family interface {
	// sums open before the search, beside where the columns are. The start follows from them.
	sums(rows *table.Table) []float64
	// names are those of the weights. start is where the search begins, with the same bits everywhere.
	names(state State) []string
	start(state State) []float64
	// loss returns minus the logarithm of the likelihood in one hospital, with its derivatives.
	loss(state State, weights []float64, rows *table.Table) derivatives
	answer(state State) Answer
}

// maximumLikelihood finds the weights of a family by Newton's method from sums over all patients.
type maximumLikelihood struct {
	family
	design *design
}

// readCategorical asks about an outcome with several levels. of returns the family, and how many weights it has for each column.
func readCategorical(c call, example string, of func(*design, *table.Variable) (family, int)) (*Spec, error) {
	left, right, err := c.formula(example)
	if err != nil {
		return nil, err
	}
	outcome, err := c.multilevel(left)
	if err != nil {
		return nil, err
	}
	if c.Text == "polr" {
		if err := c.checkOrder(left, outcome, "polr needs their order"); err != nil {
			return nil, err
		}
	}
	d, err := readDesign(c, right)
	if err != nil {
		return nil, err
	}
	f, weights := of(d, outcome)
	if weights*(1+len(d.columns)) > maxColumns {
		return nil, right.Errorf("these are more than %d coefficients: leave out variables, or join levels", maxColumns)
	}
	return &Spec{
		needs:      append([]string{outcome.Name}, d.variables()...),
		groups:     d.interactionGroups(),
		method:     maximumLikelihood{f, d},
		parameters: weights * (1 + len(d.columns)),
	}, nil
}

func (m maximumLikelihood) search(state State) objective {
	return objective{m.names(state), func(weights []float64, rows *table.Table) derivatives {
		return derivativesOf(inBlocks(rows.Rows, func(from, to int) []float64 {
			return m.loss(state, weights, rowRange(rows, from, to)).values()
		}), len(weights))
	}}
}

// Step sums what the starting values need, and then takes Newton steps.
func (m maximumLikelihood) Step(state State) Step {
	if state["moments"] != nil {
		return m.search(state).Step(state.part("model")).under("model")
	}

	first := len(m.sums(&table.Table{}))
	return Step{
		Len: first + 2*len(m.design.columns),
		Local: func(rows *table.Table) []float64 {
			return append(m.sums(rows), moments(m.design.spans(), m.design.matrix(rows, len(m.design.columns)))...)
		},
		Apply: func(state State, sum []float64) (State, error) {
			state = state.with("sums", slices.Clone(sum[:first])...).with("moments", slices.Clone(sum[first:])...)
			return state.join("model", State{"weights": m.start(state)}), nil
		},
	}
}

func (m maximumLikelihood) Reveals() string {
	return revealsCoefficients + ", and the totals in each step that lead there."
}

func (m maximumLikelihood) Result(state State) Answer { return m.answer(state) }

// standardised returns the columns of patients, centred and of one size, behind a 1 for the intercept.
func standardised(d *design, state State, rows *table.Table) [][]float64 {
	x := d.matrix(rows, len(d.columns))
	columns := columnScales(d, state)
	for i := range x {
		for j, c := range columns {
			x[i][j] = c.standardise(x[i][j])
		}
	}
	return x
}

func columnScales(d *design, state State) []scale {
	return scales(d.spans(), state["moments"], state.scalar("rows"))
}

// levelCounts returns how many patients have each level.
func levelCounts(v *table.Variable, rows *table.Table) []float64 {
	counts := make([]float64, len(v.Levels))
	for _, level := range rows.Columns[v.Name] {
		counts[int(level)]++
	}
	return counts
}

// nonEmpty returns the levels that any patient has.
func nonEmpty(counts []float64) (there []int) {
	for level, n := range counts {
		if n > 0 {
			there = append(there, level)
		}
	}
	return there
}
