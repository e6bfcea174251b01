package mpc

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/glm"
	"consilium/model/analysis/result"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// ClosedFit is a regression of which only the final result is revealed. Hospitals secret-share their rows, or for a linear model
// their cross-products, and all iterations run on the shares. Before that, only hospitals and patients are counted.
//
// The caller puts [ClosedFit.Patients] or [ClosedFit.Moments] on shares, runs the fit, and hands its output to [ClosedFit.WithFit].
type ClosedFit struct {
	fit.Model
	inputs *design.Design // the centred columns, which are put on shares
}

// WithFit returns the state after the fit on shares. f is nil if no unique fit exists.
func (r ClosedFit) WithFit(state engine.State, f *Fitted) engine.State {
	switch {
	case f == nil:
		return closedState{status: closedSingular}.storeIn(state)
	case r.Linear && f.Residuals < minResidual*minResidual*state.Scalar(engine.KeyRows):
		return closedState{status: closedTooPrecise}.storeIn(state)
	}
	return closedState{status: closedFound, Fitted: r.uncentreOutcome(*f)}.storeIn(state)
}

// uncentreOutcome converts a fit of the outcome as it was shared, standardised by outcomeScale, into a fit of the outcome divided by
// outcomeBound, which is the form that is stored.
func (r ClosedFit) uncentreOutcome(f Fitted) Fitted {
	s := r.outcomeScale()
	if s.Center == 0 {
		return f
	}

	factor := s.Spread / r.outcomeBound()
	f.Residuals = f.Residuals * factor * factor
	f.Estimates = slices.Clone(f.Estimates)
	for i, column := range f.Varying {
		f.Estimates[i] = float64(f.Estimates[i] * factor)
		if column == interceptColumn {
			f.Estimates[i] += s.Center / r.outcomeBound()
		}
	}
	return f
}

// interceptColumn is the index of the column of ones, which the design's columns follow.
const interceptColumn = 0

// minResidual is the smallest standard deviation of the residuals, as a share of the outcome's range, for which the fixed point
// gives standard errors to a hundredth.
const minResidual = 1e-3

// MaxSharedValues is how many values of patients are put on shares: then each hospital of four sends 250 MB.
const MaxSharedValues = 250_000

// TooLarge reports whether a logistic regression of so many patients exceeds MaxSharedValues.
func (r ClosedFit) TooLarge(patients float64) bool {
	return !r.Linear && patients*float64(1+len(r.Design.Columns)) > MaxSharedValues
}

// OnShares returns the method that fits a regression on secret shares: all of it if closed, and else each Newton step. It returns
// any other method as it is.
func OnShares(m engine.Method, closed bool) engine.Method {
	r, ok := m.(glm.Regression)
	switch {
	case !ok:
		return m
	case closed:
		return &ClosedFit{r.Model, r.Design.Centred(false)}
	}

	shared := &StepwiseFit{Model: r.Model, formula: r.Design}
	shared.Design = r.Design.Centred(true)
	return shared
}

// Step sums nothing: the patients have been counted, and the fit runs on shares.
func (r ClosedFit) Step(engine.State) engine.Step { return engine.Step{} }

// Reveals counts the numbers in the result.
func (r ClosedFit) Reveals() string {
	count := 2 * len(r.Names())
	if r.Linear {
		count++
	}
	text := fmt.Sprintf("%s, and how precise that is: %d numbers. No step opens that leads there.", fit.RevealsCoefficients, count)
	if !r.Linear {
		text += " This takes seconds, and for 20,000 patients half a minute."
	}
	return text
}

// Result returns the coefficients, and for a linear model the residual standard deviation.
func (r ClosedFit) Result(state engine.State) result.Answer {
	outcome := closedStateOf(state)
	n := state.Scalar(engine.KeyRows)
	parameters := float64(len(outcome.Estimates))
	if r.Design.ByHospital {
		parameters += state.Scalar(engine.KeyStrata)
	}

	switch {
	case outcome.status == closedTooPrecise:
		return result.Answer{
			Refused: fmt.Sprintf("the residuals of %s are less than a thousandth of its range in the dictionary, which is "+
				"below the precision of reveal = \"answer\": narrow the range, or take reveal = \"coefficients\"", r.Outcome.Name),
		}
	case outcome.status != closedFound:
		return result.Answer{Refused: "there is no unique fit, or a variable predicts some patients' outcomes almost perfectly: leave " +
			"variables out. With reveal = \"coefficients\" the answer names them" + r.Design.SingularityAdvice()}
	case r.Linear && parameters >= n:
		return result.Answer{Refused: fmt.Sprintf("too few patients: %v, for %v coefficients", n, parameters)}
	}

	a := result.Answer{Glance: map[string]result.Number{"nobs": result.Number(n), "df.residual": result.Number(n - parameters)}}

	// A logistic model has the dispersion 1 and normal intervals, which 0 degrees of freedom stand for.
	df := 0.0
	dispersion := 1.0
	if r.Linear {
		df = n - parameters
		dispersion = outcome.Residuals / df
		a.Glance["sigma"] = result.Number(math.Sqrt(dispersion) * r.outcomeBound())
	}

	r.addTerms(&a, outcome.Fitted, dispersion, df)
	if !r.Design.ByHospital {
		a.Model = r.Design.FittedModel(design.ScaleOf[r.Ratio], r.Outcome, a.Terms)
	}
	return a
}

// addTerms adds the coefficients, on the variables' own scales.
func (r ClosedFit) addTerms(a *result.Answer, f Fitted, dispersion, df float64) {
	spans := r.Design.Spans()
	factors := r.Design.FactorsOf(1 + len(r.Design.Columns))

	for i, name := range r.Names() {
		column := i
		if r.Design.ByHospital { // the intercept has a column, but no name
			column++
		}

		at := slices.Index(f.Varying, column)
		if at < 0 {
			engine.AddNote(a, fmt.Sprintf("%s has no estimate: it is the same in all patients.", name))
			a.Terms = append(a.Terms, fit.NewTerm(name, r.Ratio, math.NaN(), math.NaN(), 0))
			continue
		}

		// The outcome and the column were divided by their bounds, and the offset was centred.
		scale := r.outcomeBound()
		if column != interceptColumn {
			scale /= bound(spans[column-1])
		}
		estimate := f.Estimates[at] * scale
		if column == interceptColumn {
			estimate -= r.Design.MiddleOffset()
		}

		t := fit.NewTerm(name, r.Ratio, estimate, math.Sqrt(f.Variances[at]*dispersion)*scale, df)
		t.Factors = factors[column]
		a.Terms = append(a.Terms, t)
	}
}
