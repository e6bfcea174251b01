package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/table"
)

// equation is a regression as every form of the results shows it.
type equation struct {
	Grid  grid
	Rules []string // how to compute a prediction from the grid
}

// equationOf returns nil unless the answer has a [fitted.Equation].
func equationOf(a analysis.Answer) *equation {
	e := a.Model.Equation()
	if e == nil {
		return nil
	}

	shown := &equation{Grid: equationGrid(e, a.Model.Dictionary), Rules: equationRules(e, a.Model)}
	if a.Model.Baseline != nil {
		shown.Rules = slices.Insert(shown.Rules, 1, describeBaseline(a.Model.Baseline))
	}
	if a.Model.Privacy != nil || isEstimated(a) {
		shown.Rules = slices.Insert(shown.Rules, 0, describeShrinkage(a))
	}
	for _, texts := range append([][]string{shown.Rules}, shown.Grid...) {
		for i := range texts {
			texts[i] = strings.Map(visible, texts[i])
		}
	}
	return shown
}

// equationText returns the part of [Text] that has a regression's equation. It begins with a blank line, or is empty. With
// isShort it only refers to an equation that would fill a terminal.
func equationText(a analysis.Answer, isShort bool) string {
	const maxRows = 20

	e := equationOf(a)
	if e == nil {
		return ""
	}
	if isShort && len(e.Grid) > maxRows {
		return "\nThe report and --verbose have the model's equation.\n"
	}
	return "\n" + e.Grid.text() + strings.Join(e.Rules, "\n") + "\n"
}

// equationGrid returns a row for the intercept and for each term. It leaves out the columns that no term needs.
func equationGrid(e *fitted.Equation, d *table.Dictionary) grid {
	head := e.Levels
	if head == nil {
		head = []string{"coefficient"}
	}
	row := func(name string, coefficients []float64, rest ...*float64) []string {
		cells := []string{name}
		for _, x := range coefficients {
			cells = append(cells, fmt.Sprint(x))
		}
		for _, x := range rest {
			if cells = append(cells, ""); x != nil {
				cells[len(cells)-1] = fmt.Sprint(*x)
			}
		}
		return cells
	}

	g := grid{
		slices.Concat([]string{"Equation"}, head, []string{"if missing", "at least", "at most"}),
		row("intercept", e.Intercept, nil, nil, nil),
	}
	for _, t := range e.Terms {
		g = append(g, row(equationTerm(t.Factor, d.Find(t.Variable)), t.Coefficients, t.Filled, t.Low, t.High))
	}

	for column := len(g[0]) - 1; column > len(head); column-- {
		if !slices.ContainsFunc(g[1:], func(cells []string) bool { return cells[column] != "" }) {
			for i := range g {
				g[i] = slices.Delete(g[i], column, column+1)
			}
		}
	}
	return g
}

// equationTerm names a term, a number with its unit.
func equationTerm(f fitted.Factor, v *table.Variable) string {
	switch {
	case f.Function == table.ImputeIndicator:
		return "[" + f.Variable + " is missing]"
	case f.Function == table.UnlistedIndicator:
		return "[" + f.Variable + " is any other text]"
	case f.Level == "" && v.Date:
		return f.Variable + " (days since 1970-01-01)"
	case f.Level == "" && v.Unit != "":
		return f.Variable + " (" + v.Unit + ")"
	}
	return f.String()
}

func equationRules(e *fitted.Equation, m *fitted.Model) []string {
	const sum = "the intercept plus each coefficient times its value"
	rules := []string{map[fitted.Scale]string{
		fitted.Probability: fmt.Sprintf("The score is %s. The probability of %s is 1 / (1 + exp(-score)).", sum, m.Outcome),
		fitted.Value:       fmt.Sprintf("The expected %s is %s.", m.Outcome, sum),
		fitted.Hazard:      fmt.Sprintf("The score is %s. The hazard is exp(score) times that of the average patient.", sum),
		fitted.Class:       fmt.Sprintf("Each class's score is %s. Its probability is exp(score), divided by the sum of all of these.", sum),
	}[e.Scale]}

	var values []string
	hasAny := func(is func(t fitted.EquationTerm) bool) bool { return slices.ContainsFunc(e.Terms, is) }
	if hasAny(func(t fitted.EquationTerm) bool { return t.Level != "" || t.Function != "" }) {
		values = append(values, "A statement in brackets is 1 if it is true, and otherwise 0.")
	}
	if hasAny(func(t fitted.EquationTerm) bool { return t.Low != nil }) {
		values = append(values, "A number beyond a cutoff counts as that cutoff.")
		if m.Network.Cutoff > 0 {
			values = append(values, "The cutoffs lie a few spreads from its centre, and need not be possible values.")
		}
	}
	if hasAny(func(t fitted.EquationTerm) bool { return t.Level != "" && m.Dictionary.Find(t.Variable).Levels == nil }) {
		values = append(values, "Where a number has a value in brackets, its own row counts as if it were missing.")
	}
	if values != nil {
		rules = append(rules, strings.Join(values, " "))
	}

	// A level without a row counts as 0, and an unknown one does not, so the reader has to know them.
	var others []string
	for _, v := range m.Dictionary.Variables {
		rest := slices.DeleteFunc(slices.Clone(v.Levels), func(level string) bool {
			return hasAny(func(t fitted.EquationTerm) bool { return t.Factor == fitted.Factor{Variable: v.Name, Level: level} })
		})
		if len(rest) > 0 && len(rest) < len(v.Levels) {
			others = append(others, v.Name+" = "+strings.Join(rest, ", "))
		}
		if v.Value != nil {
			rules = append(rules, fmt.Sprintf("%s is %s.", v.Name, v.Value))
		}
	}
	if others != nil {
		rules = append(rules, "Levels that add nothing: "+strings.Join(others, "; ")+".")
	}

	if m.Network.OpenLevels {
		return append(rules, describeOpenLevels(e)...)
	}
	if m.Network.Tolerant {
		return append(rules, "Any other text counts as missing.")
	}
	unlearned := []string{"values outside the dictionary"}
	for _, name := range slices.Sorted(maps.Keys(m.Network.Joined)) {
		unlearned = append(unlearned, name+" = "+strings.Join(m.Network.Joined[name], ", "))
	}
	return append(rules, "The equation does not hold for "+words.And(unlearned)+".")
}

// describeOpenLevels says what a private model makes of the values that its equation does not name.
func describeOpenLevels(e *fitted.Equation) []string {
	rules := []string{"A synonym of a level, such as ja for yes, counts as that level. Any other text is not missing, and is no level."}
	if len(e.Codes) > 0 {
		rules = append(rules, "A code that has no row, such as -9 far from a number's values, counts as missing. The model's file lists these.")
	}
	return rules
}
