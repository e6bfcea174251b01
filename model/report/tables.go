package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/plain"
	"consilium/model/table"
)

// tableView is a table on the page.
type tableView struct {
	Caption string
	Group   string // above the columns of the groups
	Groups  int    // columns below it
	Head    []cellView
	Rows    []rowView
	Forest  *forest // a column of intervals, or none
}

type rowView struct {
	Name  string
	Sub   bool // it belongs to the row above
	Cells []cellView
	Mark  *mark
}

// cellView is a value, and the smaller text behind it.
type cellView struct{ Text, More string }

// Fine reports whether the column is left out on phones, which have no room for it.
func (c cellView) Fine() bool { return c.Text == "SMD" }

// tables returns the tables of a protected answer, with labels instead of names.
func tables(a analysis.Answer, d *table.Dictionary, sds map[string]float64) (list []tableView) {
	switch {
	case len(a.Table) > 0:
		list = []tableView{groupsTable(a, d)}
	case len(a.Terms) > 0:
		if t := termsTable(a, d, sds); len(t.Rows) > 0 {
			list = append(list, t)
		}
		for _, s := range a.Splines {
			if s.Curve != nil {
				list = append(list, gridTable("Effect of "+plain.Label(splineVariable(s), d), splineGrid(s, a, d)))
			}
		}
	case len(a.Counts) > 0:
		list = []tableView{countsTable(a, d)}
	case len(a.Curve) > 0:
		add := func(caption string, g grid) { list = append(list, gridTable(caption, g)) }
		add(curveKind(a).caption, curve(a, d))
		if len(a.Median) > 0 {
			add("Medians", medians(a, d))
		}
	}
	return list
}

// gridTable returns a grid whose first column names the rows.
func gridTable(caption string, g grid) tableView {
	t := tableView{Caption: caption, Head: cells(g[0][1:])}
	for _, row := range g[1:] {
		t.Rows = append(t.Rows, rowView{Name: row[0], Cells: cells(row[1:])})
	}
	return t
}

// cells separates each value from the text in brackets behind it.
func cells(texts []string) (list []cellView) {
	for _, text := range texts {
		c := cellView{Text: text}
		if at := strings.IndexAny(text, "(["); at > 0 {
			c = cellView{strings.TrimSpace(text[:at]), text[at:]}
		}
		list = append(list, c)
	}
	return list
}

// groupsTable returns a Table 1. A category of two levels has one row.
func groupsTable(a analysis.Answer, d *table.Dictionary) tableView {
	asked := plain.Read(a.Question, d)
	g := baseline(a, d)
	t := tableView{Caption: baselineKind.caption}
	sizes := groupSizes(a.Table)
	t.Groups = len(g[0]) - 2 - len(comparisonHead(a)) // without the columns of the names and of all patients

	for i, name := range g[0][1:] {
		c := cellView{Text: name}
		switch {
		case a.Privacy != nil: // the counts of each variable add up to another size
		case i < t.Groups:
			c.More = sized(sizes[name])
		case i == t.Groups:
			c.More = sized(sizes[""])
		}
		t.Head = append(t.Head, c)
	}

	if t.Groups > 0 && asked.By != "" {
		t.Group = words.Capital(asked.By)
	}
	for _, row := range g[1:] {
		for len(row) <= len(t.Head) {
			row = append(row, "")
		}
		t.Rows = append(t.Rows, rowView{Name: strings.TrimSpace(row[0]), Sub: strings.HasPrefix(row[0], " "), Cells: cells(row[1:])})
	}
	t.joinPairs()
	return t
}

// joinPairs puts a category of two levels into one row, that of the second level: "Sex: male, n (%)".
func (t *tableView) joinPairs() {
	const share = ", n (%)"
	var rows []rowView
	for i := 0; i < len(t.Rows); i++ {
		row := t.Rows[i]
		end := i + 1
		for end < len(t.Rows) && t.Rows[end].Sub && t.Rows[end].Name != "missing" {
			end++
		}
		// end == i+3: the category's own row is followed by exactly two levels.
		if name, category := strings.CutSuffix(row.Name, share); category && end == i+3 {
			second := t.Rows[i+2]
			copy(row.Cells, second.Cells[:t.Groups+1]) // p and SMD stay
			row.Name = name + ": " + second.Name + share
			i += 2
		}
		rows = append(rows, row)
	}
	t.Rows = rows
}

// groupSizes returns how many patients each group has; "" stands for all. It uses the first variable of which all counts may be
// shown.
func groupSizes(all []analysis.Cell) map[string]*analysis.Count {
	for from := 0; from < len(all); {
		to := from
		sizes := map[string]*analysis.Count{}
		hidden := false
		for ; to < len(all) && all[to].Variable == all[from].Variable; to++ {
			c := all[to]
			hidden = hidden || c.N < 0 || c.Missing < 0 // suppressed counts are negative
			if sizes[c.Group] == nil {
				sizes[c.Group] = new(analysis.Count)
			}
			*sizes[c.Group] += c.N
			if c.Level == all[from].Level {
				*sizes[c.Group] += c.Missing // the same at each level
			}
		}
		if !hidden {
			return sizes
		}
		from = to
	}
	return nil
}

// sized writes the size of a group, or nothing if it is suppressed.
func sized(n *analysis.Count) string {
	if n == nil {
		return ""
	}
	return words.Thousands(int(*n))
}

// countsTable returns a crosstab.
func countsTable(a analysis.Answer, d *table.Dictionary) tableView {
	asked := plain.Read(a.Question, d)
	t := gridTable("Patients", crosstab(a))
	t.Groups = len(t.Head)
	if len(asked.Of) > 1 {
		t.Caption = "Patients by " + asked.Of[0]
		t.Group = words.Capital(asked.Of[1])
	}
	return t
}

// termsTable returns a row for each item, without the intercept, and draws the intervals.
func termsTable(a analysis.Answer, d *table.Dictionary, sds map[string]float64) tableView {
	ratio := a.Terms[0].Ratio
	t := tableView{Caption: linearKind.caption, Head: []cellView{{"Difference", "(95 % interval)"}, {Text: "p"}}}
	if ratio != "" {
		t.Caption = ratios[ratio].caption
		t.Head[0].Text = words.Capital(ratio + " ratio")
	}
	isWidened := widening(a.Terms[0]) != ""
	if isWidened {
		t.Head = append(t.Head, cellView{Text: words.Capital(wideningHead)})
	}

	var drawn []analysis.Term
	for _, x := range a.Terms {
		// In a multinomial model, a term begins with the level of the outcome.
		term := strings.TrimPrefix(x.Term, x.Level+":")

		// Leave out the intercept, the columns of splines, and terms on another scale, such as thresholds.
		if term == interceptTerm && len(a.Terms) > 1 || isSplineColumn(x.Term, a) || x.Ratio != ratio {
			continue
		}
		name, times := termRow(term, x, a.Reference, d, sds)
		if x.Level != "" {
			name = words.Capital(x.Level) + ": " + name
		}
		x = scaled(x, times)
		drawn = append(drawn, x)
		value := effectOf(x)
		row := []cellView{{digits(value[0], 3), between(value[1], value[2])}, {Text: probability(pValueOf(x))}}
		if isWidened {
			row = append(row, cellView{Text: widening(x)})
		}
		t.Rows = append(t.Rows, rowView{Name: name, Cells: row})
	}

	if drawn != nil {
		t.addForest(drawn)
	}
	return t
}

// effectOf returns a coefficient with its confidence interval, as a ratio where it is one.
func effectOf(t analysis.Term) [3]analysis.Number {
	if t.Ratio != "" {
		return t.Ratios()
	}
	return [3]analysis.Number{t.Estimate, t.ConfLow, t.ConfHigh}
}

// between returns an interval in brackets, or an empty text.
func between(low, high analysis.Number) string {
	if text := interval(low, high, 3); text != none {
		return "(" + text + ")"
	}
	return ""
}

// termRow returns the label of a coefficient and its number of units: "Sex: male, compared with female", or "Age, per 10 years".
func termRow(name string, t analysis.Term, references map[string]string, d *table.Dictionary,
	sds map[string]float64) (text string, times float64) {
	if d == nil {
		return name, 1
	}

	times = readableUnits(t)
	if v := d.Find(name); v != nil && len(v.Levels) == 0 {
		if sds[name] > 0 {
			times = perUnits(sds[name])
		}
		return words.Capital(plain.Label(name, d)) + ", per " + units(times, v.Unit), times
	}

	for _, v := range d.Variables {
		if level, ok := strings.CutPrefix(name, v.Name); ok && slices.Contains(v.Levels, level) {
			reference := cmp.Or(references[v.Name], v.Levels[0])
			return fmt.Sprintf("%s: %s, compared with %s", words.Capital(plain.Label(v.Name, d)), level, reference), 1
		}
	}

	if times != 1 {
		return termName(name, d) + ", per " + units(times, ""), times
	}
	return termName(name, d), 1
}

// readableUnits returns the power of ten per which the ratio of a number is shown. It is 1 unless the ratio per unit would be
// printed as 1.00 from end to end, or as an astronomical number.
func readableUnits(t analysis.Term) float64 {
	// size is about the end of the confidence interval that is farther from 0. Factors is the JSON of the term's factors, among which
	// one with a variable and no level is numeric.
	size := math.Abs(float64(t.Estimate)) + 2*float64(t.StdError)
	isNumber := strings.Count(t.Factors, `"variable"`) > strings.Count(t.Factors, `"level"`)
	if t.Ratio == "" || !isNumber || strings.Contains(t.Term, "ns(") || !(size > 0 && size < 0.005 || size > 20) {
		return 1
	}

	return math.Pow(10, -math.Ceil(math.Log10(size)))
}

// perUnits returns the power of ten nearest to a variable's standard deviation.
func perUnits(sd float64) float64 {
	return math.Pow(10, math.Round(math.Log10(sd)))
}

// scaled returns the coefficient for several units instead of one.
func scaled(x analysis.Term, times float64) analysis.Term {
	for _, value := range []*analysis.Number{&x.Estimate, &x.StdError, &x.ConfLow, &x.ConfHigh} {
		*value *= analysis.Number(times)
	}
	return x
}

// units writes what follows "per": "10 years", or the singular "year" for one unit.
func units(times float64, unit string) string {
	unit = cmp.Or(unit, "units")
	if times != 1 {
		return short(analysis.Number(times), 3) + " " + unit
	}
	if one, many := strings.CutSuffix(unit, "s"); many && len(one) > 1 {
		return one
	}
	return unit
}

// standardDeviations returns those of the numbers over all patients, where a Table 1 has them.
func standardDeviations(answers []analysis.Answer) map[string]float64 {
	all := map[string]float64{}
	for _, a := range answers {
		for _, c := range a.Table {
			if c.Group == "" && c.SD != nil {
				all[c.Variable] = float64(*c.SD)
			}
		}
	}
	return all
}
