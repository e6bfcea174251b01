package screening

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat"

	"consilium/model/table"
)

// This file says when one input nearly decides an outcome. For classes, it takes the best rule on that input as a diagnostic test for each
// class, and measures Youden's index: sensitivity + specificity − 1. The strongest honest predictors, such as the size of a tumour's
// cells for malignancy, reach about 0.87.

const (
	minYoudenOfNumber   = 0.95 // higher, because the best of many cut-offs flatters the input
	minYoudenOfCategory = 0.9

	// A consequence of an event, such as a cause of death, may be incomplete. It shows as values that only that class has.
	minPrecision      = 0.98
	minShareOfAbsence = 0.5 // of the class, which has such values
	minShareOfLevels  = 0.75

	maxShareOfRare = 1.0 / 6 // of the rows, in the classes that a number need not separate

	minCorrelation = 0.98 // Spearman's, with a quantity

	minClass = 10 // rows on either side, below which a perfect rule may be chance
	minLevel = 5  // likewise, of a level; the smaller ones are pooled
)

// cell counts rows inside and outside a class.
type cell struct{ in, out float64 }

func (c cell) plus(other cell) cell { return cell{c.in + other.in, c.out + other.out} }

// crosstab has a cell for each value of an input, in ascending order.
type crosstab struct {
	cells []cell
	total cell
}

// tabulate counts the rows in which neither x nor the outcome is NaN.
func (y target) tabulate(x []float64, class float64) (t crosstab) {
	byValue := map[float64]cell{}
	for row, outcome := range y.values {
		switch {
		case math.IsNaN(x[row]) || math.IsNaN(outcome):
		case outcome == class:
			byValue[x[row]] = byValue[x[row]].plus(cell{in: 1})
		default:
			byValue[x[row]] = byValue[x[row]].plus(cell{out: 1})
		}
	}

	for _, value := range slices.Sorted(maps.Keys(byValue)) {
		t.cells = append(t.cells, byValue[value])
		t.total = t.total.plus(byValue[value])
	}
	return t
}

func (t crosstab) isLargeEnough() bool { return min(t.total.in, t.total.out) >= minClass }

// youden returns the index of a test that is positive in the rows of c. It is additive over cells.
func (t crosstab) youden(c cell) float64 { return c.in/t.total.in - c.out/t.total.out }

// bestInterval returns the largest index of a test that is positive inside an interval, or outside it. That is the range of the running
// sum, which is Kuiper's statistic.
func (t crosstab) bestInterval() float64 {
	var sum, lowest, highest float64
	for _, c := range t.cells {
		sum += t.youden(c)
		lowest = min(lowest, sum)
		highest = max(highest, sum)
	}
	return highest - lowest
}

// bestSubset returns the largest index of a test that is positive on any set of values.
func (t crosstab) bestSubset() (best float64) {
	for _, c := range t.cells {
		best += max(0, t.youden(c))
	}
	return best
}

// exclusiveShare returns the share of the class with values that hardly anybody else has. It is 0 for a class of over three quarters of
// the rows, such as the survivors, since a group without a rare event is nothing unusual.
func (t crosstab) exclusiveShare() (share float64) {
	if t.total.in > 3*t.total.out {
		return 0
	}
	for _, c := range t.cells {
		if c.in >= minPrecision*(c.in+c.out) {
			share += c.in / t.total.in
		}
	}
	return share
}

// isDecidedByGroups reports whether groups of rows single out any class.
func (y target) isDecidedByGroups(groups []float64, minShare float64) bool {
	return slices.ContainsFunc(y.classes, func(class float64) bool {
		t := y.tabulate(groups, class)
		return t.isLargeEnough() && (t.bestSubset() >= minYoudenOfCategory || t.exclusiveShare() >= minShare)
	})
}

func (y target) isDecidedByAbsence(x []float64) bool {
	isAbsent := make([]float64, len(x))
	for row, value := range x {
		if table.IsGap(value) {
			isAbsent[row] = 1
		}
	}
	return y.isDecidedByGroups(isAbsent, minShareOfAbsence)
}

func (y target) isDecidedByValue(v *table.Variable, x []float64) bool {
	switch {
	case y.classes == nil:
		return math.Abs(spearman(x, y.values)) >= minCorrelation
	case v.Levels != nil:
		return y.isDecidedByGroups(poolRareLevels(x), minShareOfLevels)
	}
	return y.isMarkedByValue(x) || y.withoutRareClasses().isSeparatedBy(x)
}

// isMarkedByValue reports whether a single value of a number tells a class from all others, as a placeholder for "not detected" does.
func (y target) isMarkedByValue(x []float64) bool {
	return slices.ContainsFunc(y.classes, func(class float64) bool {
		t := y.tabulate(x, class)
		return t.isLargeEnough() && slices.ContainsFunc(t.cells, func(c cell) bool { return math.Abs(t.youden(c)) >= minYoudenOfNumber })
	})
}

// isSeparatedBy reports whether each class has its own interval of a number. An honest measurement often separates one of several.
func (y target) isSeparatedBy(x []float64) (separates bool) {
	for _, class := range y.classes {
		if t := y.tabulate(x, class); t.isLargeEnough() {
			if separates = t.bestInterval() >= minYoudenOfNumber; !separates {
				break
			}
		}
	}
	return separates
}

// withoutRareClasses returns the outcome without its smallest classes, such as "invalid" beside negative and positive, which would
// hide that a number separates the others. Two classes always stay.
func (y target) withoutRareClasses() target {
	rows := map[float64]float64{}
	total := 0.0
	for _, class := range y.values {
		if !math.IsNaN(class) {
			rows[class]++
			total++
		}
	}

	y.classes = slices.SortedStableFunc(slices.Values(y.classes), func(a, b float64) int { return cmp.Compare(rows[a], rows[b]) })
	for spare := maxShareOfRare * total; len(y.classes) > 2 && rows[y.classes[0]] <= spare; y.classes = y.classes[1:] {
		spare -= rows[y.classes[0]]
	}

	y.values = slices.Clone(y.values)
	for row, class := range y.values {
		if !slices.Contains(y.classes, class) {
			y.values[row] = math.NaN()
		}
	}
	return y
}

// poolRareLevels returns a category with a further level for missing values, and one for all rare and unknown levels.
func poolRareLevels(x []float64) []float64 {
	const missing, rare = -1, -2

	rows := map[uint64]int{}
	for _, level := range x {
		rows[table.ValueBits(level)]++
	}

	pooled := slices.Clone(x)
	for row, level := range x {
		if table.IsGap(level) {
			pooled[row] = missing
		} else if table.IsInvalid(level) || rows[table.ValueBits(level)] < minLevel {
			pooled[row] = rare
		}
	}
	return pooled
}

// spearman returns the rank correlation of the complete pairs, or 0 if they are too few.
func spearman(x, y []float64) float64 {
	var xs, ys []float64
	for row := range y {
		if !math.IsNaN(x[row]) && !math.IsNaN(y[row]) {
			xs = append(xs, x[row])
			ys = append(ys, y[row])
		}
	}
	if len(xs) < 2*minClass {
		return 0
	}
	return stat.Correlation(midranks(xs), midranks(ys), nil)
}

// midranks returns the rank of each value. Ties share the mean of their ranks.
func midranks(values []float64) []float64 {
	sorted := slices.Sorted(slices.Values(values))
	ranks := make([]float64, len(values))
	for i, x := range values {
		below, _ := slices.BinarySearch(sorted, x)
		upTo, _ := slices.BinarySearch(sorted, math.Nextafter(x, math.Inf(1)))
		ranks[i] = float64(below+1+upTo) / 2
	}
	return ranks
}
