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
	names(known State) []string
	start(known State) []float64
	// loss returns minus the logarithm of the likelihood in one hospital, with its derivatives.
	loss(known State, weights []float64, rows *table.Table) derivatives
	answer(known State) Answer
}

// maximum finds the weights of a family by Newton's method from sums over all patients.
type maximum struct {
	family
	design *design
}

// maximise asks about an outcome with several levels. of returns the family, and how many weights it has for each column.
func (c call) maximise(example string, of func(*design, *table.Variable) (family, int)) (*Spec, error) {
	left, right, err := c.formula(example)
	if err != nil {
		return nil, err
	}
	outcome, err := c.several(left)
	if err != nil {
		return nil, err
	}
	if c.Text == "polr" {
		if err := c.ordered(left, outcome, "polr needs their order"); err != nil {
			return nil, err
		}
	}
	d, err := c.design(right)
	if err != nil {
		return nil, err
	}
	f, weights := of(d, outcome)
	if weights*(1+len(d.columns)) > mostColumns {
		return nil, right.Errorf("these are more than %d coefficients: leave out variables, or join levels", mostColumns)
	}
	return &Spec{
		needs:      append([]string{outcome.Name}, d.variables()...),
		groups:     d.cells(),
		analysis:   maximum{f, d},
		parameters: weights * (1 + len(d.columns)),
	}, nil
}

func (m maximum) search(known State) objective {
	return objective{m.names(known), func(weights []float64, rows *table.Table) derivatives {
		return derivativesOf(inBlocks(rows.Rows, func(from, to int) []float64 {
			return m.loss(known, weights, between(rows, from, to)).values()
		}), len(weights))
	}}
}

// Step sums what the starting values need, and then takes Newton steps.
func (m maximum) Step(known State) Step {
	if known["moments"] != nil {
		return m.search(known).Step(known.part("model")).under("model")
	}

	first := len(m.sums(&table.Table{}))
	return Step{
		Len: first + 2*len(m.design.columns),
		Local: func(rows *table.Table) []float64 {
			return append(m.sums(rows), moments(m.design.spans(), m.design.matrix(rows, len(m.design.columns)))...)
		},
		Apply: func(known State, sum []float64) (State, error) {
			known = known.with("sums", slices.Clone(sum[:first])...).with("moments", slices.Clone(sum[first:])...)
			return known.join("model", State{"weights": m.start(known)}), nil
		},
	}
}

func (m maximum) Reveals() string { return strength + ", and the totals in each step that lead there." }

func (m maximum) Result(known State) Answer { return m.answer(known) }

// scaled returns the columns of patients, centred and of one size, behind a 1 for the intercept.
func (d *design) scaled(known State, rows *table.Table) [][]float64 {
	x := d.matrix(rows, len(d.columns))
	columns := d.scales(known)
	for i := range x {
		for j, c := range columns {
			x[i][j] = c.of(x[i][j])
		}
	}
	return x
}

func (d *design) scales(known State) []scale {
	return scales(d.spans(), known["moments"], known.one("rows"))
}

// levelCounts returns how many patients have each level.
func levelCounts(v *table.Variable, rows *table.Table) []float64 {
	counts := make([]float64, len(v.Levels))
	for _, level := range rows.Columns[v.Name] {
		counts[int(level)]++
	}
	return counts
}

// levelsThere returns the levels that any patient has.
func levelsThere(counts []float64) (there []int) {
	for level, n := range counts {
		if n > 0 {
			there = append(there, level)
		}
	}
	return there
}
