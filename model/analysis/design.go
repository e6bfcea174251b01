package analysis

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"consilium/model/formula"
	"consilium/model/table"
)

// design is the right side of a formula as columns of numbers, the model matrix without its intercept. Categories and
// interactions are coded as R does (Chambers, Hastie 1992, Statistical Models in S, 2.4.1).
type design struct {
	factors    []factor
	terms      [][]int // factors that are multiplied, each once
	columns    []column
	offset     *factor           // known part of the score
	byHospital bool              // each hospital has an intercept of its own
	strata     []*table.Variable // further strata of coxph

	noIntercept bool
	cellMeans   *int // then the factor that has a coefficient for each level

	references []string // columns of interactions without main effects that the others are compared with
}

// factor is a variable, or a function of one.
type factor struct {
	name     string
	spline   string // ns(age), of which this is one of several columns; else ""
	variable *table.Variable
	function func(float64) float64
	applied  string // its name
	low      float64
	high     float64
	origin   float64 // is subtracted from the values, and from low and high: see [design.centred]
	empty    []int   // levels that have no column, since no patient has them

	intervals []*knotInterval // of a spline, with its first column
}

// column is a product of factors. A number is its own value, and a category is 1 at one level and 0 elsewhere.
type column struct {
	name    string
	factors []int
	levels  []int // -1 for a number
}

// maxColumns keeps the second derivatives within some ten thousand values.
const maxColumns = 200

// functions are those that a factor can apply.
var functions = map[string]func(float64) float64{"log": math.Log, "sqrt": math.Sqrt}

// readDesign reads the right side.
func readDesign(c call, right formula.Expr) (*design, error) {
	d := &design{}
	terms, err := d.expand(c, expandDot(c, right))
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(terms, func(a, b []int) int { return len(a) - len(b) })
	d.terms = terms
	for _, t := range terms {
		d.code(t, terms)
		if len(d.columns) > maxColumns {
			return nil, right.Errorf("these are more than %d columns: leave out interactions, or join levels", maxColumns)
		}
	}
	if d.noIntercept {
		return d, d.findCellMeans(right)
	}
	return d, nil
}

// expandDot replaces . by all variables of the dictionary but files, identifiers, and those that share a source with the outcome.
func expandDot(c call, right formula.Expr) formula.Expr {
	return right.Replace(func(e formula.Expr) formula.Expr {
		if e.Kind != formula.Name || e.Text != "." {
			return e
		}

		all, outcome := formula.Expr{Kind: formula.Number, Text: "1", At: e.At}, sources(c, c.Args[0].Args[0].Names()...)
		for _, v := range c.Dictionary.Variables {
			name := formula.Expr{Kind: formula.Name, Text: v.Name, At: e.At}
			switch {
			case v.File != nil || v.Identifier:
			case slices.ContainsFunc(sources(c, v.Name), func(name string) bool { return slices.Contains(outcome, name) }):
			case all.Kind == formula.Number:
				all = name
			default:
				all = operator("+", all, name)
			}
		}
		return all
	})
}

// sources returns some names, and all from which the dictionary computes them.
func sources(c call, names ...string) []string {
	for i := 0; i < len(names); i++ {
		if v := c.Dictionary.Find(names[i]); v != nil && v.Value != nil {
			names = union(names, v.Value.Names())
		}
	}

	return names
}

// dropsIntercept reports whether a part of a formula is 0 or ends in - 1.
func dropsIntercept(e formula.Expr) bool {
	if e.Kind == formula.Operator && e.Text == "-" {
		last := e.Args[len(e.Args)-1]
		return last.Kind == formula.Number && last.Text == "1"
	}

	return e.Kind == formula.Number && e.Text == "0"
}

// remove expands a - b: the terms of a that are not in b.
func (d *design) remove(c call, e formula.Expr) (terms [][]int, err error) {
	if len(e.Args) == 2 {
		if terms, err = d.expand(c, e.Args[0]); err != nil {
			return nil, err
		}
	}
	if dropsIntercept(e) {
		d.noIntercept = true
		return terms, nil
	}

	last := e.Args[len(e.Args)-1]
	if alone := noFactor(last); alone != nil {
		return nil, alone.Errorf("%s cannot be taken out of a formula: leave it out, or write I(…) for arithmetic", alone)
	}
	removed, err := d.expand(c, last)

	return slices.DeleteFunc(terms, func(t []int) bool { return contains(removed, t) }), err
}

// crossed expands (a + b)^2: the terms, and their interactions up to that order.
func (d *design) crossed(c call, e formula.Expr) ([][]int, error) {
	order, ok := constant(e.Args[1])
	if !ok || order < 2 || order > 9 || order != math.Trunc(order) || e.Args[0].Kind != formula.Operator {
		return nil, e.Errorf("in a formula ^ makes interactions, as in (age + sex + arm)^2: for a power write I(%s)", deparse(e))
	}

	all := e.Args[0]
	for range int(order) - 1 {
		all = operator("*", all, e.Args[0])
	}

	return d.expand(c, all)
}

// expand returns the terms: sets of factors, each once.
func (d *design) expand(c call, e formula.Expr) ([][]int, error) {
	if e.Kind == formula.Number && e.Text == "1" {
		return nil, nil
	}
	if strata, within, err := c.strata(e); strata || within != nil || err != nil {
		d.byHospital, d.strata = d.byHospital || strata, append(d.strata, within...)
		return nil, err
	}
	if e.Kind == formula.Call && e.Text == "offset" && len(e.Args) == 1 {
		f, err := readFactor(c, e.Args[0])
		if err == nil && (f.variable.Levels != nil || d.offset != nil) {
			err = e.Errorf("there is one offset, and it is a number")
		}
		d.offset = &f
		return nil, err
	}
	switch {
	case e.Kind == formula.Operator && e.Text == "-", dropsIntercept(e):
		return d.remove(c, e)
	case e.Kind != formula.Operator:
		return d.alone(c, e)
	case e.Text == "^":
		return d.crossed(c, e)
	case e.Text == "|":
		return nil, e.Errorf("(1 | %s) is for glmer and lmer, as in glmer(died ~ age + sex + (1 | hospital), binomial)", e.Args[1])
	case e.Text == "or":
		return nil, e.Errorf("random slopes are not offered, and (1 | group) in glmer or lmer comes nearest; for a condition write I(…)")
	case e.Text == "/" && e.Args[1].Kind == formula.Number:
		return nil, e.Errorf("in a formula / nests one term in another: for arithmetic write I(%s)", deparse(e))
	case !slices.Contains([]string{"+", "*", ":", "/"}, e.Text):
		return d.alone(c, e)
	}
	if e.Text != "+" {
		if alone := noFactor(e); alone != nil {
			return nil, alone.Errorf("%s is joined by + with what stands beside it, and not by %s", alone, e.Text)
		}
	}
	left, err := d.expand(c, e.Args[0])
	if err != nil {
		return nil, err
	}
	right, err := d.expand(c, e.Args[1])
	if err != nil {
		return nil, err
	}
	if e.Text != "+" && (len(left)+1)*(len(right)+1) > maxColumns {
		return nil, e.Errorf("these are more than %d terms", maxColumns)
	}
	var found [][]int
	if e.Text == "/" { // a/b is a + a:b
		found, left = left, [][]int{product(slices.Concat(left...), nil)}
	}
	if e.Text == "+" || e.Text == "*" {
		found = append(append(found, left...), right...)
	}
	if e.Text != "+" {
		for _, l := range left {
			for _, r := range right {
				found = append(found, product(l, r))
			}
		}
	}
	return distinct(found), nil
}

// alone returns the term of a variable, or those of a spline's columns.
func (d *design) alone(c call, e formula.Expr) (terms [][]int, err error) {
	factors := make([]factor, 1)
	if isSpline(e) {
		factors, err = splineFactors(c, e)
	} else {
		factors[0], err = readFactor(c, e)
	}
	for _, f := range factors {
		terms = append(terms, []int{d.add(f)})
	}
	return terms, err
}

// noFactor finds what no variable can be multiplied with: strata(…), offset(…) or a number.
func noFactor(e formula.Expr) *formula.Expr {
	if e.Kind == formula.Number || e.Kind == formula.Call && (e.Text == "strata" || e.Text == "offset") {
		return &e
	}
	for _, a := range e.Args {
		if e.Kind != formula.Operator {
			break
		}
		if found := noFactor(a); found != nil {
			return found
		}
	}
	return nil
}

func product(a, b []int) []int {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

func distinct(terms [][]int) (each [][]int) {
	for _, t := range terms {
		if !contains(each, t) {
			each = append(each, t)
		}
	}
	return each
}

func contains(terms [][]int, t []int) bool {
	return slices.ContainsFunc(terms, func(other []int) bool { return slices.Equal(other, t) })
}

// add returns the place of a factor.
func (d *design) add(f factor) int {
	at := slices.IndexFunc(d.factors, func(g factor) bool { return g.name == f.name })
	if at < 0 {
		at = len(d.factors)
		d.factors = append(d.factors, f)
	}
	return at
}

// readFactor reads a variable, which may be derived. log and sqrt of a variable of the dictionary stay functions of it, so that it is
// imputed and predicted from on its own scale.
func readFactor(c call, e formula.Expr) (factor, error) {
	if f, ok := functions[e.Text]; ok && e.Kind == formula.Call && len(e.Args) == 1 && e.Args[0].Kind == formula.Name {
		v, err := c.numeric(e.Args[0])
		if err != nil {
			return factor{}, err
		}
		if v.Range[1] <= 0 {
			return factor{}, e.Errorf("%s is never positive in the dictionary, so %s is not defined", v.Name, e)
		}

		if low := definedFrom(v, e.Text); v.Range[0] >= 0 || e.Text == "log" {
			if low > v.Range[0] && !slices.Contains(c.positive, v.Name) {
				c.positive = append(c.positive, v.Name)
			}
			return factor{name: e.String(), variable: v, function: f, applied: e.Text, low: f(low), high: f(v.Range[1])}, nil
		}
	}

	v, err := c.variable(e)
	if err != nil {
		return factor{}, err
	}
	if v.Levels != nil && !slices.Contains(c.coded, v) {
		c.coded = append(c.coded, v)
	}

	return factor{name: v.Name, variable: v, empty: c.empty[v.Name], low: v.Range[0], high: v.Range[1]}, nil
}

// definedFrom returns the lower end of the range in which a function is applied to a number.
func definedFrom(v *table.Variable, function string) float64 {
	if function != "log" {
		return v.Range[0]
	}

	return extent{v.Range[0], v.Range[1], v.Step}.positive().low
}

// code appends the columns of a term. A category leaves out its first level if the term without it is in the formula, too. For
// a category alone that is the intercept.
func (d *design) code(term []int, terms [][]int) {
	columns, all := []column{{}}, len(term) > 1 // all levels have columns
	for i, f := range term {
		v := d.factors[f].variable
		if v.Levels == nil {
			all = false
			for j := range columns {
				columns[j] = columns[j].times(d, f, -1)
			}
			continue
		}
		others := slices.Delete(slices.Clone(term), i, i+1)
		first := 0
		if len(others) == 0 || contains(terms, others) {
			first, all = 1, false
		}
		var more []column
		for _, level := range d.factors[f].usedLevels()[first:] {
			for _, c := range columns {
				more = append(more, c.times(d, f, level))
			}
		}
		columns = more
	}
	if all { // they add up to the intercept: the last one is what the others are compared with
		last := len(columns) - 1
		d.references, columns = append(d.references, columns[last].name), columns[:last]
	}
	d.columns = append(d.columns, columns...)
}

// isLevel reports whether a column is 0 or 1.
func (c column) isLevel() bool { return !slices.Contains(c.levels, -1) }

func (c column) times(d *design, f, level int) column {
	name := d.factors[f].name
	if level >= 0 {
		name += d.factors[f].variable.Levels[level]
	}
	if c.name != "" {
		name = c.name + ":" + name
	}
	return column{name: name, factors: append(slices.Clone(c.factors), f), levels: append(slices.Clone(c.levels), level)}
}

// termsOf returns the terms of the last columns, as they are written in the formula.
func (d *design) termsOf(columns int) []string {
	terms := make([]string, columns)
	for i, c := range d.columns {
		var names []string
		for _, f := range c.factors {
			names = append(names, cmp.Or(d.factors[f].spline, d.factors[f].name))
		}
		terms[columns-len(d.columns)+i] = strings.Join(names, ":")
	}
	return terms
}

// names returns those of the columns.
func (d *design) names() (names []string) {
	for _, c := range d.columns {
		names = append(names, c.name)
	}
	return names
}

// spans returns the range of each column.
func (d *design) spans() (spans []span) {
	for _, c := range d.columns {
		spans = append(spans, c.span(d))
	}
	return spans
}

func (c column) span(d *design) span {
	low, high := 1., 1.
	for i, f := range c.factors {
		l, h := d.factors[f].low, d.factors[f].high
		if c.levels[i] >= 0 {
			l, h = 0, 1
		}
		corners := []float64{low * l, low * h, high * l, high * h}
		low, high = slices.Min(corners), slices.Max(corners)
	}
	return spanOf(low, high)
}

// variables names all that the design is made of.
func (d *design) variables() (names []string) {
	for _, f := range d.factors {
		names = append(names, f.variable.Name)
	}
	if d.offset != nil {
		names = append(names, d.offset.variable.Name)
	}
	for _, v := range d.strata {
		names = append(names, v.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// matrix returns the first columns, a slice for each patient.
func (d *design) matrix(t *table.Table, count int) [][]float64 {
	values := make([][]float64, len(d.factors))
	for i, f := range d.factors {
		values[i] = f.values(t)
	}
	x, all := make([][]float64, t.Rows), make([]float64, t.Rows*count)
	for row := range x {
		x[row] = all[row*count : (row+1)*count : (row+1)*count] // so that a column can follow
	}
	product := make([]float64, t.Rows)
	for j, c := range d.columns[:count] {
		for i, f := range c.factors {
			for row, v := range values[f] {
				if c.levels[i] >= 0 {
					v = indicator(v == float64(c.levels[i]))
				}
				if i > 0 {
					v *= product[row]
				}
				product[row] = v
			}
		}
		for row, v := range product {
			all[row*count+j] = v
		}
	}
	return x
}

func (f factor) values(t *table.Table) []float64 {
	if f.function == nil && f.origin == 0 {
		return t.Columns[f.variable.Name]
	}
	values := make([]float64, t.Rows)
	for i, x := range t.Columns[f.variable.Name] {
		values[i] = f.at(x) - f.origin
	}
	return values
}

// offsets returns the known parts of the scores, less the middle of their range.
func (d *design) offsets(t *table.Table) []float64 {
	offsets := make([]float64, t.Rows)
	if d.offset != nil {
		for i, x := range d.offset.values(t) {
			offsets[i] = x - d.middleOffset()
		}
	}
	return offsets
}

func (d *design) middleOffset() float64 {
	if d.offset == nil {
		return 0
	}
	return (d.offset.low + d.offset.high) / 2
}
