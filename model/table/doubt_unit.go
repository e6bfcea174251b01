package table

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
)

// This file doubts the unit of a number. A range shows a smaller unit, but one that reaches down to zero admits a larger, and a private
// draft has none. So the draft for a network also states each number's magnitude, and any draft a survival time's ninth decile.

// A rough magnitude has one significant digit, and a drafted one is within a factor of 1.9 of the median. So a tenfold unit exceeds
// maxMedianRatio.
const (
	maxMedianRatio = 5 // between a hospital's median and the magnitude
	maxBulkRatio   = 3 // between the magnitude and the nearer end of nine in ten values, which spares a ward with many outliers
	maxSpread      = 7 // between the ninth and the first decile; beyond it, a number is skewed
)

// Among real hospitals, a skewed input's median is up to 11 times the magnitude. Median survival times even differ 32-fold, as deaths come
// early or late, but their ninth deciles only 2.5-fold.
const (
	maxSkewedMedianRatio = 12
	maxDecileRatio       = 5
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

// magnitude returns the median as a fine magnitude if the bulk is narrow, and otherwise as a rough one.
func (b bulk) magnitude() float64 {
	if b.isNarrow() {
		decade, part := math.Floor(math.Log10(b.median)), math.Floor(10*math.Log10(b.median))
		return tidy(math.Pow10(int(decade)) * fineMagnitudes[min(9, int(part-10*decade))])
	}
	return roughly(b.median)
}

// roughly returns the nearest of …, 0.3, 1, 3, 10, … to a positive number.
func roughly(size float64) float64 {
	halves := int(math.Round(2 * math.Log10(size)))
	return tidy(math.Pow10(halves>>1) * float64(1+2*(halves&1)))
}

// isFine reports whether a magnitude has more than one significant digit.
func isFine(magnitude float64) bool {
	return strings.Contains(strconv.FormatFloat(magnitude, 'e', -1, 64), ".")
}

// draftMagnitude sets the magnitude, or a survival time's ninth decile, of the table that has the middle one, unless the draft needs or has
// none.
func (d *drafter) draftMagnitude(v *Variable, opened []*loader) {
	isTime := slices.ContainsFunc(d.options.FollowUps, func(f FollowUp) bool { return d.isCalled(v, f.Time) })
	if v.IsNumbering() || !isTime && !d.options.ListsCodes && len(opened) < 2 {
		return
	}

	var bulks []bulk
	for _, o := range opened {
		if b := o.tellingBulk(o.draftedNumbers(v), isTime); b.median > 0 {
			bulks = append(bulks, b)
		}
	}
	if 2*len(bulks) <= len(opened) {
		return
	}

	if isTime {
		slices.SortFunc(bulks, func(a, b bulk) int { return cmp.Compare(a.high, b.high) })
		v.NinthDecile = roughly(bulks[len(bulks)/2].high)
		return
	}
	slices.SortFunc(bulks, func(a, b bulk) int { return cmp.Compare(a.median, b.median) })
	b := bulks[len(bulks)/2]
	v.Magnitude, v.Skewed = b.magnitude(), b.high > maxSpread*b.low
}

// tellingBulk returns the bulk of a column's measurements, or zeros if it says little about other hospitals: the column is absent, few
// patients have a value, or the values are codes, serial numbers or constant. A time is none of the last three. Its ninth decile is lowered
// until as many patients come after it as after the median of the smallest table, so that it shows none of the longest survivors.
func (o *loader) tellingBulk(values []float64, isTime bool) bulk {
	largest := map[uint64]float64{} // by patient
	for row := 0; row < len(values) && (isTime || len(largest) < minPrivateSharers); row++ {
		if x := values[row]; !math.IsNaN(x) && !codeLike[x] {
			patient := o.sheet.patients.patientAt(o.lines[row])
			largest[patient] = max(largest[patient], math.Abs(x))
		}
	}
	sizes := sizesOf(values)
	if len(largest) < minPrivateSharers || len(sizes) == 0 || !isNotable(len(values)-CountValues(values, math.IsNaN), len(values)) {
		return bulk{}
	}

	b := bulkOf(sizes)
	if isTime {
		b.high = min(b.high, slices.Sorted(maps.Values(largest))[len(largest)-1-minPrivateSharers/2])
	} else if b.low == b.high || areFewWhole(sizes, maxNumberedCodes) || areSerial(sizes) {
		return bulk{}
	}
	return b
}

// usualSize returns the magnitude if most values are near it, and otherwise 0.
func (v *Variable) usualSize() float64 {
	if v.Skewed {
		return 0
	}
	return v.Magnitude
}

// bulkOf returns the bulk of some sorted sizes.
func bulkOf(sizes []float64) bulk {
	n := len(sizes)
	return bulk{sizes[n/10], sizes[n/2], sizes[n-1-n/10]}
}

// doubtUnit asks about a number whose values, as they were before any rounding or replacement, seem to have another unit.
func (o *loader) doubtUnit(t *target, values []float64) {
	v, options := t.variable, o.mapping.Options
	if v.Date || v.Value != nil || v.IsNumbering() || o.isLabel(t) {
		return
	}

	// New patients who share one value, as on a grid of another input, say no more than a single patient.
	sizes := sizesOf(values)
	if options.isNew && len(sizes) > 0 && sizes[0] == sizes[len(sizes)-1] {
		return
	}

	sign := t.describeOtherScale(sizes)
	if sign == "" && !options.Clip && (t.treatment == asInput || t.treatment == asQuantity) {
		sign = v.describeFarValues(values)
	}
	if sign != "" {
		o.report.DoubtUnit(o.mapping, v, sign)
	}
}

// DoubtUnit asks about a variable that shows some sign of another unit, unless the mapping has confirmed the unit or it is asked about.
func (r *Report) DoubtUnit(m *Mapping, v *Variable, sign string) {
	isAsked := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Variable == v.Name && f.Decide && (f.isOutOfRange || f.IsUnit) })
	if isAsked || slices.Contains(m.confirmed(v.Name), confirmedUnit) {
		return
	}

	answers := []Answer{{"it has another unit, and is converted", columnLine(v.Name, r.source(m, v.Name, "%s * …"))}}
	if v.NinthDecile == 0 { // without its survival times it would have no patient
		answers = append(answers, Answer{"this hospital does without it", columnLine(v.Name, "")})
	}
	answers = append(answers, Answer{"the values are right", m.confirmLine(v.Name, confirmedUnit)})
	r.add(Finding{Variable: v.Name, Message: sign, IsUnit: true, Answers: answers}.asDoubt())
}

// source returns an expression in which the verb of a format stands for what a variable is read from, or "…" if the dictionary computes it.
func (r *Report) source(m *Mapping, variable, format string) string {
	columns, text := r.columns[variable], strings.TrimSpace(m.Column[variable])
	switch {
	case len(columns) == 0:
		return "…"
	case text == "" || len(columns) == 1 && strings.EqualFold(text, columns[0]):
		return fmt.Sprintf(format, "`"+columns[0]+"`")
	}
	return fmt.Sprintf(format, "("+text+")")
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
	showsNearUnit := isFine(m) && !v.Skewed && b.isNarrow() && n >= minToJudge && !areFewWhole(sizes, maxNumberedCodes)

	isAbove, isBelow := b.isBeyond(m, maxMedianRatio, maxBulkRatio), b.isShortOf(m, maxMedianRatio, maxBulkRatio)
	if v.Skewed {
		isAbove, isBelow = b.median > maxSkewedMedianRatio*m, maxSkewedMedianRatio*b.median < m
	}

	switch decile := v.NinthDecile; {
	case decile > 0 && max(b.high/decile, decile/b.high) > maxDecileRatio:
		return fmt.Sprintf("its ninth decile is about %s, and the dictionary's %s, so the time may have another unit",
			plainNumber(roughly(b.high)), plainNumber(decile))
	case m > 0 && isAbove:
		return "its values are far above the dictionary's magnitude of " + plainNumber(m)
	case m > 0 && isBelow && !areFewWhole(sizes, maxDraftedLevels):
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
