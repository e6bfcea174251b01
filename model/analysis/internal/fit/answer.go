package fit

import (
	"fmt"
	"math"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
)

// Answer returns the coefficients on their own scales, and how well the model fits.
func (s ScaledModel) Answer(state engine.State, e Estimates) result.Answer {
	own := state.Part(KeyModel)
	n := state.Scalar(engine.KeyRows)
	parameters := float64(len(e.Names) - len(e.Cholesky.Dependent))

	// Each hospital's intercept is a parameter, although it is not among the weights.
	if s.Design.ByHospital {
		parameters += state.Scalar(engine.KeyStrata)
	}
	if e.Refusal == "" && s.Linear && parameters >= n {
		e.Refusal = fmt.Sprintf("too few patients: %v, for %v coefficients", n, parameters)
	}

	if e.Refusal != "" {
		return result.Answer{Refused: e.Refusal}
	}

	if s.Design.ThroughOrigin {
		e.Missing[0] = "" // the intercept is 0
	}

	a := result.Answer{Note: e.Note(s.Design)}
	if s.Linear {
		a.Glance = s.glanceLinear(state, n, parameters)
		e.DF = n - parameters
		e.Variance = 2 * own.Scalar(KeyLoss) / e.DF
	} else {
		a.Glance = s.glance(state, n, parameters)
	}

	e.AddTerms(&a, 0, s.Combinations(len(e.Weights)))
	if s.Design.ByHospital {
		AddTermTests(&a, s.Design, e.DF)
		return a
	}

	// The search ran on a centred outcome and a centred offset. The intercept takes both centres back.
	a.Terms[0] = e.Shifted(a.Terms[0], s.Unit.Center-s.Design.MiddleOffset())
	AddTermTests(&a, s.Design, e.DF)
	a.Model = s.Design.FittedModel(design.ScaleOf[s.Ratio], s.Outcome, a.Terms)
	if s.Design.ThroughOrigin {
		a.Terms = a.Terms[1:]
		a.Covariance = a.Covariance[1:]
		for i, row := range a.Covariance {
			a.Covariance[i] = row[1:]
		}
	}

	return a
}

// Combinations returns, for each coefficient on its original scale, the linear combination of the standardised weights that gives it.
func (s ScaledModel) Combinations(weights int) [][]float64 {
	if s.Design.ByHospital {
		// Uncentre expects the intercept first, so a row of zeros stands in for it.
		all := append([][]float64{make([]float64, weights)}, Slopes(weights, 0, s.Columns, s.Unit.Spread)...)
		s.Design.Uncentre(all)
		return all[1:]
	}

	all := Combinations(weights, 0, s.Columns, s.Unit.Spread)
	s.Design.Uncentre(all)

	return all
}

// glance returns the goodness of fit of a model that is not linear.
func (s ScaledModel) glance(state engine.State, n, parameters float64) map[string]result.Number {
	search := state.Part(KeyModel)
	loss := search.Scalar(KeyLoss)
	constants := ConstantsOf(state)

	g := GlanceOf(-loss-constants.Omitted, n, parameters)
	g["deviance"] = result.Number(2 * (loss - constants.Saturated))
	g["df.residual"] = result.Number(n - parameters)
	if search[KeyExtra] != nil {
		g["pearson.dispersion"] = result.Number(ExtraOf(search).LackOfFit / (n - parameters)) // about 1 if the model is right
	}

	if state.Part(KeyNull)[KeyLoss] != nil {
		g["null.deviance"] = result.Number(2 * (state.Part(KeyNull).Scalar(KeyLoss) - constants.Saturated))
	}
	return g
}

// glanceLinear returns the residual standard deviation, and the F test against an intercept alone, or through the origin against 0.
func (s ScaledModel) glanceLinear(state engine.State, n, parameters float64) map[string]result.Number {
	// The loss is half the residual sum of squares of the standardised outcome.
	squares := 2 * state.Part(KeyModel).Scalar(KeyLoss) * s.Unit.Spread * s.Unit.Spread
	df := n - parameters
	g := GlanceOf(-n/2*(math.Log(2*math.Pi*squares/n)+1), n, parameters+1) // the variance is a parameter, too
	g["sigma"] = result.Number(math.Sqrt(squares / df))
	g["deviance"] = result.Number(squares)
	g["df.residual"] = result.Number(df)
	if intercept := num.Indicator(!s.Design.ThroughOrigin); !s.Design.ByHospital && parameters > intercept {
		total := 2 * state.Part(KeyNull).Scalar(KeyLoss) * s.Unit.Spread * s.Unit.Spread
		f := (total - squares) / (parameters - intercept) / (squares / df)
		g["r.squared"] = result.Number(1 - squares/total)
		g["adj.r.squared"] = result.Number(1 - squares/df/(total/(n-intercept)))
		g["statistic"] = result.Number(f)
		g["p.value"] = FTail(f, parameters-intercept, df)
	}

	return g
}
