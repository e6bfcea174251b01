package table

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
)

// This file doubts the unit of a number. A range shows a smaller unit, but one that reaches down to zero admits a larger, and a private
// draft has none. So the draft for a network also states each number's magnitude.

// A magnitude is within a factor of 1.9 of the drafter's median, so a tenfold unit exceeds maxMedianRatio.
const (
	maxMedianRatio = 5 // between a hospital's median and the magnitude
	maxBulkRatio   = 3 // between the magnitude and the nearer end of nine in ten values, which spares a skewed marker
	minNearbyRatio = 2 // between a hospital's median and the typical one of a rehearsal, as between pounds and kilograms
	maxSpread      = 7 // between the ninth and the first decile; beyond it, real hospitals' medians differ as much as units do
)

// sizesOf returns the sorted absolute values of the measurements among some numbers.
func sizesOf(values []float64) (sizes []float64) {
	const maxSampled = 10_000

	for row := 0; row < len(values); row += 1 + len(values)/maxSampled {
		if x := values[row]; !math.IsNaN(x) && !codeLike[x] {
			sizes = append(sizes, math.Abs(x))
		}
	}
	slices.Sort(sizes)
	return sizes
}

// areFewWhole reports whether sorted sizes have at most so many distinct values, all whole, as codes or the ages of children have.
func areFewWhole(sizes []float64, most int) bool {
	distinct := slices.Compact(slices.Clone(sizes))
	return len(distinct) <= most && !slices.ContainsFunc(distinct, func(x float64) bool { return x != math.Trunc(x) })
}

// bulk has the first, fifth and ninth decile of a number's sizes.
type bulk struct{ low, median, high float64 }

// draftMagnitude sets the nearest of …, 0.3, 1, 3, 10, … to the median of the tables' medians, unless the draft needs or has none.
func (d *drafter) draftMagnitude(v *Variable, opened []*loader) {
	if v.IsNumbering() || !d.options.ListsCodes && len(opened) < 2 {
		return
	}

	var bulks []bulk
	for _, o := range opened {
		if b := o.tellingBulk(o.byName[v.Name].plain); b.median > 0 {
			bulks = append(bulks, b)
		}
	}
	if 2*len(bulks) <= len(opened) {
		return
	}

	slices.SortFunc(bulks, func(a, b bulk) int { return cmp.Compare(a.median, b.median) })
	typical := bulks[len(bulks)/2]
	halves := int(math.Round(2 * math.Log10(typical.median)))
	v.Magnitude = tidy(math.Pow10(halves>>1) * float64(1+2*(halves&1)))
	if len(opened) > 1 {
		v.typical = typical
	}
}

// tellingBulk returns the bulk of a column's measurements, or zeros if it says little about other hospitals: the column is absent, few
// patients have a value, or the values are codes or skewed.
func (o *loader) tellingBulk(in *input) bulk {
	if in == nil || !isNotable(len(in.values)-CountValues(in.values, math.IsNaN), len(in.values)) {
		return bulk{}
	}

	patients := map[uint64]bool{}
	for row := 0; row < len(in.values) && len(patients) < minPrivateSharers; row++ {
		if x := in.values[row]; !math.IsNaN(x) && !codeLike[x] {
			patients[o.sheet.patients.patientAt(o.lines[row])] = true
		}
	}
	sizes := sizesOf(in.values)
	if len(patients) < minPrivateSharers || areFewWhole(sizes, maxNumberedCodes) {
		return bulk{}
	}

	low, median, high := bulkOf(sizes)
	if high > maxSpread*low {
		return bulk{}
	}
	return bulk{low, median, high}
}

// bulkOf returns the first, fifth and ninth decile of some sorted sizes.
func bulkOf(sizes []float64) (low, median, high float64) {
	n := len(sizes)
	return sizes[n/10], sizes[n/2], sizes[n-1-n/10]
}

// doubtUnit asks about a number whose values, as they were before any rounding or replacement, seem to have another unit.
func (o *loader) doubtUnit(t *target, values []float64) {
	v := t.variable
	isDecided := slices.ContainsFunc(o.report.Findings, func(f Finding) bool { return f.Variable == t.name && f.isOutOfRange && f.Decide })
	if isDecided || v.IsNumbering() || v.NamesOnlyCentres(true) || slices.Contains(o.mapping.confirmed(t.name), confirmedUnit) {
		return
	}

	sign := t.describeOtherScale(sizesOf(values))
	if sign == "" && (t.treatment == asInput || t.treatment == asQuantity) {
		sign = v.describeFarValues(values)
	}
	if sign == "" {
		return
	}

	conversion := "…"
	if t.plain != nil {
		conversion = "`" + t.plain.name + "` * …"
	}
	o.doubt(Finding{
		Variable: t.name,
		Message:  sign,
		Hint: fmt.Sprintf(`if that is another unit, write column.%s = %s in table.toml, or "" to do without it. If the values are right, `+
			"write %s", tomlKey(t.name), tomlText(conversion), o.mapping.confirmLine(t.name, confirmedUnit)),
	})
}

// describeOtherScale says how the sizes of a hospital's values depart from those that the dictionary expects, or returns "".
func (t *target) describeOtherScale(sizes []float64) string {
	v := t.variable
	n := len(sizes)
	if n < minToJudge/2 {
		return ""
	}
	low, median, high := bulkOf(sizes)

	// Creatinine in mg/dl fits a range of 0 to 900 µmol/l, but not its step.
	isFiner := func(x float64) bool { return math.Abs(math.Remainder(x, v.Step)) > v.Step/100 }
	isAtBottom := v.Range[0] >= 0 && 50*high < v.Range[1]

	switch m, other := v.Magnitude, v.typical; {
	case m > 0 && median > maxMedianRatio*m && low > maxBulkRatio*m:
		return "its values are far above the dictionary's magnitude of " + plainNumber(m)
	case m > 0 && maxMedianRatio*median < m && maxBulkRatio*high < m && !areFewWhole(sizes, maxDraftedLevels):
		return "its values are far below the dictionary's magnitude of " + plainNumber(m)
	case other.median > 0 && n >= minToJudge && !areFewWhole(sizes, maxDraftedLevels) &&
		(median > minNearbyRatio*other.median && low > other.high || minNearbyRatio*median < other.median && high < other.low):
		return fmt.Sprintf("its values are about %s times those of the other tables, and hardly overlap with them",
			words.Significant(median/other.median, 2))
	case isAtBottom && median < 10*v.Step && 2*CountValues(sizes, isFiner) > n:
		return "its values lie at the very bottom of the range, and are finer than the step of " + plainNumber(v.Step)
	}
	return ""
}

// describeFarValues says that most values lie outside the range, or that over a tenth lie beyond it by more than its width. Otherwise it
// returns "".
func (v *Variable) describeFarValues(values []float64) string {
	width := v.Range[1] - v.Range[0]
	var present, outside, far int
	for _, x := range values {
		if math.IsNaN(x) || x != 0 && codeLike[x] {
			continue
		}
		present++
		if distance := max(v.Range[0]-x, x-v.Range[1]); distance > 0 {
			outside++
			if distance > width {
				far++
			}
		}
	}

	if outside < minSharers || 2*outside <= present && (far < minSharers || !isNotable(far, present)) {
		return ""
	}
	return fmt.Sprintf("%s of %s values lie outside the range, %s to %s", words.Thousands(outside), words.Thousands(present),
		plainNumber(v.Range[0]), plainNumber(v.Range[1]))
}
