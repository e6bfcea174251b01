package fitted

import (
	"errors"
	"fmt"
	"math"
	"slices"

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
}

func (b *Baseline) check(scale Scale) error {
	switch {
	case scale != Hazard:
		return fmt.Errorf("it belongs to the scale %q", Hazard)
	case len(b.Times) == 0 || !isIncreasing(b.Times) || b.Step < 0:
		return errors.New("it needs times in ascending order, and a step that is not negative")
	case len(b.Hazards) != len(b.Times) || !slices.IsSorted(b.Hazards) || b.Hazards[0] < 0:
		return errors.New("it needs a cumulative hazard for each time, which never falls and is not negative")
	}
	return nil
}

// at returns the cumulative hazard at a time that is not after the last.
func (b *Baseline) at(time float64) float64 {
	if b.Step > 0 {
		time = min(time, b.Step*math.Floor(time/b.Step+1e-6))
	}

	next, found := slices.BinarySearch(b.Times, time)
	switch {
	case found:
		return b.Hazards[next]
	case next == 0:
		return 0
	}

	passed := (time - b.Times[next-1]) / (b.Times[next] - b.Times[next-1])
	return b.Hazards[next-1] + passed*(b.Hazards[next]-b.Hazards[next-1])
}

// Risk returns each patient's probability of the event up to a time, which is NaN where [Model.Predict] is. It needs a model with a
// [Baseline], and does not extrapolate beyond the study's follow-up.
func (m *Model) Risk(t *table.Table, time float64) ([]float64, error) {
	b := m.Baseline
	if b == nil {
		return nil, errors.New("the model has no baseline hazard: only coxph and crr without any strata and without imputation have one")
	}
	if last := b.Times[len(b.Times)-1]; !(time >= 0 && time <= last) {
		return nil, fmt.Errorf("the baseline hazard is known for %s from 0 to %v: choose a time in that range", b.Variable, last)
	}

	risks, hazard := m.Predict(t), b.at(time)
	for i, ratio := range risks {
		risks[i] = -math.Expm1(-hazard * ratio)
	}
	return risks, nil
}
