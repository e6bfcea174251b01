package localfit

import (
	"maps"
	"math"
	"slices"
	"strconv"

	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/table"
	"consilium/model/validation"
)

// target is a numeric outcome, or the indicator of one class, beside its predictions.
type target struct {
	name                string
	observed, predicted []float64

	unit   string  // of a difference
	factor float64 // converts a difference to that unit
}

// targetsOf returns what a model predicts in a table. It returns nothing for a survival time, whose hazard ratio is no expected outcome.
func targetsOf(m *fitted.Model, t *table.Table) (targets []target) {
	outcome, err := evaluate(validation.OutcomeOf(m), t)
	if err != nil {
		return nil
	}
	inputs, err := withTerms(m, t)
	if err != nil {
		return nil
	}

	addClass := func(level string, predicted []float64) {
		class := fitted.Outcome{Variable: m.Outcome.Variable}
		if !validation.IsTrue(level) {
			class.Level = level
		}
		if code, found := codeOf(level, outcome); found {
			targets = append(targets, target{"the rate of " + class.String(), indicate(outcome.Values, code), predicted, "percentage points", 100})
		}
	}

	switch {
	case m.Scale == fitted.Value && outcome.Levels == nil:
		return []target{{m.Outcome.Variable, outcome.Values, m.Predict(inputs), m.Outcome.Unit, 1}}
	case m.Scale == fitted.Probability:
		addClass(m.Outcome.Level, m.Predict(inputs))
	case m.Scale == fitted.Class:
		probabilities := m.Probabilities(inputs)
		for class, level := range m.Network.Levels {
			predicted := make([]float64, t.Rows)
			for row, p := range probabilities {
				predicted[row] = p[class]
			}
			addClass(level, predicted)
		}
	}
	return targets
}

// codeOf returns the value by which a column holds a level. A number that is 0 or 1 has no level.
func codeOf(level string, c formula.Column) (code float64, found bool) {
	if level == "" || validation.IsTrue(level) && slices.Equal(c.Levels, formula.Truth) {
		return 1, true
	}
	if c.Levels != nil {
		at := slices.Index(c.Levels, level)
		return float64(at), at >= 0
	}
	code, err := strconv.ParseFloat(level, 64)
	return code, err == nil
}

// withTerms returns the table as the model reads it, with terms such as I(age^2), which only the model's dictionary defines.
func withTerms(m *fitted.Model, t *table.Table) (*table.Table, error) {
	own := &table.Table{Dictionary: m.Dictionary, Rows: t.Rows, Columns: maps.Clone(t.Columns), Unlisted: t.Unlisted}
	for _, v := range m.Dictionary.Variables {
		if t.Dictionary.Find(v.Name) != nil {
			continue
		}

		term, err := evaluate(*v.Value, own)
		if err != nil {
			return nil, err
		}
		own.Columns[v.Name] = term.Values
	}
	return own, nil
}

func evaluate(e formula.Expr, t *table.Table) (formula.Column, error) {
	columns := map[string]formula.Column{}
	for _, v := range t.Dictionary.Variables {
		columns[v.Name] = formula.Column{Values: t.Columns[v.Name], Levels: v.Levels, Date: v.Date}
	}
	return e.Evaluate(t.Rows, columns)
}

// indicate returns 1 where a column has a value, 0 where it has another, and NaN where it has none.
func indicate(column []float64, value float64) []float64 {
	indicator := make([]float64, len(column))
	for row, x := range column {
		if x == value {
			indicator[row] = 1
		} else if math.IsNaN(x) {
			indicator[row] = x
		}
	}
	return indicator
}

func (y target) describeChange(difference float64) string {
	size := withUnit(y.factor*math.Abs(difference), y.unit)
	if difference < 0 {
		return size + " lower"
	}
	return size + " higher"
}
