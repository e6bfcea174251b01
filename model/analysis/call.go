package analysis

import (
	"slices"
	"strings"

	"consilium/model/formula"
	"consilium/model/table"
)

// call is a question's text in its context.
type call struct {
	formula.Expr
	settings
	kinds          kindList
	*scope              // shared with calls inside
	likelihoodOnly bool // it is only asked how likely the model is, to compare it with another one
}

// scope is what the calls of one question have in common.
type scope struct {
	derived   []*derivation     // variables that the question defines itself, such as outcome == 'relapse'
	coded     []*table.Variable // categories that have columns in a design
	groupedBy *table.Variable   // of a Table 1
	empty     map[string][]int  // their levels without patients, by their names

	positive   []string // variables whose logarithm is taken: a value that is not positive counts as missing
	eventLabel string   // the event of a binary outcome, such as "status = recurred"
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

// variable finds a name in the dictionary, or derives a variable from another term.
func (c call) variable(e formula.Expr) (*table.Variable, error) {
	if e.Kind != formula.Name {
		return c.derive(e)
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

// category finds a variable that has levels. A number with few values is taken as factor(…).
func (c call) category(e formula.Expr) (*table.Variable, error) {
	v, err := c.variable(e)
	if err == nil && v.Levels == nil {
		return c.asFactor(formula.Expr{Kind: formula.Call, Text: "factor", At: e.At, Args: []formula.Expr{e}})
	}

	return v, err
}

// binary finds a variable that is 0 or 1, or makes one of a condition such as outcome == "relapse".
func (c call) binary(e formula.Expr) (*table.Variable, error) {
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
		return nil, e.Errorf("%s has %d levels, and here a yes or no is needed, such as %[1]s == %[3]q", v.Name, len(v.Levels), v.Levels[1])
	}

	return nil, e.Errorf("%s is a number, and here a yes or no is needed, such as %[1]s == 1", v.Name)
}

// event reads a binary outcome, whose second level is the event, and notes its name for the answer.
func (c call) event(e formula.Expr) (*table.Variable, error) {
	v, err := c.binary(e)
	if err != nil {
		return nil, err
	}
	if c.isGuessed(v) {
		return nil, e.Errorf("say which value of %s is the event, as in %[1]s == %q or %[1]s == %[3]q: only the alphabet orders its levels",
			e.Names()[0], v.Levels[0], v.Levels[1])
	}

	if c.eventLabel == "" && v.Levels == nil {
		c.eventLabel = v.Name + " = 1"
	} else if c.eventLabel == "" {
		c.eventLabel = level{v, 1}.String()
	}

	return v, nil
}

// checkOrder refuses a category whose order decides the answer, and is a guess. needed says what the order is for.
func (c call) checkOrder(e formula.Expr, v *table.Variable, needed string) error {
	if !c.isGuessed(v) {
		return nil
	}

	return e.Errorf("only the alphabet orders the levels of %s, and %s: write them in their order, in a dictionary or as in "+
		"factor(%[1]s, levels = c(\"%[3]s\"))", e.Names()[0], needed, strings.Join(v.Levels, `", "`))
}

// multilevel finds a category with more than two levels.
func (c call) multilevel(e formula.Expr) (*table.Variable, error) {
	v, err := c.category(e)
	if err == nil && len(v.Levels) == 2 {
		return nil, e.Errorf("%s has two levels: ask glm(%[1]s ~ …, binomial)", v.Name)
	}
	return v, err
}

// numeric finds a variable that is a number.
func (c call) numeric(e formula.Expr) (*table.Variable, error) {
	v, err := c.variable(e)
	if err == nil && v.Levels != nil {
		return nil, e.Errorf("%s is a category, and here a number is needed", v.Name)
	}
	return v, err
}

// settings are the context of a question. analysis.Context, which converts to this type, documents the fields.
type settings struct {
	Dictionary   *table.Dictionary
	Population   *formula.Expr
	Exact        bool
	Coefficients bool
	Closed       bool
	Best         string
	Patience     int
}
