package rcall

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/formula"
	"consilium/model/table"
)

// This file derives categories: R's factor, relevel and cut, and the combinations of several categories. Each result is a [Derivation],
// which a hospital evaluates on its own rows.

// maxFactorLevels bounds the values of a number that becomes a category.
const maxFactorLevels = 101

// valuesOf returns a function that reads a variable, which may be derived, and the variables of the dictionary behind it.
func (c Call) valuesOf(v *table.Variable) (values func(rows *table.Table) []float64, reads []string) {
	if d := c.FindDerived(v.Name); d != nil {
		return d.Evaluate, d.Reads
	}

	return func(rows *table.Table) []float64 { return rows.Columns[v.Name] }, []string{v.Name}
}

// listOf returns the elements of c(…) or of a range such as 1:4, or the expression alone.
func listOf(e formula.Expr) []formula.Expr {
	if IsCall(e, "c") {
		return e.Args
	}

	if e.Kind == formula.Operator && e.Text == ":" {
		from, ok := Constant(e.Args[0])
		to, both := Constant(e.Args[1])
		if ok && both && math.Abs(to-from) < maxFactorLevels {
			var list []formula.Expr
			for i := range int(math.Abs(to-from)) + 1 {
				list = append(list, NumberExpr(from+math.Copysign(float64(i), to-from), e.At))
			}
			return list
		}
	}

	return []formula.Expr{e}
}

// NumberExpr returns a number as an expression at a column of the question.
func NumberExpr(x float64, at int) formula.Expr {
	// Adding 0 turns −0 into 0.
	return formula.Expr{Kind: formula.Number, Text: strconv.FormatFloat(num.Tidy(x)+0, 'f', -1, 64), At: at}
}

// levelsOf returns the levels of a category, or all values that a number can have.
func levelsOf(v *table.Variable, at formula.Expr) ([]string, error) {
	if v.Levels != nil {
		return v.Levels, nil
	}
	if v.Step == 0 || (v.Range[1]-v.Range[0])/v.Step >= maxFactorLevels {
		return nil, at.Errorf("%s is a number, but a category is needed here: write cut(%[1]s, c(…)), or give it a step and a range "+
			"of at most %d values in the dictionary", v.Name, maxFactorLevels)
	}

	var levels []string
	// The 1e-9 keeps an end of the range that is a multiple of a decimal step from being lost to rounding.
	for i := math.Ceil(v.Range[0]/v.Step - 1e-9); i <= v.Range[1]/v.Step+1e-9; i++ {
		levels = append(levels, NumberExpr(i*v.Step, 0).Text)
	}

	return levels, nil
}

// asFactor reads factor(x, levels = c(…), labels = c(…)).
func (c Call) asFactor(e formula.Expr) (*table.Variable, error) {
	args, err := BindArguments(e, "x", "levels", "labels", "ordered")
	if err != nil {
		return nil, err
	}
	source, err := c.Variable(args["x"])
	if err != nil {
		return nil, err
	}
	all, err := levelsOf(source, args["x"])
	if err != nil {
		return nil, err
	}

	levels := all
	if given, ok := args["levels"]; ok {
		levels = nil
		for _, l := range listOf(given) {
			at := levelIndex(source, all, l)
			if at < 0 || slices.Contains(levels, all[at]) {
				return nil, l.Errorf("%s is not a level of %s, or is listed twice", Deparse(l), source.Name)
			}
			levels = append(levels, all[at])
		}
	}

	v, err := c.relabelled(e, source, all, levels)
	if err != nil {
		return nil, err
	}
	_, listed := args["levels"]
	c.FindDerived(v.Name).guessed = c.isGuessed(source) && !listed

	v.Ordered = source.Ordered || IsCall(e, "ordered", "as.ordered")
	if a, ok := args["ordered"]; ok {
		if !slices.Contains(logicals, a.Text) {
			return nil, a.Errorf("ordered must be TRUE or FALSE, got %s", Deparse(a))
		}
		v.Ordered = strings.HasPrefix(a.Text, "T")
	}

	return v, setLabels(v, args)
}

// levelIndex finds a level by its text or by its code, or returns -1.
func levelIndex(v *table.Variable, levels []string, e formula.Expr) int {
	text := e.Text
	if x, ok := Constant(e); ok {
		text = NumberExpr(x, 0).Text
	}
	if at := slices.Index(levels, text); at >= 0 {
		return at
	}

	return slices.Index(v.Codes, text)
}

// setLabels renames the levels of v if the call has the argument labels.
func setLabels(v *table.Variable, args map[string]formula.Expr) error {
	given, ok := args["labels"]
	if !ok {
		return nil
	}

	var labels []string
	for _, l := range listOf(given) {
		if l.Kind != formula.Text && l.Kind != formula.Number || l.Text == "" || slices.Contains(labels, l.Text) {
			return l.Errorf(`labels must be distinct, non-empty strings, as in labels = c("low", "high")`)
		}
		labels = append(labels, l.Text)
	}
	if len(labels) != len(v.Levels) {
		return given.Errorf("there are %d labels for %d levels: list the levels, as in levels = c(1, 2)", len(labels), len(v.Levels))
	}

	if !slices.Equal(v.Levels, labels) {
		v.Levels = labels
	}
	return nil
}

// relevel reads relevel(x, ref = "b"). As in R, a number is the position of the level.
func (c Call) relevel(e formula.Expr) (*table.Variable, error) {
	args, err := BindArguments(e, "x", "ref")
	if err != nil {
		return nil, err
	}
	source, err := c.Category(args["x"])
	if err != nil {
		return nil, err
	}

	ref := args["ref"]
	at := slices.Index(source.Levels, ref.Text)
	// A position is accepted only for a category of the dictionary. For a derived one, such as factor(stage), it would depend on the data.
	if position, ok := Constant(ref); ok && c.FindDerived(source.Name) == nil {
		at = int(position) - 1
	} else if ok {
		at = -1 // the levels that R counts are those with patients
	}
	if at < 0 || at >= len(source.Levels) {
		return nil, e.Errorf("relevel needs a level of %s in quotes, as in ref = %q", source.Name, source.Levels[1])
	}

	return c.relabelled(e, source, source.Levels, slices.Concat(source.Levels[at:at+1], source.Levels[:at], source.Levels[at+1:]))
}

// relabelled derives a category that has some of all the values of a variable as its levels. Other values are missing. With all of
// them it distinguishes no other patients than the dictionary could, so its levels count as plain ones for the disclosure rules.
func (c Call) relabelled(e formula.Expr, source *table.Variable, all, levels []string) (*table.Variable, error) {
	if len(levels) < 2 {
		return nil, e.Errorf("a category needs at least two levels, and %s has fewer", Deparse(e))
	}

	// The disclosure rules treat a variable with a Value as derived.
	v := &table.Variable{Name: Deparse(e), Levels: levels}
	if source.Value != nil || len(levels) < len(all) {
		v.Value = &e
	}

	// newLevels maps the index of each of all values to its new level. A number is first converted to that index, by its step.
	newLevels := make([]float64, len(all))
	for i, text := range all {
		if newLevels[i] = float64(slices.Index(levels, text)); newLevels[i] < 0 {
			newLevels[i] = math.NaN()
		}
	}

	values, reads := c.valuesOf(source)
	d := &Derivation{Variable: v, Reads: reads, sparse: true, Evaluate: func(rows *table.Table) []float64 {
		indices := slices.Clone(values(rows))
		for i, x := range indices {
			if source.Levels == nil && !math.IsNaN(x) {
				indices[i] = max(0, min(float64(len(all)-1), math.Round(x/source.Step)-math.Ceil(source.Range[0]/source.Step-1e-9)))
			}
		}
		return recode(indices, newLevels)
	}}

	if len(levels) == len(all) {
		for _, text := range levels {
			d.Definitions = append(d.Definitions, c.atLevel(source, text, slices.Index(all, text))...)
		}
	}

	return c.define(d), nil
}

// atLevel returns the condition that a variable has a value, if there is one in terms of the dictionary.
func (c Call) atLevel(v *table.Variable, text string, index int) []formula.Expr {
	name := formula.Expr{Kind: formula.Name, Text: v.Name}
	switch d := c.FindDerived(v.Name); {
	case d != nil && v.Levels != nil && d.Definitions != nil:
		return d.Definitions[index : index+1]
	case d != nil || v.Levels == nil && v.Step != math.Trunc(v.Step):
		// A derived variable without conditions has none to give, and equality with a fraction would depend on rounding.
		return nil
	case v.Levels == nil:
		return []formula.Expr{Operator("==", name, formula.Expr{Kind: formula.Number, Text: text})}
	}

	return []formula.Expr{Operator("==", name, formula.Expr{Kind: formula.Text, Text: text})}
}

// cut reads cut(x, c(0, 50, Inf), labels = c(…), include.lowest = TRUE, right = FALSE).
func (c Call) cut(e formula.Expr) (*table.Variable, error) {
	args, err := BindArguments(e, "x", "breaks", "labels", "include.lowest", "right")
	if err != nil {
		return nil, err
	}
	source, err := c.Numeric(args["x"])
	if err != nil {
		return nil, err
	}

	var breaks []float64
	for _, b := range listOf(args["breaks"]) {
		x, err := strconv.ParseFloat(Deparse(b), 64) // Inf, too
		if err != nil || math.IsNaN(x) {
			breaks = nil
			break
		}
		breaks = append(breaks, x)
	}
	slices.Sort(breaks)
	if len(breaks) < 3 || len(breaks) > maxFactorLevels || !num.IsIncreasing(breaks) {
		return nil, e.Errorf("cut needs at least three different breaks as numbers, as in cut(age, c(0, 50, 70, Inf))")
	}

	for _, name := range []string{"right", "include.lowest"} {
		if a, ok := args[name]; ok && !slices.Contains(logicals, a.Text) {
			return nil, a.Errorf("%s must be TRUE or FALSE, got %s", name, Deparse(a))
		}
	}
	bins := intervals{breaks, !strings.HasPrefix(args["right"].Text, "F"), strings.HasPrefix(args["include.lowest"].Text, "T")}

	values, reads := c.valuesOf(source)
	v := &table.Variable{Name: Deparse(e), Levels: bins.labels(), Value: &e}
	d := &Derivation{Variable: v, Reads: reads, Evaluate: func(rows *table.Table) []float64 {
		levels := slices.Clone(values(rows))
		for i, x := range levels {
			levels[i] = bins.of(x)
		}
		return levels
	}}

	if made := c.FindDerived(source.Name); made == nil {
		d.Definitions = bins.conditions(formula.Expr{Kind: formula.Name, Text: source.Name}, source.Range)
	} else if made.Definitions != nil {
		d.Definitions = bins.conditions(made.Definitions[0], source.Range)
	}

	v = c.define(d)
	return v, setLabels(v, args)
}

// intervals divide the numbers as R's cut does.
type intervals struct {
	breaks []float64
	right  bool // they are closed on the right, and else on the left
	outer  bool // the outermost break on the open side belongs to its interval, too
}

// closed reports whether interval i includes its left and its right end.
func (b intervals) closed(i int) (left, right bool) {
	return !b.right || b.outer && i == 0, b.right || b.outer && i == len(b.breaks)-2
}

// of returns the index of a value's interval, or NaN.
func (b intervals) of(x float64) float64 {
	for i, high := range b.breaks[1:] {
		left, right := b.closed(i)
		const rounding = 1e-12 // of a value that is a multiple of a decimal step
		at := func(end float64) bool { return math.Abs(x-end) <= rounding*math.Abs(x) }
		if low := b.breaks[i]; at(low) && left || at(high) && right || x > low && x < high && !at(low) && !at(high) {
			return float64(i)
		}
	}

	return math.NaN()
}

// conditions returns for each interval the condition that a value in a range lies in it. As in R, they are missing for a value that
// is in no interval: there they divide 0 by 0.
func (b intervals) conditions(x formula.Expr, within [2]float64) (list []formula.Expr) {
	between := func(first, last int) formula.Expr {
		left, _ := b.closed(first)
		_, right := b.closed(last)
		low, high := b.breaks[first], b.breaks[last+1]

		above := Operator(map[bool]string{false: ">", true: ">="}[left], x, NumberExpr(low, 0))
		below := Operator(map[bool]string{false: "<", true: "<="}[right], x, NumberExpr(high, 0))
		switch {
		case math.IsInf(low, -1):
			return below
		case math.IsInf(high, 1):
			return above
		}
		return Operator("and", above, below)
	}

	last := len(b.breaks) - 2
	for i := range last + 1 {
		condition := between(i, i)

		// If an end of the range is in no interval, divide by the condition of being in any.
		if math.IsNaN(b.of(within[0]) + b.of(within[1])) {
			condition = Operator("==", Operator("/", condition, between(0, last)), NumberExpr(1, 0))
		}
		list = append(list, condition)
	}

	return list
}

// labels names the intervals as R does, such as "(50,70]".
func (b intervals) labels() (labels []string) {
	text := func(x float64) string { return strings.TrimPrefix(strconv.FormatFloat(x, 'g', -1, 64), "+") }
	for i, high := range b.breaks[1:] {
		left, right := b.closed(i)
		labels = append(labels, string("(["[int(num.Indicator(left))])+text(b.breaks[i])+","+text(high)+
			string(")]"[int(num.Indicator(right))]))
	}

	return labels
}

// Crossing derives the category of all combinations of several, the last one changing fastest. Its levels are their labels, such
// as "sex=male, arm=new". One category is returned as it is.
func (c Call) Crossing(variables []*table.Variable) (*table.Variable, error) {
	if len(variables) == 1 {
		return variables[0], nil
	}

	d := &Derivation{Variable: &table.Variable{Levels: []string{""}}, sparse: true}
	var columns []func(*table.Table) []float64
	for _, v := range variables {
		if len(d.Levels)*len(v.Levels) > engine.MaxColumns {
			return nil, c.Errorf("these categories have more than %d combinations: leave one out", engine.MaxColumns)
		}

		var levels []string
		for _, before := range d.Levels {
			for _, own := range c.GroupLabels(v) {
				levels = append(levels, strings.TrimPrefix(before+", "+own, ", "))
			}
		}

		values, reads := c.valuesOf(v)
		d.Name = strings.TrimPrefix(d.Name+" × "+v.Name, " × ")
		d.Levels = levels
		d.Reads = engine.Union(d.Reads, reads)
		columns = append(columns, values)
	}

	d.Evaluate = func(rows *table.Table) []float64 {
		levels := make([]float64, rows.Rows)
		for j, values := range columns {
			for i, x := range values(rows) {
				levels[i] = levels[i]*float64(len(variables[j].Levels)) + x
			}
		}
		return levels
	}

	return c.define(d), nil
}

// GroupLabels names the groups of a category as survfit does: "sex=male".
func (c Call) GroupLabels(v *table.Variable) (labels []string) {
	name := v.Name
	if d := c.FindDerived(name); d != nil && name == "factor("+d.Reads[0]+")" {
		name = d.Reads[0]
	}

	for _, level := range v.Levels {
		labels = append(labels, name+"="+level)
	}

	return labels
}

// Combinations derives the clusters of a:b, which are the combinations of values that occur. Each hospital numbers its own.
func (c Call) Combinations(e formula.Expr) (*table.Variable, error) {
	if e.Kind != formula.Operator || e.Text != ":" {
		return c.Variable(e)
	}

	var columns [2]func(*table.Table) []float64
	d := &Derivation{Variable: &table.Variable{Name: Deparse(e), Range: [2]float64{0, math.MaxInt32}, Step: 1}}
	for i, part := range e.Args {
		v, err := c.Combinations(part)
		if err != nil {
			return nil, err
		}

		var reads []string
		columns[i], reads = c.valuesOf(v)
		d.Reads = engine.Union(d.Reads, reads)
	}

	d.Evaluate = func(rows *table.Table) []float64 {
		serials := map[[2]float64]float64{}
		second := columns[1](rows)
		values := slices.Clone(columns[0](rows))
		for i, x := range values {
			pair := [2]float64{x, second[i]}
			if math.IsNaN(x + second[i]) {
				values[i] = math.NaN()
				continue
			}
			if _, known := serials[pair]; !known {
				serials[pair] = float64(len(serials))
			}
			values[i] = serials[pair]
		}
		return values
	}

	return c.define(d), nil
}
