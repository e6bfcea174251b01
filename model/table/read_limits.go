package table

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/formula"
)

// A value beyond a limit of measurement, such as ">30", counts as that limit in a tolerant network. Under an outcome such as stay > 30
// that would turn every event into none, so a person decides wherever the true value could compare differently.

// limitCell is a text such as "> 89", with the number at which measurement ends.
type limitCell struct {
	line  int
	text  string
	limit float64
}

// direction returns 1 for a value above its limit, and −1 for one below.
func (c limitCell) direction() float64 {
	if strings.ContainsAny(c.text, ">≥") {
		return 1
	}
	return -1
}

// includes reports whether the true value may be x.
func (c limitCell) includes(x float64) bool {
	return c.direction()*(x-c.limit) > 0 || x == c.limit && strings.ContainsAny(c.text, "=≤≥")
}

// takeLimits finds the rows of a target's column that lie beyond a limit. If the target tolerates that, they get the limit.
func (o *loader) takeLimits(t *target, in *input) {
	if in.limits == nil {
		return
	}

	// A merged row has the line of its patient's first row, which need not be that of the cell.
	key := func(line int) uint64 { return uint64(line) }
	if o.rowOf != nil {
		key = o.sheet.patients.patientAt
	}
	cells := map[uint64]limitCell{}
	for _, cell := range slices.Backward(in.limits) {
		cells[key(cell.line)] = cell
	}

	in.beyond = map[string]*censoredRows{}
	for row, x := range in.values {
		cell, found := cells[key(o.lines[row])]
		if !found || !IsInvalid(x) {
			continue
		}

		group := cmp.Or(in.beyond[cell.text], &censoredRows{limitCell: cell})
		group.rows = append(group.rows, row)
		group.add(o.sheet.sharers.patientAt(cell.line))
		in.beyond[cell.text] = group

		if t.toleratesNumbers() {
			in.values[row] = cell.limit
			t.mark(row, len(in.values), AtLimit)
		}
	}
}

// censoredRows are the rows of a column with one text.
type censoredRows struct {
	limitCell
	rows []int
	sharers
}

// checkLimits replaces the finding on a column's limits by a decision, if they could change a compared outcome.
func (o *loader) checkLimits() {
	options := o.mapping.Options
	if options.Training == nil || options.Rules.Lack(ByCloseness) {
		return
	}

	for _, text := range options.Training.Events {
		event, _ := formula.Parse(text) // the question reports a mistake
		for i, f := range o.report.Findings {
			if t := o.byName[f.Variable]; f.censored != nil && slices.Contains(o.called(event.Names()), t) {
				comparedColumn{o, event, t, f.censored}.judge(&o.report.Findings[i])
			}
		}
	}
}

// comparedColumn is a column with limits from which an outcome is computed.
type comparedColumn struct {
	*loader
	event  formula.Expr
	target *target
	input  *input
}

// judge rewrites the column's finding, unless each limit gives the outcome of every value beyond it.
func (c comparedColumn) judge(f *Finding) {
	var harmful, open, pairs, cells []string
	rows := 0
	standIns := map[string]string{}
	for _, text := range sortedKeys(c.input.beyond) {
		group := c.input.beyond[text]
		standIn, exists := c.standIn(group)

		// A rare text is printed only if it repeats a number of the question, and then without its lines.
		shown := tomlText(text)
		pair := shown + " = " + plainNumber(standIn)
		if !exists {
			pair = shown + " = …"
		}
		if !group.enough() && !slices.Contains(numbersIn(c.event), group.limit) {
			cells = append(cells, pair)
			shown, pair = "a rare text", `"…" = …`
		}

		isHarmful := !exists || standIn != group.limit
		if isHarmful {
			harmful = words.Add(harmful, shown)
			rows += len(group.rows)
		}
		if !exists {
			open = words.Add(open, shown)
		}
		if isHarmful || !c.target.toleratesNumbers() {
			pairs = words.Add(pairs, pair)
			standIns[text] = strings.TrimPrefix(pair, shown+" = ")
		}
	}
	if harmful == nil {
		return
	}

	clear(c.target.fates) // nothing is replaced, since the study waits
	*f = Finding{Decide: true, Variable: f.Variable, Rows: rows, cells: cells}
	f.Message = fmt.Sprintf("%s in %s %s beyond a limit of measurement, and taking that limit could change the outcome %s",
		words.And(harmful), words.Count(rows, "row"), words.Plural(len(harmful), "lies", "lie"), c.event)
	f.Hint = fmt.Sprintf("in table.toml, write recode.%s = { %s }", tomlKey(f.Variable), strings.Join(pairs, ", "))
	if open != nil {
		f.Hint = fmt.Sprintf("%s may or may not be an event, so export the true values or compare with another threshold. To choose a "+
			"number instead %s", words.Or(open), f.Hint)
	}
	if cells != nil {
		f.Hint += "; data check --show prints the texts that fewer than 5 patients share"
	} else {
		f.proposed.limits = standIns
	}
}

// standIn returns a number that gives some rows the outcome of every value that their text allows, if there is one. It prefers the limit.
func (c comparedColumn) standIn(group *censoredRows) (x float64, exists bool) {
	possible := c.possibleValues(group.limitCell)
	truth := c.outcomes(group.rows, possible[0], 0)
	if slices.ContainsFunc(possible, func(x float64) bool { return c.outcomes(group.rows, x, 0) != truth }) {
		return 0, false
	}

	// The stand-in departs from the limit in its last digit, or by as much more as survives the rounding to the variable's step.
	_, decimals, _ := strings.Cut(plainNumber(group.limit), ".")
	x = group.limit
	for power := range 10 {
		if c.outcomes(group.rows, x, c.target.variable.Step) == truth {
			return x, true
		}
		x = tidy(group.limit + group.direction()*math.Pow10(power-len(decimals)))
	}
	return 0, false
}

// possibleValues returns the ends of the interval that a text allows, and the values within it around each number of the question.
func (c comparedColumn) possibleValues(cell limitCell) []float64 {
	values := []float64{cell.limit + cell.direction()*1e9*(1+math.Abs(cell.limit))}
	for _, x := range append(numbersIn(c.event), cell.limit) {
		step := 1e-9 * cmp.Or(math.Abs(x), 1)
		if own := c.target.variable.Step; own > 0 && c.target.plain != nil {
			step = own
			x = math.Round(x/step) * step
		}
		values = append(values, tidy(x-step), tidy(x), tidy(x+step))
	}
	return slices.DeleteFunc(values, func(x float64) bool { return !cell.includes(x) && x != values[0] })
}

// outcomes returns, as a text to compare, the outcomes that some rows would have with x in the column. The variable is rounded to a
// step, unless that is 0. The text is empty for an outcome that is no comparison.
func (c comparedColumn) outcomes(rows []int, x, step float64) string {
	own := formula.Column{Values: slices.Repeat([]float64{x}, len(rows))}
	if t := c.target; t.plain == nil {
		inputs := map[string]formula.Column{}
		for name, in := range t.inputs {
			inputs[name] = someRows(in.column(), rows)
		}
		inputs[c.input.name] = own
		own, _ = evaluate(*t.expr, len(rows), inputs) // a failure has been reported
	}
	for i := 0; step > 0 && i < len(rows); i++ {
		own.Values[i] = tidy(math.Round(own.Values[i]/step) * step)
	}

	variables := map[string]formula.Column{}
	for _, name := range c.event.Names() {
		for _, t := range c.called([]string{name}) {
			variables[name] = someRows(t.column, rows)
			if t == c.target {
				variables[name] = own
			}
		}
	}

	events, err := evaluate(c.event, len(rows), variables)
	if err != nil || !slices.Equal(events.Levels, formula.Truth) {
		return ""
	}
	return fmt.Sprint(events.Values)
}

func someRows(c formula.Column, rows []int) formula.Column {
	all := c.Values
	c.Values = make([]float64, len(rows))
	for i, row := range rows {
		c.Values[i] = all[row]
	}
	return c
}

// numbersIn returns the numbers in an expression, each with both signs.
func numbersIn(e formula.Expr) (all []float64) {
	if x, err := strconv.ParseFloat(e.Text, 64); err == nil && e.Kind == formula.Number {
		return []float64{x, -x}
	}
	for _, argument := range e.Args {
		all = append(all, numbersIn(argument)...)
	}
	return all
}

// tidy removes the error of rounding from a sum or product of decimals.
func tidy(x float64) float64 {
	x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'g', 14, 64), 64)
	return x
}
