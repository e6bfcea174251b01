package analysis

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/disclosure"
	"consilium/model/formula"
	"consilium/model/table"
)

// A natural spline has one coefficient more than it has intervals between and beyond its inner knots, so it can follow a single
// patient who is alone in one. Each interval is therefore a group of the disclosure rules. The two outer ones also need patients
// who differ from their commonest value, which determines the remaining coefficient.

// knotInterval is the range between two neighbouring inner knots, or beyond the first or the last.
type knotInterval struct {
	name      string                      // of the variable, or of the function of it, on whose scale the knots are
	transform func(value float64) float64 // that function
	low, high float64                     // infinite beyond the outer knots
}

const knotAdvice = "take fewer knots, or move them to where more patients are"

func (k *knotInterval) isInner() bool { return !math.IsInf(k.low, 0) && !math.IsInf(k.high, 0) }

// contains reports whether a value of the variable is in the interval. Patients at a knot belong to the interval below it, and
// those at the last knot to both sides.
func (k *knotInterval) contains(value float64) bool {
	x := k.transform(value)
	return x <= k.high && (x > k.low || x == k.low && !k.isInner())
}

func (k *knotInterval) String() string {
	switch {
	case k.isInner():
		return fmt.Sprintf("%s between the knots %v and %v", k.name, k.low, k.high)
	case math.IsInf(k.low, 0):
		return fmt.Sprintf("%s below the knot %v", k.name, k.high)
	}
	return fmt.Sprintf("%s above the knot %v", k.name, k.low)
}

// intervals returns those of the spline's inner knots. There are none until the knots are known.
func (n splineTerm) intervals() (list []*knotInterval) {
	if len(n.knots) == 0 {
		return nil
	}

	edges := slices.Concat([]float64{math.Inf(-1)}, n.knots, []float64{math.Inf(1)})
	for i, high := range edges[1:] {
		list = append(list, &knotInterval{name: n.inner.name, transform: n.inner.at, low: edges[i], high: high})
	}
	return list
}

// knotGroups returns the intervals of each spline, within each combination of the levels that it interacts with.
func (d *design) knotGroups() (groups []group) {
	for _, term := range d.terms {
		var categories []*table.Variable
		for _, f := range term {
			if v := d.factors[f].variable; v.Levels != nil {
				categories = append(categories, v)
			}
		}

		for _, f := range term {
			for _, interval := range d.factors[f].intervals {
				for _, g := range crossedGroups(categories...) {
					groups = append(groups, group{levels: g.levels, number: d.factors[f].variable, interval: interval})
				}
			}
		}
	}
	return groups
}

// splitIntervals separates the intervals of splines from the other groups.
func splitIntervals(groups []group) (others, intervals []group) {
	for _, g := range groups {
		if g.interval == nil {
			others = append(others, g)
		} else {
			intervals = append(intervals, g)
		}
	}
	return others, intervals
}

// foundIntervals returns the groups that have to be counted once the knots were placed at percentiles, which is after the
// question's other groups were counted.
func (c splineModel) foundIntervals(state State) []group {
	if c.call.Exact || !slices.ContainsFunc(c.splines, func(n splineTerm) bool { return n.knots == nil && n.df > 1 }) {
		return nil
	}

	spec, err := c.read(c.withKnots(c.placed(state), -1, formula.Expr{}))
	if err != nil {
		return nil
	}
	_, intervals := splitIntervals(spec.groups)
	return intervals
}

// sparseInterval returns the reason to refuse a spline with too few patients between the knots that were found, or "".
func (c splineModel) sparseInterval(state State) string {
	if state["knot intervals"] == nil {
		return ""
	}

	for i, g := range c.foundIntervals(state) {
		if disclosure.SizeAt(state["knot intervals"], i).Shows(true) {
			return fmt.Sprintf("%s concerns too few patients: whichever hospital's are taken away, %d must be left at %d others; %s", g,
				disclosure.FewestPatients, disclosure.FewestHospitals-1, knotAdvice)
		}
	}
	return ""
}

// intervalsStep counts the patients between the knots that were found, once.
func (c splineModel) intervalsStep(state State) Step {
	if state["knot intervals"] != nil {
		return Step{}
	}

	groups := c.foundIntervals(state)
	return storeCounts("knot intervals", disclosure.Steps*len(groups), func(rows *table.Table) (part []float64) {
		for _, g := range groups {
			part = append(part, disclosure.SizeOf(g.count(rows), true)...)
		}
		return part
	})
}
