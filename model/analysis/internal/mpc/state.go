package mpc

import (
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
)

// Both kinds of fit keep their state under the prefix fit.KeyModel. This file alone knows how it is stored there.

// closedStatus says how a [ClosedFit] has ended. It is stored as the status of a Newton search.
type closedStatus int

const (
	closedFound      closedStatus = fit.Found
	closedSingular   closedStatus = fit.Diverged   // no unique fit exists
	closedTooPrecise closedStatus = fit.Unfinished // the residuals are too small for the fixed point
)

// closedState is the outcome of a [ClosedFit].
type closedState struct {
	status closedStatus
	Fitted // if it was found
}

func closedStateOf(state engine.State) closedState {
	own := state.Part(fit.KeyModel)
	s := closedState{
		status: closedStatus(own.Scalar(fit.KeyStatus)),
		Fitted: Fitted{Estimates: own[keyEstimates], Variances: own[keyCoefficientVariances], Residuals: own.Scalar(keyResiduals)},
	}
	for _, column := range own[keyVarying] {
		s.Varying = append(s.Varying, int(column))
	}
	return s
}

func (s closedState) storeIn(state engine.State) engine.State {
	own := engine.State{fit.KeyStatus: {float64(s.status)}}
	if s.status == closedFound {
		own[keyEstimates] = s.Estimates
		own[keyCoefficientVariances] = s.Variances
		own[keyResiduals] = []float64{s.Residuals}
		for _, column := range s.Varying {
			own[keyVarying] = append(own[keyVarying], float64(column))
		}
	}
	return state.Join(fit.KeyModel, own)
}

// searchState is the state of the Newton search of a [StepwiseFit].
type searchState struct {
	status   int       // fit.Searching, fit.Found, fit.Diverged or fit.Unfinished
	weights  []float64 // the coefficients of the standardised columns
	steps    int
	lastMove float64 // the largest change of a weight in the latest step

	// These have a value for each weight whose column varies.
	singularity []float64 // [Solution.Without], if the Hessian is singular
	variances   []float64 // once the optimum is found

	figures []float64 // once the optimum is found: see [goodnessOfFit]
}

func searchStateOf(state engine.State) searchState {
	own := state.Part(fit.KeyModel)
	return searchState{
		status:      int(own.Scalar(fit.KeyStatus)),
		weights:     own[fit.KeyWeights],
		steps:       int(own.Scalar(fit.KeySteps)),
		lastMove:    own.Scalar(keyLastMove),
		singularity: own[keySingularity],
		variances:   own[keyCoefficientVariances],
		figures:     own[keyFigures],
	}
}

// storeIn stores only what is known so far, and keeps any other key that an earlier release has written.
func (s searchState) storeIn(state engine.State) engine.State {
	own := state.Part(fit.KeyModel)
	own[fit.KeyWeights] = s.weights
	if s.status != fit.Searching {
		own[fit.KeyStatus] = []float64{float64(s.status)}
	}
	if s.steps > 0 {
		own[fit.KeySteps] = []float64{float64(s.steps)}
		own[keyLastMove] = []float64{s.lastMove}
	}
	if s.singularity != nil {
		own[keySingularity] = s.singularity
	}
	if s.status == fit.Found {
		own[keyCoefficientVariances] = s.variances
		own[keyFigures] = s.figures
	}
	return state.Join(fit.KeyModel, own)
}

// IsSearching reports whether a fit on shares has not ended.
func IsSearching(state engine.State) bool { return searchStateOf(state).status == fit.Searching }

// goodnessOfFit holds the means over all patients that the last step of a [StepwiseFit] reveals. Two are halved to keep them within ±1,
// as the shares require.
type goodnessOfFit struct {
	halfLoss float64

	// Only a linear model with a common intercept has the moments of its standardised outcome, less the offset.
	hasOutcome  bool
	outcomeMean float64
	halfSquare  float64
}

func (g goodnessOfFit) values() []float64 {
	if !g.hasOutcome {
		return []float64{g.halfLoss}
	}
	return []float64{g.halfLoss, g.outcomeMean, g.halfSquare}
}

func goodnessOfFitOf(values []float64) goodnessOfFit {
	if len(values) == 1 {
		return goodnessOfFit{halfLoss: values[0]}
	}
	return goodnessOfFit{halfLoss: values[0], hasOutcome: true, outcomeMean: values[1], halfSquare: values[2]}
}
