package fitted

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model/table"
)

// Baseline is the cumulative hazard of the average patient, whose score is 0. It is 0 before its first time and linear between its
// times. In Fine and Gray's model it is the subdistribution hazard.
type Baseline struct {
	Variable string    `json:"variable"` // the time
	Unit     string    `json:"unit,omitempty"`
	Step     float64   `json:"step,omitempty"` // events happen only at its multiples
	Times    []float64 `json:"times"`
	Hazards  []float64 `json:"hazards"`

	// NinthDecile is that of the time in the study's dictionary, or 0. It only checks the unit of the times in a validation.
	NinthDecile float64 `json:"ninth_decile,omitempty"`
	// Followed says that patients were followed to the last time. In models of release 0.4.0 the follow-up may have ended earlier.
	Followed bool `json:"followed,omitempty"`
	// Ceiling, if it is not 0, is the upper bound of the hazard after the last time but one. The last hazard is then interpolated.
	Ceiling float64 `json:"ceiling,omitempty"`
	// Competing says that the model counts other events as censoring, so that its risks are those without them.
	Competing bool `json:"competing,omitempty"`
}

func (b *Baseline) check(scale Scale) error {
	switch {
	case scale != Hazard:
		return fmt.Errorf("only a model on the scale %q can have one, and this is on the scale %q", Hazard, scale)
	case len(b.Times) == 0 || !isIncreasing(b.Times) || b.Step < 0:
		return errors.New("it needs times in ascending order, and a step that is not negative")
	case len(b.Hazards) != len(b.Times) || !slices.IsSorted(b.Hazards) || b.Hazards[0] < 0:
		return errors.New("it needs a cumulative hazard for each time, which never falls and is not negative")
	case b.Ceiling != 0 && b.Ceiling < b.Hazards[len(b.Hazards)-1]:
		return errors.New("its upper bound is below its last cumulative hazard")
	}
	return nil
}

// at returns the cumulative hazard at a time that is not after the last, interpolated linearly. low and high bound it: they are its
// values at the neighbouring times, or the hazard itself where it is known exactly.
func (b *Baseline) at(time float64) (low, hazard, high float64) {
	// The hazard is constant between multiples of Step. The 1e-6 keeps rounding from moving a multiple down to the one before.
	if b.Step > 0 {
		time = min(time, b.Step*math.Floor(time/b.Step+1e-6))
	}

	next, found := slices.BinarySearch(b.Times, time)
	if next > 0 {
		low = b.Hazards[next-1]
	}
	hazard = b.Hazards[next]
	high = b.Hazards[next]

	switch {
	case !found && next == 0:
		return 0, 0, 0
	case !found:
		hazard = low + (time-b.Times[next-1])/(b.Times[next]-b.Times[next-1])*(high-low)
	}

	switch {
	case next == len(b.Times)-1 && b.Ceiling > 0:
		return low, hazard, b.Ceiling
	case found:
		return hazard, hazard, hazard
	}
	return low, hazard, high
}

// Risk returns each patient's probability of the event up to a time, which is NaN where [Model.Predict] is. It needs a model with a
// [Baseline], and does not extrapolate beyond the study's follow-up. See also [Model.RiskBounds] and [Model.RiskWarnings].
func (m *Model) Risk(t *table.Table, time float64) ([]float64, error) {
	b := m.Baseline
	if b == nil {
		return nil, errors.New("the model has no baseline hazard: only coxph and crr without any strata and without imputation have one, " +
			"and a private --outcome 'Surv(…)'")
	}
	if !b.covers(time) {
		return nil, fmt.Errorf("the baseline hazard is known for %s from 0 to %v, and too few patients were followed for longer: "+
			"choose a time in that range", b.Variable, b.Times[len(b.Times)-1])
	}

	_, hazard, _ := b.at(time)
	return m.risks(t, hazard), nil
}

// Cumulative returns the cumulative hazard at a time, which must not be after the last of Times.
func (b *Baseline) Cumulative(time float64) float64 {
	_, hazard, _ := b.at(time)
	return hazard
}

func (b *Baseline) covers(time float64) bool {
	return b != nil && time >= 0 && time <= b.Times[len(b.Times)-1]
}

// risks returns 1 − exp(−hazard·ratio) for each patient's hazard ratio.
func (m *Model) risks(t *table.Table, hazard float64) []float64 {
	risks := m.Predict(t)
	for i, ratio := range risks {
		risks[i] = -math.Expm1(-hazard * ratio)
	}
	return risks
}

// RiskBounds returns bounds of the risks where [Model.Risk] interpolates or follows a steep rise, and else nil. The events between two
// times of the baseline hazard may have been anywhere, so the bounds span that whole rise. For the error at these times they have a
// margin of a quarter of the rise and a hundredth of the hazard. They take the coefficients as given, and are no confidence interval.
func (m *Model) RiskBounds(t *table.Table, time float64) (low, high []float64) {
	if !m.Baseline.covers(time) {
		return nil, nil
	}

	least, _, most := m.Baseline.at(time)
	rise := most - least
	if rise == 0 {
		if rise = m.Baseline.riseTo(most); rise < minSteepRise {
			return nil, nil
		}
	}

	margin := rise/4 + most/100
	return m.risks(t, max(0, least-margin)), m.risks(t, most+margin)
}

// minSteepRise is the rise of the cumulative hazard within one interval from which RiskBounds gives bounds even at that interval's end.
// With so many events, their unknown order within the interval affects the hazard noticeably.
const minSteepRise = 0.25

// riseTo returns the rise by which the cumulative hazard reached one of its values.
func (b *Baseline) riseTo(hazard float64) float64 {
	if at := slices.Index(b.Hazards, hazard); at > 0 {
		return hazard - b.Hazards[at-1]
	}
	return 0
}

// RiskWarnings returns sentences on why [Model.Risk] may not be the probability of the event up to a time.
func (m *Model) RiskWarnings(time float64) (warnings []string) {
	b := m.Baseline
	if !b.covers(time) {
		return nil
	}

	const overstates = "counts competing events as censoring, so its risks are higher than the probability of that cause. crr predicts " +
		"that probability."
	switch {
	case b.Competing:
		warnings = append(warnings, "This cause-specific model "+overstates)
	// A model of release 0.4.0, which lacks Followed, lacks Competing too. An event such as status == 'relapse' suggests other causes.
	case !b.Followed && strings.Contains(m.Question, "coxph") && strings.Contains(m.Outcome.Variable, "=="):
		warnings = append(warnings, "If patients can have other events than "+m.Outcome.Variable+", this model "+overstates)
	}

	if known := b.lastRise(); !b.Followed && time > known {
		warnings = append(warnings, fmt.Sprintf("The follow-up may have ended before %s = %v: this model of an earlier release shows only "+
			"that it went beyond %v. Fit the model again to find out.", b.Variable, time, known))
	}
	return warnings
}

// lastRise returns the time from which the hazard rises for the last time.
func (b *Baseline) lastRise() float64 {
	return b.Times[max(0, slices.Index(b.Hazards, b.Hazards[len(b.Hazards)-1])-1)]
}
