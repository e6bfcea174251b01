package adjust

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// weighted is an analysis of patients who have weights.
//
// Weights can select patients as a condition does: if one patient has nearly all of a group's weight, the group's sums are that
// patient's values. So no patient may have more than a tenth of the weight of any group. This is checked before any weighted sum, by
// counting each group in units of its largest weight, which is itself revealed only to within a fifth.
type weighted struct {
	engine.Method
	weighting
	spec *engine.Spec // whose groups are counted
}

// weightState returns the part of the state that belongs to the weights, under the prefix engine.KeyWeighting, plus the counts of
// patients and hospitals that the propensity model needs. The wrapped method keeps its keys outside that prefix.
func (w weighted) weightState(state engine.State) engine.State {
	return state.Part(engine.KeyWeighting).With(engine.KeyRows, state[engine.KeyRows]...).With(engine.KeyStrata, state[engine.KeyStrata]...)
}

// Step fits the propensity model, bounds the largest weight of each group, and checks the groups' sizes in units of that weight.
// Only then does the method itself begin.
func (w weighted) Step(state engine.State) engine.Step {
	ofWeights := w.weightState(state)
	if w.propensity != nil {
		if s := w.propensity.model.Step(ofWeights); s.Len > 0 {
			return w.propensityStep(s)
		}
	}

	// Under makes a step read and write the part of the state that belongs to the weights.
	var s engine.Step
	switch {
	case w.refused(state) != "":
		return engine.Step{}
	case ofWeights[engine.KeyLargest] == nil:
		s = w.boundStep(w.spec.WeightedGroups(state)).Under(engine.KeyWeighting)
	case ofWeights[engine.KeySizes] == nil:
		s = sizeStep(w.spec.WeightedGroups(state), ofWeights[engine.KeyLargest]).Under(engine.KeyWeighting)
	case ofWeights[keyTotals] == nil:
		s = engine.Concat(engine.Store(keyTotals, 2*w.arms(), w.totals).Under(engine.KeyWeighting), w.Method.Step(state))
	default:
		s = w.Method.Step(state)
	}

	// Each of these steps sums over a table that has the weights as a further column.
	return s.Over(func(rows *table.Table) *table.Table {
		// Selecting all rows copies the table, so that the caller's does not get the column of weights.
		rows = rows.Select(func(int) bool { return true })
		rows.Columns[engine.WeightName] = w.of(ofWeights, rows)
		return rows
	})
}

// propensityStep stores a step of the propensity model with the weights' state.
func (w weighted) propensityStep(s engine.Step) engine.Step {
	return engine.Step{Len: s.Len, Local: s.Local, Apply: func(state engine.State, sum []float64) (engine.State, error) {
		next, err := s.Apply(w.weightState(state), sum)
		// These two counts were only lent by weightState, and are not stored a second time.
		delete(next, engine.KeyRows)
		delete(next, engine.KeyStrata)
		return state.Join(engine.KeyWeighting, next), err
	}}
}

// boundStep counts the hospitals by the bound that their largest weight in each group is below.
func (w weighted) boundStep(groups []engine.WeightedGroup) engine.Step {
	return engine.Step{
		Len: weightBounds * len(groups),
		Local: func(rows *table.Table) (part []float64) {
			for _, g := range groups {
				part = append(part, w.largestWeightBin(g.Patients(rows))...)
			}
			return part
		},
		Apply: func(ofWeights engine.State, sum []float64) (engine.State, error) {
			var largest []float64
			for hospitals := range slices.Chunk(sum, weightBounds) {
				largest = append(largest, w.bound(firstOccupied(hospitals)))
				if num.Sum(hospitals) == 0 {
					largest[len(largest)-1] = 0 // the group is empty
				}
			}
			return ofWeights.With(engine.KeyLargest, largest...), engine.CheckCounts(sum)
		},
	}
}

// sizeStep counts each group's total weight in units of its largest weight.
func sizeStep(groups []engine.WeightedGroup, largest []float64) engine.Step {
	return engine.StoreCounts(engine.KeySizes, disclosure.Steps*len(groups), func(rows *table.Table) (part []float64) {
		for i, g := range groups {
			patients := 0
			if some := g.Patients(rows); some.Rows > 0 {
				patients = int(math.Round(num.Sum(engine.WeightsOf(some)) / largest[i]))
			}
			part = append(part, disclosure.SizeOf(patients, false)...)
		}
		return part
	})
}

// weightBounds is the number of geometric bounds among which the largest weight is placed.
const weightBounds = 96

// bound returns the largest possible weight times 2^(−step/4). The table of fourth roots gives it the same bits everywhere. Propensity
// weights have no declared range, and start from 2¹⁶.
func (w weighted) bound(step int) float64 {
	largest := math.Ldexp(1, 16)
	if w.given != nil {
		largest = w.given.Range[1]
	}
	return math.Ldexp(largest*[]float64{1, 0.8408964152537145, 0.7071067811865476, 0.5946035575013605}[step%4], -step/4)
}

// largestWeightBin returns a vector with a 1 in the bin of this hospital's largest weight, or zeros if it has no patients.
func (w weighted) largestWeightBin(rows *table.Table) []float64 {
	part := make([]float64, weightBounds)
	if rows.Rows == 0 {
		return part
	}

	largest := slices.Max(engine.WeightsOf(rows))
	step := weightBounds - 1
	for step > 0 && w.bound(step) < largest {
		step--
	}
	part[step] = 1
	return part
}

// firstOccupied returns the first bin that is not empty. Bins are in descending order of weight, so it holds the largest weight of all.
func firstOccupied(hospitals []float64) int {
	return max(0, slices.IndexFunc(hospitals, func(n float64) bool { return n > 0 }))
}

// refused returns the reason why there are no weights, or names a group that one patient dominates. It returns "" if neither holds.
func (w weighted) refused(state engine.State) string {
	if w.propensity != nil {
		if why := w.propensity.uncertain(w.weightState(state)); why != "" {
			return why
		}
	}

	for _, g := range w.spec.DominatedGroups(state) {
		if !g.IsEverybody() && g.Interval == nil && slices.Contains(w.spec.Optional, g.Variable().Name) {
			continue // it is left out of a table
		}
		where := ""
		why := "make the largest weights smaller in the dictionary"
		if !g.IsEverybody() {
			where = " where " + g.String()
		}
		if w.propensity != nil {
			why = "the groups hardly overlap. Choose with subset = … the patients who could get either treatment, or cut the weights: trim = 10"
		}
		return fmt.Sprintf("one patient has more than a tenth of the weight%s, so that sums would show him: %s", where, why)
	}

	return ""
}

// Reveals adds what all hospitals learn of the weights.
func (w weighted) Reveals() string {
	text := w.Method.Reveals() + " How much weight each group has, and its largest weight to within a fifth."
	if w.propensity != nil {
		text += fmt.Sprintf(" How strongly %s depends on each item of ps(…).", w.propensity.model.Outcome.Name)
	}
	return text
}

// maxMeanFrequency bounds the mean weight in a Cox model with a piecewise baseline hazard and model-based standard errors. These shrink
// with its square root, and the error of the approximation does not.
const maxMeanFrequency = 2

// Result adds the weights to the analysis's answer.
func (w weighted) Result(state engine.State) result.Answer {
	if why := w.refused(state); why != "" {
		return result.Answer{Refused: why}
	}

	a := w.Method.Result(state)
	ofWeights := w.weightState(state)

	// The effective sample size is Kish's, (Σw)²/Σw².
	summary := &result.Weights{Largest: result.Number(ofWeights.Scalar(engine.KeyLargest))}
	for _, arm := range armWeightsOf(ofWeights) {
		summary.Sum += result.Number(arm.total)
		summary.Effective = append(summary.Effective, result.Number(arm.total*arm.total/arm.squares))
	}

	// Only a Cox model with a piecewise baseline hazard has Ends, and Errors is nil for model-based standard errors: see
	// maxMeanFrequency.
	if a.Ends != nil && a.Errors == nil && float64(summary.Sum) > maxMeanFrequency*state.Scalar(engine.KeyRows) {
		return result.Answer{Refused: "these frequency weights make the standard errors smaller than the error of one baseline hazard " +
			"for all hospitals allows: add + strata(hospital), which is exact"}
	}

	if w.propensity != nil {
		summary.Propensity = w.propensity.model.Result(ofWeights).Terms
		summary.Treatment = w.propensity.model.Outcome.Name
		summary.Groups = w.propensity.model.Outcome.Levels
		if summary.Groups == nil {
			summary.Groups = []string{"0", "1"}
		}
	}

	note := ""
	if w.mayBeNegative {
		note += " Patients with a negative weight, if any, are left out as missing; R stops with an error."
	}
	if w.defaultErrors && a.Errors != nil {
		note += " Standard errors are robust, as sampling weights require. For frequency weights write robust = FALSE."
	}
	if a.Refused == "" {
		a.Weights = summary
		a.Note = strings.TrimSpace(a.Note + note)
	}

	return a
}
