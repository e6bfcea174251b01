package table

//lint:file-ignore SA1019 these forms are built on those of package formula

import (
	"fmt"
	"strconv"

	"consilium/model/formula"
)

// TermColumn returns the name under which release 0.1.0 kept the values of a variable's term. No table has such a column.
//
// Deprecated: no disclosure rule expands expressions.
func TermColumn(variable string, term int) string { return variable + "\x00" + strconv.Itoa(term) }

// Terms returns the summands of each computed numeric variable, without values.
//
// Deprecated: no disclosure rule expands expressions.
func (d *Dictionary) Terms() (map[string][]formula.Term, error) {
	all := map[string][]formula.Term{}
	for _, v := range d.Variables {
		if v.Value == nil || v.Levels != nil {
			continue
		}
		terms, err := v.Value.Terms(0, d.columns(*v.Value), all)
		if err != nil {
			return nil, err
		}
		all[v.Name] = terms
	}
	return all, nil
}

// Clauses returns the disjuncts of a computed condition, or of "population NAME", as variables for [Dictionary.Compute]. A
// condition without a disjunction has none.
//
// Deprecated: no disclosure rule expands expressions.
func (d *Dictionary) Clauses(name string) (all []Variable, err error) {
	add := func(name string, e formula.Expr, yes bool) error {
		clauses, err := e.Clauses(yes)
		for i := range clauses {
			if len(clauses) > 1 {
				all = append(all, Variable{Name: TermColumn(name, i), Levels: formula.Truth, Value: &clauses[i]})
			}
		}
		return err
	}

	for _, p := range d.Populations {
		if "population "+p.Name == name {
			return all, add(name, p.Condition, true)
		}
	}

	if v := d.Find(name); v != nil && v.Value != nil && v.Levels != nil {
		if err = add(name, *v.Value, true); err == nil {
			err = add(name+" not", *v.Value, false)
		}
	}
	return all, err
}

// Extend returns the rows that Read finds in a file, with one more column.
//
// Deprecated: use [Layout.Extend], which keeps every row of the file.
func Extend(data []byte, m *Mapping, name string, values []float64) ([]byte, error) {
	s, err := newSheet(data, m)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.Source(), err)
	}
	// Rows that do not count are dropped (notARow), and values has an entry for each row that is visited.
	return newLayout(data, s, m, notARow, func(visited int) int { return visited }).Extend(NewColumn{Name: name, Values: values})
}
