package result

import (
	"math"
	"slices"
)

// Protected returns the answer for readers. Counts below 5 are suppressed, with others from which they would follow. That protects
// patients from readers, and not from the hospitals that took part, which have seen the totals.
//
// An answer that was stored keeps the view that was stored with it: two ways of suppressing could together reveal a small count.
func (a Answer) Protected() Answer {
	switch {
	case a.isForReaders:
		return a
	case a.forReaders != nil:
		return *a.forReaders
	}

	if a.Rows != nil {
		rows := *a.Rows
		rows.Hides = true
		rows.Flow = rows.Flow.protected()
		a.Rows = &rows
	}
	if hasSmallCell(a.Counts) {
		a = a.withoutCells()
	}

	a.Table = slices.Clone(a.Table)
	for from := 0; from < len(a.Table); {
		to := from + 1
		for to < len(a.Table) && a.Table[to].Variable == a.Table[from].Variable {
			to++
		}
		protectVariable(a.Table[from:to])
		from = to
	}

	a.Balance = slices.DeleteFunc(slices.Clone(a.Balance), func(b Balance) bool { // shares would give hidden counts away
		return slices.ContainsFunc(a.Table, func(c Cell) bool { return c.Variable == b.Variable && c.N < 0 })
	})
	a.Calibration = protectedBins(a.Calibration)
	a.Events = nil // they follow from the curves that are shown
	if i := a.Imputation; i != nil {
		a.Imputation = &Imputation{i.M, i.Complete, map[string]Count{}}
		for name, n := range i.Filled {
			if a.Filled[name] = n.protected(); a.Filled[name] == Small {
				a.Complete = Withheld // all patients minus the complete ones would give the count away
			}
		}
	}

	if a.Intervals {
		return a.withoutSmallSteps().summarised()
	}

	a.Curve = slices.Clone(a.Curve)
	for i := range a.Curve {
		p := &a.Curve[i]
		p.Risk = p.Risk.protected()
		p.Event = p.Event.protected()
		p.Censor = p.Censor.protected()
	}
	a.Groups = protectedGroups(a.Groups, nil)
	return a.summarised()
}

// withoutCells suppresses the small cells of a contingency table. They could be computed from a statistic or an odds ratio, so these
// go, too. A p value stays, rounded to two digits.
func (a Answer) withoutCells() Answer {
	a.Counts = suppressed(a.Counts)
	a.Expected = nil
	a.OddsRatio = nil
	glance := map[string]Number{}
	for _, name := range []string{"nobs", "parameter"} {
		if x, ok := a.Glance[name]; ok {
			glance[name] = x
		}
	}

	if p, ok := a.Glance["p.value"]; ok {
		glance["p.value"] = twoDigits(p)
	}
	a.Glance = glance
	if a.Fisher != nil {
		a.Fisher = &OddsRatio{Estimate: undefined, Conf: []Number{undefined, undefined}, PValue: twoDigits(a.Fisher.PValue)}
	}
	return a
}

func twoDigits(x Number) Number {
	if !(x > 0) {
		return x
	}
	unit := math.Pow(10, math.Floor(math.Log10(float64(x)))-1)
	return Number(math.Round(float64(x)/unit) * unit)
}

// protected hides a count between 1 and 4.
func (n Count) protected() Count {
	if n > 0 && n < MinCount {
		return Small
	}
	return n
}

// isSmall reports whether a count is known to be below 5. One that is withheld for another reason may be of any size.
func (n Count) isSmall() bool { return n < MinCount && n != Withheld }

// protectVariable hides the figures of a variable of Table 1. The levels of a category are the rows of a crosstab with the
// groups, whose last column is all patients.
func protectVariable(cells []Cell) {
	protectMissing(cells)
	for i := range cells {
		c := &cells[i]
		if c.Level != "" {
			continue
		}
		if c.N.isSmall() {
			*c = Cell{
				Variable: c.Variable,
				Group:    c.Group,
				N:        Small,
				Missing:  c.Missing,
			}
		} else if c.Missing < 0 {
			// N plus Missing is the size of the group, so N would give a hidden Missing away.
			c.N = Withheld
		}
	}

	if cells[0].Level == "" {
		return
	}

	columns := 0
	for columns < len(cells) && cells[columns].Level == cells[0].Level {
		columns++
	}

	var counts [][]Count
	for from := 0; from < len(cells); from += columns {
		row := make([]Count, columns)
		for j := range row {
			row[j] = cells[from+j].N
		}
		counts = append(counts, row)
	}

	for i, row := range suppressed(counts) {
		for j, n := range row {
			c := &cells[i*columns+j]
			if n < 0 {
				c.N = n
				c.Percent = nil
			}
		}
	}
}

// protectMissing hides in how few patients of a group a variable is missing. The groups add up to all patients.
func protectMissing(cells []Cell) {
	columns := 0
	for columns < len(cells) && cells[columns].Level == cells[0].Level {
		columns++
	}

	var some []*Count
	for i := range cells[:columns] {
		if c := &cells[i]; c.Missing > 0 {
			c.Missing = c.Missing.protected()
			some = append(some, &c.Missing)
		}
	}

	suppressComplement(len(some), func(i int) *Count { return some[i] })
	for i := range cells {
		cells[i].Missing = cells[i%columns].Missing
	}
}

// hasSmallCell reports whether a table has a cell that is below MinCount, 0 included, or already suppressed, and so negative.
func hasSmallCell(counts [][]Count) bool {
	return slices.ContainsFunc(counts, func(row []Count) bool {
		return slices.ContainsFunc(row, func(n Count) bool { return n < MinCount })
	})
}

// suppressed returns a table in which each count below 5 is suppressed. Complementary suppression then hides further cells, until no row
// or column has exactly one hidden cell, which would follow from its total.
func suppressed(counts [][]Count) [][]Count {
	shown := make([][]Count, len(counts))
	for i, row := range counts {
		shown[i] = slices.Clone(row)
		for j, n := range row {
			if n.isSmall() {
				shown[i][j] = Small
			}
		}
	}

	for again := true; again; {
		again = false
		for i := range shown {
			again = suppressComplement(len(shown[i]), func(j int) *Count { return &shown[i][j] }) || again
		}
		for j := range shown[0] {
			again = suppressComplement(len(shown), func(i int) *Count { return &shown[i][j] }) || again
		}
	}

	return shown
}

// suppressComplement suppresses the smallest remaining count where exactly one is suppressed, and reports whether it did.
func suppressComplement(n int, at func(int) *Count) bool {
	gone := 0
	least := Count(math.Inf(1))
	for i := range n {
		if c := *at(i); c < 0 {
			gone++
		} else {
			least = min(least, c)
		}
	}

	if gone != 1 || math.IsInf(float64(least), 1) {
		return false
	}

	for i := range n {
		if *at(i) == least {
			*at(i) = Withheld
			break
		}
	}
	return true
}
