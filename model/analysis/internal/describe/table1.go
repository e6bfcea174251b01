package describe

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
	"consilium/model/table"
)

// Table1 is the first table of most papers: the patients' characteristics, by group. This file reads the question and orders its sums.
// table1_disclosure.go decides what may be shown, table1_sums.go lays out the sums, and table1_result.go makes the answer.
type Table1 struct {
	Variables []*table.Variable
	By        *table.Variable // nil: all patients are one group

	spec            *engine.Spec // the question, which has the groups that the disclosure rules count
	sparseGroups    bool         // groups without patients are left out
	sparseVariables []string     // variables whose levels without patients are left out

	// [Table1.disclosable] sets these, by the name of a categorical variable.
	mergedLevels map[string][][]int // the levels that make up each row
	overallOnly  map[string]bool    // the variable is shown for all patients only
}

var Table1Kind = rcall.Kind{
	Name:     "table1",
	Examples: []string{"table1(age + sex ~ arm)"},
	Answers: "mean (SD), median and quartiles, n (%), missing values; tests of means, ranks and proportions between groups, " +
		"and standardised mean differences",
	InR:     "`oneway.test`, `kruskal.test`, `chisq.test`",
	Exact:   "means, SD, counts, tests",
	Near:    "quartiles, from intervals of 10 patients; the rank test, to about 1 % of χ²",
	Refused: "groups are made by a condition that fewer than 10 patients meet",
	Results: []string{"group sizes", "averages"},
	Read:    table1,
	Modes: rcall.Modes{
		rcall.ModeSums:         rcall.WeightOptions,
		rcall.ModeNoise:        nil,
		rcall.ModeCoefficients: rcall.WeightOptions,
		rcall.ModeAnswer:       rcall.WeightOptions,
	},
}

// table1 reads table1(a + b ~ group), or table1(a + b) for all patients together.
func table1(c rcall.Call) (*engine.Spec, error) {
	const example = "table1(age + sex + hba1c ~ arm)"
	if len(c.Args) == 0 {
		return nil, c.Errorf("table1 expects a formula, as in %s", example)
	}

	for _, a := range c.Args[1:] {
		if a.Text != "=" || a.Args[0].Text != "weights" {
			return nil, c.Errorf("table1 expects a formula, as in %s", example)
		}
	}

	o := rcall.Options{Call: c, Example: example}
	weighted := o.Has("weights")
	if o.Err != nil {
		return nil, o.Err
	}

	spec := &engine.Spec{}
	t := Table1{spec: spec}
	left := c.Args[0]
	if left.Kind == formula.Operator && left.Text == "~" {
		var err error
		if t.By, err = c.Category(left.Args[1]); err != nil {
			return nil, err
		}
		spec.Needs = []string{t.By.Name}
		t.sparseGroups = c.IsSparse(t.By)
		c.GroupedBy = t.By
		left = left.Args[0]
	}

	for _, e := range rcall.Summands(left) {
		v, err := c.Variable(e)
		if err != nil {
			return nil, err
		}
		if slices.Contains(t.Variables, v) {
			continue
		}

		t.Variables = append(t.Variables, v)
		if c.IsSparse(v) {
			t.sparseVariables = append(t.sparseVariables, v.Name)
		}
		spec.Optional = append(spec.Optional, v.Name)
		spec.Groups = append(spec.Groups, t.disclosedGroups(v)...)
	}

	// Only groups of the dictionary fall back to one overall column if one is small. Derived ones refuse the question.
	if t.By != nil && t.By.Value == nil {
		spec.By = t.By
	}

	spec.Method = t
	if weighted {
		spec.Method = balanced{t}
	}
	return spec, nil
}

// Groups returns the number of columns besides the overall one.
func (t Table1) Groups() int {
	if t.By == nil {
		return 1
	}
	return len(t.By.Levels)
}

// overall returns the index that stands for all patients: the one after the last group.
func (t Table1) overall() int { return t.Groups() }

// observed returns the values of a variable in a group, or overall, without the missing ones.
func (t Table1) observed(rows *table.Table, v *table.Variable, group int) (values []float64) {
	for i, x := range rows.Columns[v.Name] {
		if !math.IsNaN(x) && (t.By == nil || group == t.overall() || rows.Columns[t.By.Name][i] == float64(group)) {
			values = append(values, x)
		}
	}
	return values
}

// Step sums counts and moments, then the squared deviations beside the first histograms of the quartiles, and last the ranks.
func (t Table1) Step(state engine.State) engine.Step {
	t = t.disclosable(state)
	if state[keySums] == nil {
		return t.firstStep()
	}

	quartiles := t.Quartiles(state).Step(state)
	switch {
	case state[keySquares] == nil:
		return engine.Concat(t.squaresStep(state), quartiles)
	case quartiles.Len > 0:
		return quartiles
	}

	return t.rankTest(state).Step(state)
}

func (t Table1) Reveals() string {
	return "For each group: how many patients, their averages and the spread. Quartiles are rounded to ranges of ten patients."
}
