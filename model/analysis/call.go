package analysis

import (
	"slices"

	"consilium/model/formula"
	"consilium/model/table"
)

// call is a question's text in its context.
type call struct {
	formula.Expr
	Context
	*reading      // shared with calls inside
	compared bool // it is only asked how likely the model is, to compare it with another one
}

// reading is what the calls of one question have in common.
type reading struct {
	made  []*derivation     // variables that the question defines itself, such as outcome == 'relapse'
	coded []*table.Variable // categories that have columns in a design
	empty map[string][]int  // their levels without patients, by their names
}

// inside returns a call within this one, such as ps(arm ~ age) in weights = ps(arm ~ age).
func (c call) inside(e formula.Expr) call {
	c.Expr = e
	return c
}

// formula returns the two sides of the first argument. Only the named options may follow it.
func (c call) formula(example string, options ...string) (left, right formula.Expr, err error) {
	if len(c.Args) == 0 || c.Args[0].Text != "~" || c.Args[0].Kind != formula.Operator {
		return left, right, c.Errorf("%s is asked with a formula, as in %s", c.Text, example)
	}
	for _, a := range c.Args[1:] {
		if a.Kind == formula.Operator && a.Text == "=" && a.Args[0].Kind == formula.Name {
			a = a.Args[0]
		}
		if !slices.Contains(options, a.Text) {
			return left, right, a.Errorf("%s does not belong here; an example is %s", a, example)
		}
	}
	return c.Args[0].Args[0], c.Args[0].Args[1], nil
}

// variable finds a name in the dictionary.
func (c call) variable(e formula.Expr) (*table.Variable, error) {
	if e.Kind != formula.Name {
		return nil, e.Errorf("here stands the name of a variable; make %s one in the dictionary: value = \"…\"", e)
	}
	if v := c.Dictionary.Find(e.Text); v != nil && v.File != nil {
		return nil, e.Errorf("%s names files, which only a program can read: see [program] in docs/training.md", v.Name)
	} else if v != nil {
		return v, nil
	}
	if e.Text == "hospital" {
		return nil, e.Errorf("hospital is no variable, because its figures would be those of single hospitals; strata(hospital) " +
			"takes account of it")
	}
	names := make([]string, len(c.Dictionary.Variables))
	for i, v := range c.Dictionary.Variables {
		names[i] = v.Name
	}
	return nil, e.Unknown("variable", names)
}

// category finds a variable that has levels.
func (c call) category(e formula.Expr) (*table.Variable, error) {
	v, err := c.variable(e)
	if err == nil && len(v.Levels) < 2 {
		return nil, e.Errorf("%s is a number, and here a category is needed; its cut-offs belong into the dictionary", v.Name)
	}
	return v, err
}

// event finds a variable that is 0 or 1, or makes one of a condition such as outcome == "relapse".
func (c call) event(e formula.Expr) (*table.Variable, error) {
	if e.Kind == formula.Operator && slices.Contains(conditions, e.Text) {
		return c.condition(e)
	}
	v, err := c.variable(e)
	switch {
	case err != nil:
		return nil, err
	case len(v.Levels) == 2 || v.Levels == nil && v.Range == [2]float64{0, 1} && v.Step == 1:
		return v, nil
	case v.Levels != nil:
		return nil, e.Errorf("%s has %d levels, and here a yes or no is needed", v.Name, len(v.Levels))
	}
	return nil, e.Errorf("%s is a number, and here a yes or no is needed", v.Name)
}

// several finds a category with more than two levels.
func (c call) several(e formula.Expr) (*table.Variable, error) {
	v, err := c.category(e)
	if err == nil && len(v.Levels) == 2 {
		return nil, e.Errorf("%s has two levels: ask glm(%[1]s ~ …, binomial)", v.Name)
	}
	return v, err
}

// measure finds a variable that is a number.
func (c call) measure(e formula.Expr) (*table.Variable, error) {
	v, err := c.variable(e)
	if err == nil && v.Levels != nil {
		return nil, e.Errorf("%s is a category, and here a number is needed", v.Name)
	}
	return v, err
}
