package design

import (
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/table"
)

// InteractionGroups returns the groups of patients that interactions distinguish: each combination of levels, reference levels
// included, and within it each numeric variable of the term. The intervals of splines follow.
func (d *Design) InteractionGroups() (groups []engine.Group) {
	for _, term := range d.Terms {
		var categories, numbers []*table.Variable
		for _, f := range term {
			if v := d.Factors[f].Variable; v.Levels == nil {
				numbers = append(numbers, v)
			} else {
				categories = append(categories, v)
			}
		}

		if len(term) < 2 || categories == nil {
			continue
		}

		for _, g := range engine.CrossedGroups(categories...) {
			if len(categories) > 1 {
				groups = append(groups, g)
			}
			for _, v := range numbers {
				groups = append(groups, engine.Group{Levels: g.Levels, Number: v})
			}
		}
	}
	return append(groups, d.knotGroups()...)
}

// StrataGroups returns the groups that several further strata make together.
func (d *Design) StrataGroups() []engine.Group {
	if len(d.Strata) < 2 {
		return nil
	}
	return engine.CrossedGroups(d.Strata...)
}

// knotGroups returns the intervals of each spline, within each combination of the levels that it interacts with.
func (d *Design) knotGroups() (groups []engine.Group) {
	for _, term := range d.Terms {
		var categories []*table.Variable
		for _, f := range term {
			if v := d.Factors[f].Variable; v.Levels != nil {
				categories = append(categories, v)
			}
		}

		for _, f := range term {
			for _, interval := range d.Factors[f].intervals {
				for _, g := range engine.CrossedGroups(categories...) {
					groups = append(groups, engine.Group{Levels: g.Levels, Number: d.Factors[f].Variable, Interval: interval})
				}
			}
		}
	}
	return groups
}

// Contrast returns the linear combination of the coefficients that is the simple effect of factor f among a group: level at against
// the reference level, or with at = asNumber an increase by one unit.
func (d *Design) Contrast(f, at int, among engine.Group) []float64 {
	times := make([]float64, len(d.Columns))
	for i, c := range d.Columns {
		if !slices.Contains(c.Factors, f) {
			continue
		}

		times[i] = 1
		for j, other := range c.Factors {
			factor := d.Factors[other]
			code := c.levels[j]
			switch {
			case other != f:
				own := slices.IndexFunc(among.Levels, func(l engine.Level) bool { return l.Variable == factor.Variable })
				times[i] *= factor.coded(code, float64(among.Levels[own].Index))
			case at != asNumber:
				times[i] *= factor.coded(code, float64(at)) - factor.coded(code, float64(factor.UsedLevels()[0]))
			}
		}
	}

	return times
}
