package table

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// setRange drafts a variable's range from its values in all tables, and records the questions that they raise for the draft's reader. It
// returns false if there is no value.
func (d *drafter) setRange(v *Variable, opened []*loader) bool {
	if v.Date {
		return d.setDateRange(v, opened)
	}

	var values []float64
	for _, o := range opened {
		if own := o.draftedNumbers(v); values == nil {
			// The first table needs no copy. Clip makes any later append copy, rather than write into the loader's array.
			values = slices.Clip(own)
		} else {
			values = append(values, own...)
		}
	}
	if !slices.ContainsFunc(values, func(x float64) bool { return !math.IsNaN(x) }) {
		return false
	}

	// The values have been read already, so the codes that turn out to mean missing are blanked here.
	values = append(values, d.limits[v.Name]...)
	gone, asked := v.setRangeOf(spreadOf(values, d.magnitudeOf(values)), d.unattended, d.options.LeavesMargin && !areCodes(values))
	for _, o := range opened {
		for i, in := 0, o.byName[v.Name].plain; len(gone) > 0 && in != nil && i < len(in.values); i++ {
			if slices.Contains(gone, in.values[i]) {
				in.values[i] = math.NaN()
			}
		}
	}

	d.draftMagnitude(v, opened)
	v.isZeroOrOne = slices.ContainsFunc(opened, func(o *loader) bool {
		in := o.byName[v.Name].plain
		return in != nil && isCodedAs(in.values, 0, 1)
	})

	switch {
	case dateName.MatchString(v.Label) && isExcelDay(v.Range[0]) && isExcelDay(v.Range[1]):
		d.notes[v.Name] = "may hold Excel's numbers of days, in which 45840 is 2025-07-02: if so, give the column a date format in Excel"
		d.questions[v.Name] = "are these dates, as Excel numbers days?"
	case len(gone) > 0 && d.unattended:
		d.notes[v.Name] = fmt.Sprintf("has %s in a few rows, far from all other values, which counts as missing",
			words.And(v.Missing[len(v.Missing)-len(gone):]))
	case len(gone) > 0:
		d.questions[v.Name] = "does " + strings.Join(v.Missing[len(v.Missing)-len(gone):], ", ") +
			" mean missing? It stands apart from all others"
	case len(asked) > 0:
		d.kept[v.Name] = asked
		d.questions[v.Name] = "does " + strings.Join(asked, ", ") + " mean missing? It stands apart from all others. If so, write " +
			"missing = [" + strings.Join(asked, ", ") + "]"
	}
	return true
}

var missingCodes = MissingCodes

var dateName = regexp.MustCompile(`(?i)date|datum|fecha|admi[st]|discharg|birth|dob|aufnahme|entlass|geburt|onset|visit|start|_dt$`)

const (
	daysOfYear = 365.2425
	// earlyDay, in 1000, is the first whose year has four digits.
	earlyDay = (1000 - 1970) * daysOfYear
	// lateDay, in 2200, is the first that may stand for "no end". Dates that were shifted to protect patients are that late, too.
	lateDay = (2200 - 1970) * daysOfYear
	// endlessDay, in 9000, is the first that always does.
	endlessDay = (9000 - 1970) * daysOfYear
)

// setDateRange is setRange for dates. A late date is left outside the range if a century separates it from the others. It means missing
// if it is no patient's own: 5 share it, or it is in the year 9999.
func (d *drafter) setDateRange(v *Variable, opened []*loader) bool {
	least := math.Inf(1)
	most := math.Inf(-1)
	late := map[float64]*sharers{}

	// Adding the table's index in the high bits keeps the patients of different tables apart.
	each := func(visit func(day *float64, patient uint64)) {
		for i, o := range opened {
			days := o.draftedNumbers(v)
			for row := range days {
				visit(&days[row], o.sheet.patients.patientAt(o.lines[row])+uint64(i)<<40)
			}
		}
	}

	each(func(day *float64, patient uint64) {
		// A missing date is NaN, and meets neither condition.
		if *day < lateDay {
			least, most = min(least, *day), max(most, *day)
		} else if *day >= lateDay {
			if late[*day] == nil {
				late[*day] = &sharers{}
			}
			late[*day].add(patient)
		}
	})

	// Go through the late dates in rising order. One within a century of the latest date so far extends the range. Any other is a
	// placeholder for "no end", if it cannot be a single patient's own.
	endless := map[float64]bool{}
	var texts []string
	for _, day := range sortedKeys(late) {
		switch {
		case day < endlessDay && (least > most || day-most < 100*daysOfYear):
			least, most = min(least, day), day
		case late[day].enough() || strings.HasPrefix(dayText(day), "9999"):
			endless[day] = true
			texts = append(texts, dayText(day))
		}
	}

	if least > most {
		return false
	}
	if margin := (most - least) * rangeMargin; d.options.LeavesMargin && least-margin > earlyDay && most+margin < endlessDay {
		least, most = least-margin, most+margin
	}
	v.Range = [2]float64{startOfYear(least, 0), startOfYear(most, 1)}

	if texts != nil {
		each(func(day *float64, _ uint64) {
			if endless[*day] {
				*day = math.NaN()
			}
		})
		v.Missing = append(v.Missing, texts...)
		d.questions[v.Name] = "does " + strings.Join(texts, ", ") + " mean missing? It stands apart from all others"
		d.notes[v.Name] = strings.Join(texts, ", ") + " stands far apart from all other dates, and is missing"
	}
	return true
}

// spread summarises the numbers of a column for setRangeOf. It counts 0 and missingCodes separately from the other values, since they
// must not stretch the range if they turn out to mean missing.
type spread struct {
	least, most float64
	magnitude   float64         // a millionth of it is taken for an error of rounding
	decimals    int             // that the values need; 7 stands for more than 6
	some        []float64       // a sample of the values, for the median
	codes       map[float64]int // how often 0 and each of missingCodes occur
}

func (s *spread) add(x float64) {
	s.least, s.most = min(s.least, x), max(s.most, x)
	for s.decimals < 7 && math.Abs(x*powersOfTen[s.decimals]-math.Round(x*powersOfTen[s.decimals])) > 1e-6*s.magnitude {
		s.decimals++
	}
}

// magnitudeOf returns the power of ten above a column's values if they are all tiny, and otherwise 1.
func (d *drafter) magnitudeOf(values []float64) float64 {
	largest := 0.0
	for _, x := range values {
		if math.Abs(x) > largest && !slices.Contains(missingCodes, x) {
			largest = math.Abs(x)
		}
	}

	if largest == 0 || largest > 1e-3 {
		return 1
	}
	return math.Pow10(int(math.Ceil(math.Log10(largest))))
}

func spreadOf(values []float64, magnitude float64) *spread {
	s := &spread{least: math.Inf(1), most: math.Inf(-1), magnitude: magnitude, codes: map[float64]int{}}
	every := 1 + len(values)/10_000
	for i, x := range values {
		switch {
		case math.IsNaN(x):
		case x == 0 || slices.Contains(missingCodes, x):
			s.codes[x]++
		default:
			s.add(x)
			if i%every == 0 {
				s.some = append(s.some, x)
			}
		}
	}
	if s.least > s.most { // all are codes, which makes them values
		s.some = sortedKeys(s.codes)
		for _, x := range s.some {
			s.add(x)
		}
	}
	slices.Sort(s.some)
	return s
}

const (
	// rangeMargin is the share of the values' span that a range leaves on either side, for the patients of other hospitals.
	rangeMargin = 0.25
	// maxFactorSteps is the length, in steps, of the longest range that factor(x) accepts.
	maxFactorSteps = 100
	// maxNumberedCodes is the number of distinct whole values up to which they may be codes.
	maxNumberedCodes = 10
)

// areCodes reports whether values are so few and whole that they are probably flags or codes. With a margin, factor(x) would get
// levels that nobody has.
func areCodes(values []float64) bool {
	var distinct []float64
	for _, x := range values {
		if math.IsNaN(x) || slices.Contains(distinct, x) {
			continue
		}
		if x != math.Trunc(x) || len(distinct) == maxNumberedCodes {
			return false
		}
		distinct = append(distinct, x)
	}
	return true
}

// setRangeOf sets a variable's range and step from its values. The range ends at round numbers beyond them, since an exact extreme
// would reveal one patient's value.
//
// gone has the codes that are far from all other values and so mean missing. asked has such codes that stay values until a person
// decides: always 0 and −1, and all but stray ones if keeps is set, as it is for an unattended draft.
func (v *Variable) setRangeOf(s *spread, keeps, leavesMargin bool) (gone []float64, asked []string) {
	least := s.least
	most := s.most
	decimals := s.decimals
	codes := s.codes
	median := least
	if len(s.some) > 0 {
		median = s.some[len(s.some)/2]
	}

	for _, code := range sortedKeys(codes) {
		// A positive code stands apart if it is well above the largest value, and a negative one if no value is negative.
		apart := code > 1.5*most && most > 0
		switch {
		case code < 0:
			apart = s.least >= 0
		// 0 stands apart if the smallest value is above a quarter of the median, and at least 20 steps: so for a body-mass index, but
		// not for a number of children.
		case code == 0:
			apart = s.least > median/4 && s.least*powersOfTen[decimals] >= 20
		}

		// A rare code below 888, such as 99, may be a patient's true value.
		apart = apart && (codes[code] >= minSharers || math.Abs(code) >= 888 || code < 0)
		isStray := codes[code] < minSharers && (code <= -9 || code >= 888) && len(s.some) >= minToJudge // too few for a doubt
		if apart && (!keeps || isStray) && code != 0 && code != -1 {
			gone = append(gone, code)
			v.Missing = append(v.Missing, plainNumber(code))
			continue
		}
		least, most = min(least, code), max(most, code)
		if apart {
			asked = append(asked, plainNumber(code))
		}
	}

	step := 1 / powersOfTen[decimals]
	if decimals == 7 {
		step = tidy(step * s.magnitude)
	}
	v.Range = widen(least, most, 0, step)
	if leavesMargin {
		v.Range = withMargin(least, most, step, s.least >= 0)
	}
	if least > 0 && v.Range[0] == 0 && (decimals > 0 || keeps) {
		v.Range[0] = min(least, step) // positive, so that log(x) is defined on the whole range
	}
	if decimals < 7 {
		v.Step = step
	}
	return gone, asked
}

// withMargin is widen with [rangeMargin], or with as much of it as keeps the variable acceptable to factor. The margin does not cross
// zero. isNonNegative says that no value is below it, except for codes such as −1.
func withMargin(least, most, step float64, isNonNegative bool) [2]float64 {
	suitsFactor := func(r [2]float64) bool { return math.Round((r[1]-r[0])/step) <= maxFactorSteps }

	tight := widen(least, most, 0, step)
	for _, share := range []float64{rangeMargin, rangeMargin / 2, rangeMargin / 4} {
		wide := widen(least, most, float64(share*(most-least)), step)
		if isNonNegative {
			wide[0] = max(wide[0], min(tight[0], 0))
		}
		if most <= 0 {
			wide[1] = min(wide[1], max(tight[1], 0))
		}
		if suitsFactor(wide) || !suitsFactor(tight) {
			return wide
		}
	}
	return tight
}

// widen returns the next round numbers outside a range and its margins. It stays at 0 or above for values that are never negative.
func widen(least, most, margin, step float64) [2]float64 {
	// The ends are multiples of 10^size, the order of magnitude of the range. For a negative size, dividing by 10^−size avoids the
	// inexact 0.1.
	size := math.Floor(math.Log10(max(most-least, step)) + 1e-9)
	round := func(x float64, up float64) float64 {
		if size < 0 {
			perUnit := math.Pow(10, -size)
			return (math.Floor(x*perUnit) + up) / perUnit
		}
		unit := math.Pow(10, size)
		return (math.Floor(x/unit) + up) * unit
	}
	low, high := round(least-margin, 0), round(most+margin, 1)
	if low == least {
		low = round(least, -1) // the end must not be a patient's value
	}
	if least >= 0 {
		low = max(low, 0)
	}
	return [2]float64{low, high}
}

// startOfYear returns 1 January of a day's year, or of so many years later.
func startOfYear(day float64, later int) float64 {
	year := dayText(day)[:4]
	d, _ := splitDate([]byte(year + "-01-01"))
	d.part[0] += later
	start, _ := d.days(yearFirst)
	return start
}
