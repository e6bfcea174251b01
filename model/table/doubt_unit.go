package table

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
)

// This file doubts the unit of a number. A range shows a smaller unit, but one that reaches down to zero admits a larger, and a private
// draft has none. So the draft for a network also states each number's magnitude.

// A rough magnitude has one significant digit, and a drafted one is within a factor of 1.9 of the median. So a tenfold unit exceeds
// maxMedianRatio.
const (
	maxMedianRatio = 5 // between a hospital's median and the magnitude
	maxBulkRatio   = 3 // between the magnitude and the nearer end of nine in ten values, which spares a skewed marker
	maxSpread      = 7 // between the ninth and the first decile; beyond it, real hospitals' medians differ as much as units do
)

// A fine magnitude has two digits, and is within 15 % of the median. It shows a unit as near as pounds are to kilograms, but only for a
// narrow measurement: the medians of scores and markers differ twofold between wards.
const (
	maxFineBulkRatio = 1.2 // as maxBulkRatio
	maxNarrowSpread  = 3   // as maxSpread
)

// fineMagnitudes are the middles of ten equal parts of a decade. None is round, so that a rough magnitude is never taken for one of them.
var fineMagnitudes = [10]float64{1.1, 1.4, 1.8, 2.2, 2.8, 3.5, 4.5, 5.6, 7.1, 8.9}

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

// areSerial reports whether sorted sizes number rows or patients: they are whole and all different, although they lie close together.
func areSerial(sizes []float64) bool {
	n := len(sizes)
	low, high := sizes[0], sizes[n-1]
	isClose := high-low < float64(3*n) || high < 1.1*low
	return isClose && areFewWhole(sizes, n) && !areFewWhole(sizes, n-1)
}

// bulk has the first, fifth and ninth decile of a number's sizes.
type bulk struct{ low, median, high float64 }

func (b bulk) isNarrow() bool { return b.high <= maxNarrowSpread*b.low }

// isBeyond reports whether the median is some times above a size, and the first decile some other times.
func (b bulk) isBeyond(size, medianRatio, bulkRatio float64) bool {
	return b.median > medianRatio*size && b.low > bulkRatio*size
}

// isShortOf is the opposite of isBeyond.
func (b bulk) isShortOf(size, medianRatio, bulkRatio float64) bool {
	return medianRatio*b.median < size && bulkRatio*b.high < size
}

// magnitude returns a fine magnitude for a narrow bulk, and otherwise the nearest of …, 0.3, 1, 3, 10, … to the median.
func (b bulk) magnitude() float64 {
	if b.isNarrow() {
		decade, part := math.Floor(math.Log10(b.median)), math.Floor(10*math.Log10(b.median))
		return tidy(math.Pow10(int(decade)) * fineMagnitudes[min(9, int(part-10*decade))])
	}
	halves := int(math.Round(2 * math.Log10(b.median)))
	return tidy(math.Pow10(halves>>1) * float64(1+2*(halves&1)))
}

// isFine reports whether a magnitude has more than one significant digit.
func isFine(magnitude float64) bool {
	return strings.Contains(strconv.FormatFloat(magnitude, 'e', -1, 64), ".")
}

// draftMagnitude sets the magnitude of the table with the middle median, unless the draft needs or has none.
func (d *drafter) draftMagnitude(v *Variable, opened []*loader) {
	if v.IsNumbering() || !d.options.ListsCodes && len(opened) < 2 {
		return
	}

	var bulks []bulk
	for _, o := range opened {
		if b := o.tellingBulk(o.draftedNumbers(v)); b.median > 0 {
			bulks = append(bulks, b)
		}
	}
	if 2*len(bulks) <= len(opened) {
		return
	}

	slices.SortFunc(bulks, func(a, b bulk) int { return cmp.Compare(a.median, b.median) })
	v.Magnitude = bulks[len(bulks)/2].magnitude()
}

// tellingBulk returns the bulk of a column's measurements, or zeros if it says little about other hospitals: the column is absent, few
// patients have a value, or the values are codes, serial numbers, constant or skewed.
func (o *loader) tellingBulk(values []float64) bulk {
	if !isNotable(len(values)-CountValues(values, math.IsNaN), len(values)) {
		return bulk{}
	}

	patients := map[uint64]bool{}
	for row := 0; row < len(values) && len(patients) < minPrivateSharers; row++ {
		if x := values[row]; !math.IsNaN(x) && !codeLike[x] {
			patients[o.sheet.patients.patientAt(o.lines[row])] = true
		}
	}
	sizes := sizesOf(values)
	if len(patients) < minPrivateSharers || areFewWhole(sizes, maxNumberedCodes) || areSerial(sizes) {
		return bulk{}
	}

	b := bulkOf(sizes)
	if b.high > maxSpread*b.low || b.low == b.high {
		return bulk{}
	}
	return b
}

// bulkOf returns the bulk of some sorted sizes.
func bulkOf(sizes []float64) bulk {
	n := len(sizes)
	return bulk{sizes[n/10], sizes[n/2], sizes[n-1-n/10]}
}

// doubtUnit asks about a number whose values, as they were before any rounding or replacement, seem to have another unit.
func (o *loader) doubtUnit(t *target, values []float64) {
	v := t.variable
	isDecided := slices.ContainsFunc(o.report.Findings, func(f Finding) bool { return f.Variable == t.name && f.isOutOfRange && f.Decide })
	if isDecided || v.IsNumbering() || o.isLabel(t) || slices.Contains(o.mapping.confirmed(t.name), confirmedUnit) {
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
	key := "column." + tomlKey(t.name)
	converts := key + " = " + tomlText(conversion)
	confirms := o.mapping.confirmLine(t.name, confirmedUnit)
	o.doubt(Finding{
		Variable: t.name,
		Message:  sign,
		IsUnit:   true,
		Answers: []Answer{
			{Meaning: "it has another unit, and is converted", Line: converts},
			{Meaning: "this hospital does without it", Line: key + ` = ""`},
			{Meaning: "the values are right", Line: confirms},
		},
	})
}

// describeOtherScale says how the sizes of a hospital's values depart from those that the dictionary expects, or returns "".
func (t *target) describeOtherScale(sizes []float64) string {
	v := t.variable
	n := len(sizes)
	if n < minToJudge/2 {
		return ""
	}
	b := bulkOf(sizes)

	// Creatinine in mg/dl fits a range of 0 to 900 µmol/l, but not its step.
	isFiner := func(x float64) bool { return math.Abs(math.Remainder(x, v.Step)) > v.Step/100 }
	isAtBottom := v.Range[0] >= 0 && 50*b.high < v.Range[1]

	m, near := v.Magnitude, v.maxFineMedianRatio()
	showsNearUnit := isFine(m) && b.isNarrow() && n >= minToJudge && !areFewWhole(sizes, maxNumberedCodes)

	switch {
	case m > 0 && b.isBeyond(m, maxMedianRatio, maxBulkRatio):
		return "its values are far above the dictionary's magnitude of " + plainNumber(m)
	case m > 0 && b.isShortOf(m, maxMedianRatio, maxBulkRatio) && !areFewWhole(sizes, maxDraftedLevels):
		return "its values are far below the dictionary's magnitude of " + plainNumber(m)
	case showsNearUnit && (b.isBeyond(m, near, maxFineBulkRatio) || b.isShortOf(m, near, maxFineBulkRatio)):
		return fmt.Sprintf("its values are about %s times the dictionary's magnitude of %s", words.Significant(b.median/m, 2), plainNumber(m))
	case isAtBottom && b.median < 10*v.Step && 2*CountValues(sizes, isFiner) > n:
		return "its values lie at the very bottom of the range, and are finer than the step of " + plainNumber(v.Step)
	}
	return ""
}

// weightName matches a header in lower case, with blanks between its words.
var weightName = regexp.MustCompile(`weight|gewicht|poids|(^| )(peso|wt|wgt)( |\d|$)`)

// maxFineMedianRatio returns how far an honest median may be from a fine magnitude. Pounds are over 1.9 times a magnitude in
// kilograms if the patients are alike, so a weight needs a margin for patients who are not.
func (v *Variable) maxFineMedianRatio() float64 {
	switch name := strings.Join(headingWords(v.Name), " "); {
	case ageName.MatchString(name): // wards differ severalfold, and the next unit is the month
		return maxMedianRatio
	case weightName.MatchString(name):
		return 1.6
	}
	return 1.9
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
