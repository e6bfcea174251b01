package fit

import "consilium/model/analysis/internal/engine"

// Most keys of a regression's state hold one number or one vector. These types are the exceptions, each with its stored form.

// Constants are the totals that turn the loss of any model into its log-likelihood and its deviance.
type Constants struct {
	Omitted   float64 // of [Likelihood.Omitted]
	Saturated float64 // of [Likelihood.Saturated]
}

// ConstantsOf reads what [Constants.StoreIn] has stored.
func ConstantsOf(state engine.State) Constants {
	return Constants{Omitted: state[keyConstants][0], Saturated: state[keyConstants][1]}
}

// StoreIn returns the state with the constants.
func (c Constants) StoreIn(state engine.State) engine.State {
	return state.With(keyConstants, c.Omitted, c.Saturated)
}

// Extra holds sums that travel with the derivatives, because the answer needs them at the optimum. They do not influence the search.
type Extra struct {
	LackOfFit    float64 // Pearson's χ², or in a negative binomial model the deviance
	ScoreSquares float64 // the sum of squares of the linear predictor around the intercept
}

func (e Extra) values() []float64 { return []float64{e.LackOfFit, e.ScoreSquares} }

// ExtraOf returns the sums of a search's latest step, or zeros if it has stored none.
func ExtraOf(search engine.State) Extra {
	var values [2]float64
	copy(values[:], search[KeyExtra])
	return Extra{LackOfFit: values[0], ScoreSquares: values[1]}
}

// Meat is the middle of a [Sandwich].
type Meat struct {
	Clusters float64   // their number; without a cluster variable, that of the patients
	Triangle []float64 // the upper triangle of B
}

func (m Meat) values() []float64 { return append([]float64{m.Clusters}, m.Triangle...) }

// MeatOf returns the summed meat, or the zero Meat if it has not been summed.
func MeatOf(state engine.State) Meat {
	values := state[KeyMeat]
	if values == nil {
		return Meat{}
	}
	return Meat{Clusters: values[0], Triangle: values[1:]}
}
