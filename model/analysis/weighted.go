package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model/disclosure"
	"consilium/model/table"
)

// weighted is an analysis of patients who have weights.
//
// A weight chooses patients as a condition does: where one patient has nearly all of a group's, sums over the group are his
// own. So no patient may have more than a tenth of the weight of any group. To check that before anything is summed with
// weights, each group is counted in patients of its largest weight. That weight itself is known to within a fifth.
type weighted struct {
	Analysis
	weighting
	question *Question // whose groups are counted
	exact    bool      // one person has all tables: nothing is hidden, and the largest weight has all its digits
}

// phase is what a sum is for. What is known of weights stands under "weighting".
type phase int

const (
	modelling phase = iota // who got which treatment
	bounding               // the largest weight of each group
	refining               // the largest one of all, where it may be told
	sizing                 // how many patients of the largest weight each group has
	refusing               // nothing: there are too few
	totalling              // the weights, and the analysis's first sum
	analysing
)

func (w weighted) phase(known Known) phase {
	own := known.part("weighting")
	switch {
	case w.propensity != nil && w.propensity.model.Next(w.own(known)) > 0:
		return modelling
	case w.refused(known) != "":
		return refusing
	case own["largest"] == nil:
		return bounding
	case w.exact && own.one("refined") < refinements:
		return refining
	case !w.exact && own["sizes"] == nil:
		return sizing
	case own["totals"] == nil:
		return totalling
	}
	return analysing
}

// own returns what is known of the weights, with what the propensity model needs besides.
func (w weighted) own(known Known) Known {
	return known.part("weighting").with("rows", known["rows"]...).with("strata", known["strata"]...)
}

func (w weighted) groups(known Known) []weightedGroup { return w.question.weighed(known, w.exact) }

func (w weighted) Next(known Known) int {
	switch w.phase(known) {
	case modelling:
		return w.propensity.model.Next(w.own(known))
	case bounding:
		return bounds * len(w.groups(known))
	case refining:
		return parts
	case sizing:
		return disclosure.Steps * len(w.groups(known))
	case refusing:
		return 0
	case totalling:
		return 2*w.arms() + w.Analysis.Next(known)
	}
	return w.Analysis.Next(known)
}

func (w weighted) Add(known Known, rows *table.Table) (part []float64) {
	now, own := w.phase(known), w.own(known)
	if now == modelling {
		return w.propensity.model.Add(own, rows)
	}
	rows = rows.Select(func(int) bool { return true })
	rows.Columns[weightName] = w.of(own, rows)
	switch now {
	case refining:
		return place(rows, parts, func(largest float64) int {
			return int((own.one("largest") - largest) / own.one("width") * parts)
		})
	case totalling:
		return append(w.totals(rows), w.Analysis.Add(known, rows)...)
	case analysing:
		return w.Analysis.Add(known, rows)
	}
	for i, g := range w.groups(known) {
		some := g.patients(rows)
		if now == sizing {
			patients := 0
			if some.Rows > 0 {
				patients = int(math.Round(total(weightsOf(some)) / own["largest"][i]))
			}
			part = append(part, disclosure.SizeOf(patients, false)...)
			continue
		}
		part = append(part, place(some, bounds, func(largest float64) int {
			step := bounds - 1
			for step > 0 && w.bound(step) < largest {
				step--
			}
			return step
		})...)
	}
	return part
}

// Largest weights are first compared with bounds, and then looked for in parts of what is below.
const (
	bounds      = 96
	parts       = 1000
	refinements = 3
)

// bound returns the fourth root of 2 times the next one, with the same bits everywhere. The first one is the largest possible
// weight.
func (w weighted) bound(step int) float64 {
	most := math.Ldexp(1, 16)
	if w.given != nil {
		most = w.given.Range[1]
	}
	return math.Ldexp(most*[]float64{1, 0.8408964152537145, 0.7071067811865476, 0.5946035575013605}[step%4], -step/4)
}

// place has a 1 where the largest weight belongs.
func place(rows *table.Table, places int, of func(largest float64) int) []float64 {
	part := make([]float64, places)
	if rows.Rows > 0 {
		part[min(max(of(slices.Max(weightsOf(rows))), 0), places-1)] = 1
	}
	return part
}

// earliest returns the first place where any hospital has a patient.
func earliest(hospitals []float64) int {
	return max(0, slices.IndexFunc(hospitals, func(n float64) bool { return n > 0 }))
}

// Take keeps what is known of the weights, and passes on the rest.
func (w weighted) Take(known Known, sum []float64) (Known, error) {
	own, now := known.part("weighting"), w.phase(known)
	switch now {
	case modelling:
		next, err := w.propensity.model.Take(w.own(known), sum)
		delete(next, "rows")
		delete(next, "strata")
		return known.join("weighting", next), err
	case bounding:
		var largest []float64
		for hospitals := range slices.Chunk(sum, bounds) {
			if largest = append(largest, w.bound(earliest(hospitals))); total(hospitals) == 0 {
				largest[len(largest)-1] = 0 // the group is empty
			}
		}
		return known.join("weighting", own.with("largest", largest...).with("width", largest[0])), counts(sum)
	case refining:
		width := own.one("width") / parts
		own = own.with("largest", own.one("largest")-float64(float64(earliest(sum))*width)).with("width", width)
		return known.join("weighting", own.with("refined", own.one("refined")+1)), counts(sum)
	case sizing:
		return known.join("weighting", own.with("sizes", sum...)), counts(sum)
	case totalling:
		known, sum = known.join("weighting", own.with("totals", sum[:2*w.arms()]...)), sum[2*w.arms():]
	}
	return w.Analysis.Take(known, sum)
}

// refused says why there are no weights, or names a group in which few patients have most of them. It is empty if there is
// neither.
func (w weighted) refused(known Known) string {
	if w.propensity != nil {
		if why := w.propensity.uncertain(w.own(known)); why != "" {
			return why
		}
	}
	for _, g := range w.question.heavy(known, w.exact) {
		if !g.isEverybody() && g.between == nil && slices.Contains(w.question.each, g.variable().Name) {
			continue // it is left out of a table
		}
		where, why := "", "make the largest weights smaller in the dictionary"
		if !g.isEverybody() {
			where = " where " + g.String()
		}
		if w.propensity != nil {
			why = "the groups hardly overlap. Leave out of ps(…) what decides the treatment, or cut the weights: trim = 10"
		}
		return fmt.Sprintf("one patient has more than a tenth of the weight%s, so that sums would show him: %s", where, why)
	}
	return ""
}

// Opens adds what all hospitals learn of the weights.
func (w weighted) Opens() string {
	text := w.Analysis.Opens() + " How much weight each group has, and its largest weight to within a fifth."
	if w.propensity != nil {
		text += fmt.Sprintf(" How strongly %s depends on each item of ps(…).", w.propensity.model.outcome.Name)
	}
	return text
}

// Answer adds the weights to the analysis's answer.
func (w weighted) Answer(known Known) []Answer {
	if why := w.refused(known); why != "" {
		return []Answer{{Refused: why}}
	}
	answers, own := w.Analysis.Answer(known), w.own(known)
	told := &Weights{Largest: Number(own.one("largest"))}
	for arm := range w.arms() {
		sum, squares := own["totals"][2*arm], own["totals"][2*arm+1]
		told.Sum += Number(sum)
		told.Effective = append(told.Effective, Number(sum*sum/squares))
	}
	if w.propensity != nil {
		told.Propensity = w.propensity.model.Answer(own)[0].Terms
		told.Treatment, told.Groups = w.propensity.model.outcome.Name, w.propensity.model.outcome.Levels
		if told.Groups == nil {
			told.Groups = []string{"0", "1"}
		}
	}
	note, least := "", own["totals"][0]
	if w.arms() > 1 {
		least = min(least, own["totals"][2])
	}
	if w.exact && own.one("largest") > least/FewestPatients {
		note = " The largest weight is more than a tenth of what a group has in all: the answer rests on few patients."
	}
	for i := range answers {
		if answers[i].Refused == "" {
			answers[i].Weights, answers[i].Note = told, strings.TrimSpace(answers[i].Note+note)
		}
	}
	return answers
}
