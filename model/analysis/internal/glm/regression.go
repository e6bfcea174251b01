package glm

import (
	"fmt"
	"iter"
	"math"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat/combin"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/ranking"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// Regression finds the coefficients of a generalised linear model by maximum likelihood from sums over the patients of all
// hospitals. Each hospital adds its loss and derivatives at the shared weights, and all take Newton's step, which is
// iteratively reweighted least squares (McCullagh, Nelder 1989, 2.5).
type Regression struct {
	fit.Model
	Sandwich       *fit.Sandwich // nil: model-based standard errors
	Weighted       bool          // patients have weights
	LikelihoodOnly bool          // the fit is part of another method, which needs neither the null model nor the AUC
}

// Step sums the moments of the columns first, so that the Newton steps are those of standardised columns. The meat of the sandwich
// and the counts for the AUC follow at the optimum.
func (r Regression) Step(state engine.State) engine.Step {
	if state[fit.KeyMoments] == nil {
		return engine.Step{Len: outcomeTotalsLength + 2*len(r.Spans()), Local: r.sums, Apply: r.begin}
	}

	var searches []engine.Step
	for name, o := range r.searches(state) {
		searches = append(searches, o.Step(state.Part(name)).Under(name))
	}
	if all := engine.Concat(searches...); all.Len > 0 {
		return all
	}

	own := state.Part(fit.KeyModel)
	s := r.Scaled(state)
	switch {
	case r.Sandwich != nil && state[fit.KeyMeat] == nil && fit.HasEstimates(own):
		return r.Sandwich.Step(len(r.Names()), func(rows *table.Table) (*table.Table, iter.Seq2[int, []float64]) {
			return rows, s.Influences(own[fit.KeyWeights], rows)
		})
	case r.hasAUC() && !fit.HasRanking(state) && own.Scalar(fit.KeyStatus) == fit.Found:
		return r.rankingStep(state, func(rows *table.Table) (scores, outcomes []float64) { return s.Scores(own[fit.KeyWeights], rows) })
	}

	return engine.Step{}
}

// hasAUC reports whether the answer describes how well the model's probabilities predict.
func (r Regression) hasAUC() bool {
	return r.Ratio == "odds" && !r.Design.ByHospital && !r.Weighted && !r.LikelihoodOnly
}

// outcomeTotals begin the first sum of a regression. The moments of the columns follow them.
type outcomeTotals struct {
	outcome  float64
	exposure float64 // exp(offset)
	fit.Constants
}

const outcomeTotalsLength = 4

func (t outcomeTotals) values() []float64 {
	return []float64{t.outcome, t.exposure, t.Omitted, t.Saturated}
}

func outcomeTotalsOf(v []float64) outcomeTotals {
	return outcomeTotals{outcome: v[0], exposure: v[1], Omitted: v[2], Saturated: v[3]}
}

// begin stores the first sum, and starts each search from the intercept that fits the mean outcome.
func (r Regression) begin(state engine.State, sum []float64) (engine.State, error) {
	totals := outcomeTotalsOf(sum)
	state = totals.Constants.StoreIn(state).With(fit.KeyEvents, totals.outcome).With(fit.KeyMoments, sum[outcomeTotalsLength:]...)

	n := max(state.Scalar(engine.KeyRows), 1)
	for name, o := range r.searches(state) {
		start := make([]float64, len(o.Columns))
		if !r.Design.ByHospital && !r.Design.ThroughOrigin {
			start[0] = r.Start(totals.outcome/n, totals.exposure/n)
		}
		state = state.Join(name, engine.State{fit.KeyWeights: start})
	}

	return state, nil
}

// Scaled returns the model with its columns standardised by the summed moments.
func (r Regression) Scaled(state engine.State) fit.ScaledModel {
	return r.Model.WithScales(design.Scales(r.Spans(), state[fit.KeyMoments], state.Scalar(engine.KeyRows)))
}

// searches yields the objective of the model, and of the null model if the answer compares with one.
func (r Regression) searches(state engine.State) iter.Seq2[string, fit.Objective] {
	return func(yield func(string, fit.Objective) bool) {
		at := r.Scaled(state).Derivatives
		if yield(fit.KeyModel, fit.Objective{Columns: r.Names(), Evaluate: at}) && !r.Design.ByHospital && !r.LikelihoodOnly {
			yield(fit.KeyNull, fit.Objective{Columns: []string{design.Intercept}, Evaluate: at})
		}
	}
}

// sums returns this hospital's part of the first sum.
func (r Regression) sums(rows *table.Table) []float64 {
	var t outcomeTotals
	if r.Linear {
		// A linear model needs none of the totals: its outcome is centred, and its likelihood follows from the residuals.
		return append(t.values(), r.Moments(rows)...)
	}

	outcomes := rows.Columns[r.Outcome.Name]
	offsets := r.Design.Offsets(rows)
	for i, count := range engine.WeightsOf(rows) {
		y := outcomes[i]
		t.outcome += y
		t.exposure += math.Exp(offsets[i])
		t.Omitted += count * r.Omitted(y)
		t.Saturated += count * r.Saturated(y)

		// A proportion of count trials has a binomial coefficient in its likelihood.
		if r.Ratio == fit.Binomial.Ratio && y > 0 && y < 1 {
			t.Omitted -= combin.LogGeneralizedBinomial(count, count*y)
		}
	}

	return append(t.values(), r.Moments(rows)...)
}

func (r Regression) Reveals() string {
	coefficients := len(r.Names())
	sums := fit.DerivativesLength(coefficients)
	if r.Ratio == fit.Poisson.Ratio {
		return fit.RevealsCoefficients + ", and the totals in each step that lead there."
	}
	return fmt.Sprintf("%s, and %d totals in each step that lead there. With reveal = \"coefficients\" there are %d.",
		fit.RevealsCoefficients, sums,
		coefficients)
}

// Result returns the coefficients, how well the model fits, and how well it predicts events.
func (r Regression) Result(state engine.State) result.Answer {
	own := state.Part(fit.KeyModel)
	s := r.Scaled(state)
	e := fit.NewEstimates(own, r.Names(), r.Design)
	e.Ratio = r.Ratio
	e.Meat = fit.MeatOf(state).Triangle
	e.MarkSeparated(own, r.Design, s.Columns, len(e.Names)-len(s.Columns))
	// If all patients have the event, a logistic fit diverges and is refused for that. A Poisson fit converges, so it is refused here.
	if r.Ratio == "risk" && state.Scalar(fit.KeyEvents) == state.Scalar(engine.KeyRows) {
		e.Refusal = "the outcome is the same in all patients"
	}
	if r.Sandwich != nil && e.Meat == nil && e.Refusal == "" {
		e.Refusal = "an earlier release left out the sums for robust standard errors here: ask again"
	}

	a := s.Answer(state, e)
	if a.Refused != "" {
		return a
	}
	if r.Outcome.Levels != nil {
		a.Glance["nevent"] = result.Number(state.Scalar(fit.KeyEvents))
	}
	if state[fit.KeyMeat] != nil {
		delete(a.Glance, "statistic") // its F test trusts the model
		delete(a.Glance, "p.value")
		r.Sandwich.Describe(&a, state)
	}
	if r.Weighted && (r.Linear || a.Errors != nil) { // the loss is a likelihood only where weights count trials or rows
		for _, name := range []string{"logLik", "AIC", "BIC"} {
			delete(a.Glance, name)
		}
		for i := range a.Terms {
			a.Terms[i].ModelError = 0
		}
	}
	if !r.Linear {
		fit.AddAUCAndCalibration(&a, state)
	}
	if r.Design.CellMeans != nil {
		// A linear model has t intervals. For the others 0 degrees of freedom stand for the normal distribution.
		fit.ToCellMeans(&a, r.Design, num.Indicator(r.Linear)*float64(a.Glance["df.residual"]))
	}
	if _, ok := a.Glance["r.squared"]; ok && r.Design.Offset != nil {
		engine.AddNote(&a, "R² and F are those of the outcome less the offset; summary.lm may count the offset as explained.")
	}
	return a
}

// rankingStep returns the next sum for the AUC. Centred columns put the mean score at the intercept, and the search has summed the
// squares around it. With an offset or without an intercept the moments of the scores take a sum of their own.
func (r Regression) rankingStep(state engine.State, predict func(rows *table.Table) (scores, outcomes []float64)) engine.Step {
	own := state.Part(fit.KeyModel)
	n := state.Scalar(engine.KeyRows)
	mean := own[fit.KeyWeights][0]
	variance := fit.ExtraOf(own).ScoreSquares / n

	if sums := state[keyScoreMoments]; sums != nil {
		total := sums[0]
		squares := sums[1]
		mean = total / n
		variance = max(0, squares/n-float64(mean*mean))
	} else if (r.Design.Offset != nil || r.Design.ThroughOrigin) && !fit.HasBegunRanking(state) {
		return engine.Store(keyScoreMoments, 2, func(rows *table.Table) []float64 {
			scores, _ := predict(rows)
			return []float64{num.Sum(scores), floats.Dot(scores, scores)}
		})
	}

	return fit.RankingStep(ranking.Scale{Middle: mean, Spread: math.Sqrt(variance)}, state, predict)
}

// HasLikelihood reports whether nested models of an analysis can be compared by their likelihoods. Those with weights, robust
// standard errors, a penalty or a restricted likelihood cannot: their splines have Wald tests only.
func HasLikelihood(a engine.Method) bool {
	switch a := a.(type) {
	case Regression:
		return a.Sandwich == nil
	case profiled, maximumLikelihood, overdispersed, randomIntercept:
		return true
	}

	return false
}
