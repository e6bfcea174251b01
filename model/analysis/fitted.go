package analysis

import (
	"fmt"
	"math"
)

// answer returns the coefficients on their own scales, and how well the model fits.
func (s scaledModel) answer(state State, e estimates) Answer {
	own, n := state.part("model"), state.scalar("rows")
	parameters := float64(len(e.names) - len(e.cholesky.Dependent))
	if s.design.byHospital {
		parameters += state.scalar("strata")
	}
	if e.refusal == "" && s.linear && parameters >= n {
		e.refusal = fmt.Sprintf("too few patients: %v, for %v coefficients", n, parameters)
	}
	if e.refusal != "" {
		return Answer{Refused: e.refusal}
	}
	a := Answer{Note: e.note(s.design)}
	if s.linear {
		a.Glance = s.glanceLinear(state, n, parameters)
		e.df = n - parameters
		e.variance = 2 * own.scalar("loss") / e.df
	} else {
		a.Glance = s.glance(state, n, parameters)
	}
	e.addTerms(&a, 0, s.combinations(len(e.weights)))
	if s.design.byHospital {
		addTermTests(&a, s.design, e.df)
		return a
	}
	a.Terms[0] = e.shifted(a.Terms[0], s.unit.center-s.design.middleOffset())
	addTermTests(&a, s.design, e.df)
	a.Model = s.design.fittedModel(scaleOf[s.ratio], s.outcome, a.Terms)
	return a
}

// combinations returns the weights of each term.
func (s scaledModel) combinations(weights int) [][]float64 {
	if s.design.byHospital {
		all := append([][]float64{make([]float64, weights)}, slopes(weights, 0, s.columns, s.unit.spread)...)
		s.design.uncentre(all)
		return all[1:]
	}

	all := combinations(weights, 0, s.columns, s.unit.spread)
	s.design.uncentre(all)

	return all
}

// shifted moves an estimate by a constant.
func (e estimates) shifted(t Term, by float64) Term {
	if by == 0 || t.Estimate != t.Estimate {
		return t
	}
	moved := newTerm(t.Term, t.Ratio, float64(t.Estimate)+by, float64(t.StdError), e.df)
	moved.ModelError = t.ModelError
	return moved
}

func (s scaledModel) glance(state State, n, parameters float64) map[string]Number {
	loss, rest, best := state.part("model").scalar("loss"), state["rest"][0], state["rest"][1]
	logLik := -loss - rest
	g := glanceOf(logLik, n, parameters)
	g["deviance"] = Number(2 * (loss - best))
	g["df.residual"] = Number(n - parameters)
	if along := state.part("model")["along"]; along != nil {
		g["pearson.dispersion"] = Number(along[0] / (n - parameters)) // about 1 if the model is right
	}
	if state.part("null")["loss"] != nil {
		g["null.deviance"] = Number(2 * (state.part("null").scalar("loss") - best))
	}
	return g
}

func glanceOf(logLik, n, parameters float64) map[string]Number {
	return map[string]Number{"nobs": Number(n), "logLik": Number(logLik),
		"AIC": Number(2*parameters - 2*logLik), "BIC": Number(math.Log(n)*parameters - 2*logLik)}
}

// glanceLinear returns the residual standard deviation, and the F test against an intercept alone.
func (s scaledModel) glanceLinear(state State, n, parameters float64) map[string]Number {
	squares := 2 * state.part("model").scalar("loss") * s.unit.spread * s.unit.spread
	df := n - parameters
	g := glanceOf(-n/2*(math.Log(2*math.Pi*squares/n)+1), n, parameters+1) // the variance is a parameter, too
	g["sigma"], g["deviance"], g["df.residual"] = Number(math.Sqrt(squares/df)), Number(squares), Number(df)
	if !s.design.byHospital && parameters > 1 {
		all := 2 * state.part("null").scalar("loss") * s.unit.spread * s.unit.spread
		f := (all - squares) / (parameters - 1) / (squares / df)
		g["r.squared"], g["adj.r.squared"] = Number(1-squares/all), Number(1-squares/df/(all/(n-1)))
		g["statistic"], g["p.value"] = Number(f), fTail(f, parameters-1, df)
	}
	return g
}
