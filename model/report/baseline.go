package report

import (
	"cmp"
	"math"
	"slices"
	"time"

	"consilium/model/analysis"
	"consilium/model/table"
)

// baseline returns a Table 1. It has a column for each group, then one for all patients, then the tests.
func baseline(a analysis.Answer, d *table.Dictionary) grid {
	var groups []string
	for _, c := range a.Table {
		if c.Group != "" && !slices.Contains(groups, c.Group) {
			groups = append(groups, c.Group)
		}
	}
	// Cells of the group "" describe all patients.
	groups = append(groups, "")
	head := append([]string{""}, groups[:len(groups)-1]...)
	g := grid{slices.Concat(head, []string{"all"}, comparisonHead(a))}
	for from := 0; from < len(a.Table); {
		to := from
		for to < len(a.Table) && a.Table[to].Variable == a.Table[from].Variable {
			to++
		}
		g = append(g, variable(a.Table[from:to], groups, a, d)...)
		from = to
	}
	return g
}

// comparisonHead names the columns that compare the groups. With noise there are no tests.
func comparisonHead(a analysis.Answer) []string {
	switch {
	case len(a.Tests) == 0:
		return nil
	case a.Privacy != nil:
		return []string{"SMD"}
	}
	return []string{"p", "SMD"}
}

// variable returns the rows of one variable in a Table 1: its mean and median, or a row for each level.
func variable(cells []analysis.Cell, groups []string, a analysis.Answer, d *table.Dictionary) grid {
	name := cells[0].Variable
	line := func(label, level string, show func(analysis.Cell) string) []string {
		row := []string{label}
		for _, group := range groups {
			i := slices.IndexFunc(cells, func(c analysis.Cell) bool { return c.Group == group && c.Level == level })
			row = append(row, show(cells[i]))
		}
		return row
	}

	behind, whole := decimalsFor(cells)
	decimal := func(x analysis.Number) string { return fixed(x, behind) }
	mean := decimal
	value := func(x analysis.Number) string { return fixed(x, max(behind, quartileDigits(cells))) }
	if whole {
		value = func(x analysis.Number) string { return fixed(x, 0) }
	}
	if d != nil && d.Find(name) != nil && d.Find(name).Date {
		mean = day
		value = day
	}

	var g grid
	if cells[0].Level == "" {
		g = grid{
			line(label(name, d)+", mean (SD)", "", func(c analysis.Cell) string {
				if c.Mean == nil {
					return c.N.String() + " patients"
				}
				return mean(*c.Mean) + " (" + decimal(*c.SD) + ")"
			}),
			line("  median [quartiles]", "", func(c analysis.Cell) string {
				if c.Median == nil {
					return ""
				}
				return value(*c.Median) + " [" + value(*c.Q1) + " to " + value(*c.Q3) + "]"
			}),
		}
		if a.Privacy != nil { // there are no quartiles
			g[1] = line("  their errors from noise (95 %)", "", margins)
		}
	} else {
		g = grid{append([]string{label(name, d) + ", n (%)"}, make([]string, len(groups))...)}
		for _, c := range cells {
			if c.Group == "" {
				g = append(g, line("  "+c.Level, c.Level, share))
			}
		}
	}
	if slices.ContainsFunc(cells, func(c analysis.Cell) bool { return c.Missing != 0 }) {
		g = append(g, line("  missing", cells[0].Level, missingCount))
	}

	for _, t := range a.Tests {
		if t.Variable == name {
			pAndSMD := compared(t)
			g[0] = append(g[0], pAndSMD[len(pAndSMD)-len(comparisonHead(a)):]...)
			if t.Kruskal != nil { // beside the medians
				g[1] = append(g[1], probability(*t.Kruskal), "")
			}
		}
	}
	return g
}

// margins returns that of the mean, and in brackets that of the standard deviation, as far as they are known.
func margins(c analysis.Cell) string {
	isKnown := func(margin *analysis.Number) bool { return margin != nil && !math.IsNaN(float64(*margin)) }
	switch {
	case !isKnown(c.MeanMargin):
		return ""
	case !isKnown(c.SDMargin):
		return "±" + digits(*c.MeanMargin, 2)
	}
	return "±" + digits(*c.MeanMargin, 2) + " (±" + digits(*c.SDMargin, 2) + ")"
}

// missingCount writes only an upper limit where noise explains the count.
func missingCount(c analysis.Cell) string {
	if c.MissingLimit > 0 {
		return "≤" + c.MissingLimit.String()
	}
	return c.Missing.String()
}

// decimalsFor returns the decimals for a numeric variable: at least one, and enough for two significant digits of the overall standard
// deviation, but none if that is 100 or more. whole says that all quartiles are integers, and need no decimals.
func decimalsFor(cells []analysis.Cell) (behind int, whole bool) {
	sd := 1.
	whole = true
	for _, c := range cells {
		if c.Group == "" && c.SD != nil && *c.SD > 0 {
			sd = float64(*c.SD)
		}
		for _, x := range []*analysis.Number{c.Q1, c.Median, c.Q3} {
			whole = whole && (x == nil || math.IsNaN(float64(*x)) || float64(*x) == math.Trunc(float64(*x)))
		}
	}
	if sd >= 100 {
		return 0, whole
	}
	return max(1, 1-int(math.Floor(math.Log10(sd)))), whole
}

// quartileDigits returns the decimals that the quartiles of a skewed variable need, such as a troponin, whose standard deviation comes
// from a few large values. They give two digits to the distance between the quartiles, or to the median if those are equal.
func quartileDigits(cells []analysis.Cell) (behind int) {
	all := slices.IndexFunc(cells, func(c analysis.Cell) bool { return c.Group == "" && c.SD != nil })
	for _, c := range cells {
		if all < 0 || c.Median == nil {
			continue
		}
		if spread := math.Abs(float64(cmp.Or(*c.Q3-*c.Q1, *c.Median))); spread > 0 && spread < float64(*cells[all].SD)/2 {
			behind = max(behind, 1-int(math.Floor(math.Log10(spread))))
		}
	}
	return behind
}

// day returns a date. Tables count dates in days since 1970-01-01.
func day(x analysis.Number) string {
	if math.IsNaN(float64(x)) {
		return none
	}
	return time.Unix(int64(math.Round(float64(x)))*24*60*60, 0).UTC().Format(time.DateOnly)
}

func share(c analysis.Cell) string {
	if c.Percent == nil {
		return c.N.String()
	}
	return c.N.String() + " (" + fixed(*c.Percent, 1) + ")"
}

// compared returns the cells for p and the standardised mean difference (SMD).
func compared(t analysis.Comparison) []string {
	p := none
	smd := none
	// A category has the χ² test, and a number Welch's.
	for _, test := range []*analysis.Number{t.ChiSq, t.Welch} {
		if test != nil {
			p = probability(*test)
		}
	}
	if t.SMD != nil {
		smd = fixed(*t.SMD, 2)
	}
	return []string{p, smd}
}
