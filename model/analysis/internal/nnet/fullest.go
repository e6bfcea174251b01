package nnet

import (
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/curve"
)

// If no metric chooses, as in a regression, the result is the last model, which may have forgotten a hospital that left. With
// fullest = TRUE such a training also keeps the model of the least test loss among those that the most hospitals have tested. Their
// figures are over one set, so this needs no vote and no further sum.

// trackFullest keeps the current weights if they are that model. evaluation is their sum over a set of hospitals.
func (n Network) trackFullest(state engine.State, evaluation []float64, set []int) engine.State {
	loss, measured := n.metrics(state, evaluation)[metricLoss]
	if !measured || set == nil {
		return state
	}

	rule := curve.Rule{Metric: metricLoss, Least: true, Fullest: true}
	candidate := curve.Evaluation{Round: int(state.Scalar(keyRound)) - 1, Value: loss, Set: set}
	fullest := fullestOf(state)
	if rule.Track(&fullest, curve.Search{}, candidate, curve.Tally{}) {
		state = state.With(keyFullestWeights, state[fit.KeyWeights]...)
	}
	return state.With(keyFullest, fullest.Numbers()...)
}

func fullestOf(state engine.State) curve.Fullest { return curve.FullestOf(state[keyFullest]) }

// choiceOf says whether the result is the model of the search or that of the fullest set, and which other model is kept.
func choiceOf(state engine.State) curve.Choice {
	fullest, search := fullestOf(state), curve.SearchOf(state[keySearch])
	switch {
	case state[keySearch] == nil:
		return fullest.BesideLast(int(state.Scalar(keyRound))-1, int(state.Scalar(keyEvaluated)))
	case state[keyContributors] != nil && state[keyBestUninformed] == nil: // only carried L-BFGS knows that a model is informed
		return fullest.ChooseInformed(search)
	}
	return fullest.Choose(search)
}
