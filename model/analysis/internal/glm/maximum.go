package glm

import (
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// family is a model with a likelihood of its own: [ordinal], [nominal] or [negativeBinomial].
type family interface {
	// sums returns what is summed beside the columns' moments, for the starting values.
	sums(rows *table.Table) []float64
	// names returns the names of the weights, and start their starting values, with the same bits everywhere.
	names(state engine.State) []string
	start(state engine.State) []float64
	// loss returns minus the logarithm of the likelihood in one hospital, with its derivatives.
	loss(state engine.State, weights []float64, rows *table.Table) fit.Derivatives
	answer(state engine.State) result.Answer
}

// maximumLikelihood finds the weights of a family by Newton's method from sums over all patients.
type maximumLikelihood struct {
	family
	design *design.Design
}

// readCategorical reads a regression of an outcome with several levels. of returns the family, and how many weights it has for each
// column.
func readCategorical(c rcall.Call, example string, of func(*design.Design, *table.Variable) (family, int)) (*engine.Spec, error) {
	left, right, err := c.Formula(example, rcall.OptionWeights)
	if err != nil {
		return nil, err
	}

	outcome, err := c.Category(left)
	if err != nil {
		return nil, err
	}

	switch binary := len(outcome.Levels) == 2; {
	case c.Text == "polr" && binary:
		err = left.Errorf("%s has two levels: use glm(%[1]s ~ …, binomial)", outcome.Name)
	case c.Text == "polr":
		err = c.CheckOrder(left, outcome, "polr needs their order")
	case binary:
		err = c.CheckOrder(left, outcome, "the second is the event")
	}
	if err != nil {
		return nil, err
	}

	d, err := design.Read(c, right)
	if err != nil {
		return nil, err
	}

	f, weights := of(d, outcome)
	if weights*(1+len(d.Columns)) > engine.MaxColumns {
		return nil, right.Errorf("the model has more than %d coefficients: leave out variables, or merge levels", engine.MaxColumns)
	}

	return &engine.Spec{
		Needs:      append([]string{outcome.Name}, d.Variables()...),
		Groups:     d.InteractionGroups(),
		Method:     maximumLikelihood{f, d},
		Parameters: weights * (1 + len(d.Columns)),
	}, nil
}

func (m maximumLikelihood) search(state engine.State) fit.Objective {
	return fit.Objective{Columns: m.names(state), Evaluate: func(weights []float64, rows *table.Table) fit.Derivatives {
		return fit.DerivativesOf(num.InBlocks(rows.Rows, func(from, to int) []float64 {
			return m.loss(state, weights, engine.RowRange(rows, from, to)).Values()
		}), len(weights))
	}}
}

// Step sums what the starting values need, and then takes Newton steps.
func (m maximumLikelihood) Step(state engine.State) engine.Step {
	if state[fit.KeyMoments] != nil {
		return m.search(state).Step(state.Part(fit.KeyModel)).Under(fit.KeyModel)
	}

	// An empty table gives the length of the family's sums.
	first := len(m.sums(&table.Table{}))
	return engine.Step{
		Len: first + 2*len(m.design.Columns),
		Local: func(rows *table.Table) []float64 {
			return append(m.sums(rows), design.Moments(m.design.Spans(), m.design.Matrix(rows, len(m.design.Columns)))...)
		},
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			state = state.With(keySums, slices.Clone(sum[:first])...).With(fit.KeyMoments, slices.Clone(sum[first:])...)
			return state.Join(fit.KeyModel, engine.State{fit.KeyWeights: m.start(state)}), nil
		},
	}
}

func (m maximumLikelihood) Reveals() string {
	return fit.RevealsCoefficients + ", and the totals in each step that lead there."
}

func (m maximumLikelihood) Result(state engine.State) result.Answer { return m.answer(state) }

// standardised returns the patients' standardised columns, without an intercept.
func standardised(d *design.Design, state engine.State, rows *table.Table) [][]float64 {
	x := d.Matrix(rows, len(d.Columns))
	columns := columnScales(d, state)
	for i := range x {
		for j, c := range columns {
			x[i][j] = c.Standardise(x[i][j])
		}
	}
	return x
}

// columnScales returns the centre and spread of each column, from the summed moments.
func columnScales(d *design.Design, state engine.State) []design.Scale {
	return design.Scales(d.Spans(), state[fit.KeyMoments], state.Scalar(engine.KeyRows))
}

// levelCounts returns how many patients have each level. Weights are frequencies, as in R.
func levelCounts(v *table.Variable, rows *table.Table) []float64 {
	counts := make([]float64, len(v.Levels))
	for i, frequency := range engine.WeightsOf(rows) {
		counts[int(rows.Columns[v.Name][i])] += frequency
	}
	return counts
}
