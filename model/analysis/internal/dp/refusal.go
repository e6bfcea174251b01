package dp

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/engine"
	"consilium/model/cholesky"
)

// This file says why a regression is refused, and which of its columns are the cause. It uses only sums that are revealed already, so
// that costs no privacy.

// Reasons for a refusal, as they are stored under keyRefused. Version 0.2.0 stored the first two as well.
const (
	tooFewPatients = iota + 1
	hessianHidden
	notConverged
	outliersClipped
	intervalsUseless // only releases up to 0.17.0 refuse for that
	tooFewEvents
)

// refuseHidden refuses a fit whose Hessian is too near to singular for its noise. It blames the standardised columns whose coefficients
// have the largest variances: a rare level, a level without events, or columns that nearly follow from each other.
func (f Regression) refuseHidden(state engine.State, hessian []float64, noise float64) engine.State {
	// Twice a ridge that makes the matrix definite keeps a direction that is barely so by chance from deciding alone.
	ridge := noise
	for f.factor(f.withRidge(hessian, ridge)).Dependent != nil {
		ridge *= 2
	}
	factors := f.factor(f.withRidge(hessian, 2*ridge))

	return f.refuseBlaming(state, hessianHidden, func(contrast []float64) float64 {
		u := factors.Forward(contrast)
		return cholesky.Dot(u, u)
	})
}

// refuseUnconverged refuses a fit that is still moving, and blames the standardised columns with the largest coefficients.
func (f Regression) refuseUnconverged(state engine.State, weights []float64) engine.State {
	return f.refuseBlaming(state, notConverged, func(contrast []float64) float64 { return math.Abs(cholesky.Dot(contrast, weights)) })
}

// refuseBlaming stores a refusal with the columns whose score is at least half of the largest. score gets the combination of the whitened
// weights that gives a standardised column's coefficient.
func (f Regression) refuseBlaming(state engine.State, reason float64, score func(contrast []float64) float64) engine.State {
	whitening := f.factor(state[keyWhitening])
	scores := make([]float64, len(f.Design.Columns))
	for j := range scores {
		unit := make([]float64, f.size())
		unit[1+j] = 1
		scores[j] = score(whitening.Forward(unit))
	}

	state = state.With(keyRefused, reason)
	for j, s := range scores {
		if s >= slices.Max(scores)/2 {
			state = state.With(keyBlamed, append(slices.Clone(state[keyBlamed]), float64(j))...)
		}
	}
	return state
}

// nameBlamed puts the blamed columns into a phrase, or returns "" if the state has none.
func (f Regression) nameBlamed(state engine.State, phrase string) string {
	var names []string
	for j, c := range f.Design.FittedColumns() {
		if !slices.Contains(state[keyBlamed], float64(j)) {
			continue
		}
		if len(c.Factors) == 1 && c.Factors[0].Level != "" {
			c.Name = strings.TrimSuffix(c.Name, c.Factors[0].Level) + " = " + c.Factors[0].Level
		}
		names = append(names, c.Name)
	}

	if names == nil {
		return ""
	}
	return fmt.Sprintf(phrase, words.And(names))
}

func (f Regression) refusal(state engine.State) string {
	const advice = "leave out variables, ask fewer questions in the study, or allow a larger epsilon"
	unitNoise := state.Scalar(keyUnitNoise)

	switch state.Scalar(keyRefused) {
	case tooFewPatients:
		// Version 0.2.0 did not store the noise, so the patients that are needed are unknown.
		if unitNoise == 0 {
			return tooNoisy
		}
		return fmt.Sprintf("too few patients for noise of this strength: %d coefficients need at least about %d; %s", f.size(),
			RoundCount(f.MinPatients(unitNoise)), advice)
	case tooFewEvents:
		return fmt.Sprintf("too few events for noise of this strength: %d coefficients need at least about %d patients with each "+
			"outcome; %s", f.size(), RoundCount(f.minInformation(unitNoise)), advice)
	case notConverged:
		return "the fit did not converge within the privacy budget, as happens when a variable nearly determines the outcome" +
			f.nameBlamed(state, " (the likeliest: %s)") + "; " + advice
	case outliersClipped:
		return fmt.Sprintf("%s has extreme values that would bias a fit with noise: analyse its logarithm, or cap it in the dictionary",
			f.Outcome.Name)
	case intervalsUseless:
		return "noise would make a confidence interval more than 5 times as wide; " + advice
	}
	return "no unique fit can be seen through the noise" + f.nameBlamed(state, ", least of all for %s") + ": a level is rare or has few " +
		"events, or a variable nearly follows from others; " + advice
}
