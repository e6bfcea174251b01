package rcall

import (
	"slices"
	"strings"

	"consilium/model/analysis/internal/engine"
	"consilium/model/formula"
	"consilium/model/table"
)

// Derivation is a variable that a question computes from each patient's own row. The question uses it like one of the dictionary,
// under its own text, so the disclosure rules apply to it unchanged.
type Derivation struct {
	*table.Variable
	Reads    []string // variables of the dictionary
	Evaluate func(rows *table.Table) []float64
	Constant bool // by its definition, so that it distinguishes no patients
	// Conditions are those inside a number. Each has to pass the rule on small groups.
	Conditions []*table.Variable

	// Definitions say the same in terms of the dictionary, for model files: the value of a number, or a condition for each level.
	// They are nil where that is not possible.
	Definitions []formula.Expr
	sparse      bool // its levels are all possible values, and answers leave out those without patients
	guessed     bool // the order of its levels is a guess
}

// condition makes a binary variable of an expression, such as outcome == 'relapse'.
func (c Call) condition(e formula.Expr) (*table.Variable, error) {
	v, err := c.Dictionary.Condition(e)
	if err == nil {
		compute := func(rows *table.Table) []float64 { return c.Dictionary.Compute(v, rows) }
		return c.define(&Derivation{Variable: v, Reads: e.Names(), Evaluate: compute}), nil
	}

	if v, other := c.computed(e); other == nil && v.Levels != nil { // such as status > 0 of a category with numeric codes
		return v, nil
	}

	return nil, err
}

// Indicator makes the condition that a category, which may be derived, is at one level.
func (c Call) Indicator(v *table.Variable, index int) *table.Variable {
	is := Operator("==", formula.Expr{Kind: formula.Name, Text: v.Name}, formula.Expr{Kind: formula.Text, Text: v.Levels[index]})
	values, reads := c.valuesOf(v)
	by := make([]float64, len(v.Levels))
	by[index] = 1

	return c.define(&Derivation{
		Variable: &table.Variable{Name: strings.TrimSuffix(strings.TrimPrefix(is.String(), "("), ")"), Levels: formula.Truth, Value: &is},
		Reads:    reads,
		Evaluate: func(rows *table.Table) []float64 { return recode(values(rows), by) },
	})
}

// Uncensored makes the event of Surv(time), which every patient has.
func (c Call) Uncensored(time *table.Variable) *table.Variable {
	_, reads := c.valuesOf(time)

	return c.define(&Derivation{
		Variable: &table.Variable{Name: "Surv(" + time.Name + ")", Range: [2]float64{0, 1}, Step: 1},
		Reads:    reads,
		Constant: true,
		Evaluate: func(rows *table.Table) []float64 { return slices.Repeat([]float64{1}, rows.Rows) },
	})
}

// define adds a derived variable, unless the question has one of that name already.
func (r *Scope) define(d *Derivation) *table.Variable {
	if same := r.FindDerived(d.Name); same != nil {
		return same.Variable
	}
	r.derived = append(r.derived, d)

	return d.Variable
}

// FindDerived returns the derived variable with that name, or nil.
func (r *Scope) FindDerived(name string) *Derivation {
	if i := slices.IndexFunc(r.derived, func(d *Derivation) bool { return d.Name == name }); i >= 0 {
		return r.derived[i]
	}

	return nil
}

// Sources returns the columns of a table from which the question and the dictionary compute a variable.
func (r *Scope) Sources(d *table.Dictionary, name string) (sources []string) {
	var reads []string
	switch v, derived := d.Find(name), r.FindDerived(name); {
	case v == nil && derived != nil:
		reads = derived.Reads
	case v != nil && v.Value != nil:
		reads = v.Value.Names()
	default: // also a column that is no variable, from which the dictionary computes one
		return []string{name}
	}

	for _, read := range reads {
		sources = engine.Union(sources, r.Sources(d, read))
	}
	return sources
}

// IsSparse reports whether a variable is a derived category whose empty levels are left out of answers.
func (r *Scope) IsSparse(v *table.Variable) bool {
	d := r.FindDerived(v.Name)
	return d != nil && d.sparse
}

// isGuessed reports whether the order of a category's levels comes from the alphabet, and from no person.
func (r *Scope) isGuessed(v *table.Variable) bool {
	if d := r.FindDerived(v.Name); d != nil {
		return d.guessed
	}

	return v.Guessed
}

// LookUp finds a derived variable, or one of the dictionary.
func (c Call) LookUp(name string) *table.Variable {
	if d := c.FindDerived(name); d != nil {
		return d.Variable
	}

	return c.Dictionary.Find(name)
}
