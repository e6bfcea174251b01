package analysis

import (
	"slices"
	"strings"

	"consilium/model/formula"
	"consilium/model/table"
)

// derivation is a variable that a question computes from each patient's own row. The question uses it like one of the dictionary,
// under its own text, so the disclosure rules apply to it unchanged.
type derivation struct {
	*table.Variable
	reads    []string // variables of the dictionary
	evaluate func(rows *table.Table) []float64

	// definitions say the same in terms of the dictionary, for model files: the value of a number, or a condition for each level.
	// They are nil where that is not possible.
	definitions []formula.Expr
	sparse      bool // its levels are all possible values, and answers leave out those without patients
	guessed     bool // the order of its levels is a guess
}

// condition makes a binary variable of an expression, such as outcome == 'relapse'.
func (c call) condition(e formula.Expr) (*table.Variable, error) {
	v, err := c.Dictionary.Condition(e)
	if err == nil {
		compute := func(rows *table.Table) []float64 { return c.Dictionary.Compute(v, rows) }
		return c.define(&derivation{Variable: v, reads: e.Names(), evaluate: compute}), nil
	}

	if v, other := c.computed(e); other == nil && v.Levels != nil { // such as status > 0 of a category with numeric codes
		return v, nil
	}

	return nil, err
}

// indicator makes the condition that a category, which may be derived, is at one level.
func (c call) indicator(v *table.Variable, index int) *table.Variable {
	is := operator("==", formula.Expr{Kind: formula.Name, Text: v.Name}, formula.Expr{Kind: formula.Text, Text: v.Levels[index]})
	values, reads := c.valuesOf(v)
	by := make([]float64, len(v.Levels))
	by[index] = 1

	return c.define(&derivation{
		Variable: &table.Variable{Name: strings.TrimSuffix(strings.TrimPrefix(is.String(), "("), ")"), Levels: formula.Truth, Value: &is},
		reads:    reads,
		evaluate: func(rows *table.Table) []float64 { return recode(values(rows), by) },
	})
}

// define adds a derived variable, unless the question has one of that name already.
func (r *scope) define(d *derivation) *table.Variable {
	if same := r.findDerived(d.Name); same != nil {
		return same.Variable
	}
	r.derived = append(r.derived, d)

	return d.Variable
}

// findDerived finds the one with that name, or returns nil.
func (r *scope) findDerived(name string) *derivation {
	if i := slices.IndexFunc(r.derived, func(d *derivation) bool { return d.Name == name }); i >= 0 {
		return r.derived[i]
	}

	return nil
}

// isSparse reports whether a variable is a derived category whose empty levels are left out of answers.
func (r *scope) isSparse(v *table.Variable) bool {
	d := r.findDerived(v.Name)
	return d != nil && d.sparse
}

// isGuessed reports whether the order of a category's levels comes from the alphabet, and from no person.
func (r *scope) isGuessed(v *table.Variable) bool {
	if d := r.findDerived(v.Name); d != nil {
		return d.guessed
	}

	return v.Guessed
}

// lookUp finds a derived variable, or one of the dictionary.
func (c call) lookUp(name string) *table.Variable {
	if d := c.findDerived(name); d != nil {
		return d.Variable
	}

	return c.Dictionary.Find(name)
}
