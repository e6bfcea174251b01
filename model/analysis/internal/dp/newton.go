package dp

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// A logistic regression with noise takes Newton steps with small shares of the budget until it is near the optimum, and then one
// with all that is left. Earlier sums that were taken near the optimum are averaged with the last, so their budget is not lost.

// approachShares are the shares of the budget for the steps before the last, of which most fits need one or two.
var approachShares = []float64{0.04, 0.06, 0.09, 0.13, 0.18}

// A patient with the residual r, the variance v = p(1−p), the weight w and a row x of squared length at most B/w contributes
//
//	w·r·x,   √(11/B)·w·v·xxᵀ,   √(5/B)·w(1−w)·v·xxᵀ.
//
// The gradient is longest where v is 0, and the matrices where |r| is ½. With these factors the three together are never longer
// than √B, the bound of the gradient alone, so the matrices cost no budget. The third is the Hessian minus the variance of the
// gradient.
const (
	hessianFactor = 11
	deficitFactor = 5
)

// Limits beyond which a fit with noise is refused.
const (
	maxHessianError = 0.3 // relative error of the Hessian's inverse
	maxRemainder    = 0.5 // of the linearisation, in standard errors
	maxScoreSpread  = 0.7 // root mean square error of the patients' log-odds
)

// noisyDerivatives are the derivatives of the loss at some weights, from one sum or the average of several.
type noisyDerivatives struct {
	weights, gradient []float64
	hessian, deficit  []float64 // upper triangles
	noise             float64   // standard deviation in each entry of the gradient
}

// logisticSum adds up the derivatives at the current weights.
func (f Regression) logisticSum(state engine.State) *BoundedSum {
	k := f.size()
	bound := state.Scalar(keyRowBound)
	s := &BoundedSum{Length: k + 2*cholesky.TriangleLength(k), Share: 1 - state.Scalar(keySpent), Sensitivity: math.Sqrt(bound)}
	if state[keyNear] == nil {
		s.Share = approachShares[len(f.history(state))]
	}

	s.Each = func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, 0, s.Length)
		weights := state[fit.KeyWeights]
		hessian := math.Sqrt(hessianFactor / bound)
		deficit := math.Sqrt(deficitFactor / bound)
		f.eachRow(state, rows, func(x []float64, weight, y float64) {
			_, first, second := f.Row(cholesky.Dot(weights, x), y, 0)
			vector = num.AppendMultiple(vector[:0], weight*first, x)
			vector = appendOuter(vector, hessian*weight*second, x)
			add(appendOuter(vector, deficit*weight*(1-weight)*second, x))
		})
	}
	return s
}

// history returns the sums of derivatives so far. Each is stored as its noise, the weights, and the revealed values.
func (f Regression) history(state engine.State) (sums []noisyDerivatives) {
	k := f.size()
	bound := state.Scalar(keyRowBound)
	triangle := cholesky.TriangleLength(k)
	for stored := range slices.Chunk(state[keyDerivatives], 1+2*k+2*triangle) {
		matrices := stored[1+2*k:]
		sums = append(sums, noisyDerivatives{
			noise:    stored[0],
			weights:  stored[1 : 1+k],
			gradient: stored[1+k : 1+2*k],
			hessian:  symmetric(matrices, k, math.Sqrt(hessianFactor/bound)),
			deficit:  symmetric(matrices[triangle:], k, math.Sqrt(deficitFactor/bound)),
		})
	}

	return sums
}

// averaged returns the mean of several sums, weighted by the inverse variance of their noise, and those weights.
func averaged(sums []noisyDerivatives) (mean noisyDerivatives, shares []float64) {
	for _, d := range sums {
		shares = append(shares, 1/(d.noise*d.noise))
	}
	precision := num.Sum(shares)
	shares = num.Multiple(1/precision, shares)

	average := func(part func(noisyDerivatives) []float64) []float64 {
		values := make([]float64, len(part(sums[0])))
		for t, d := range sums {
			for i, x := range part(d) {
				values[i] += float64(shares[t] * x)
			}
		}
		return values
	}
	return noisyDerivatives{
		weights:  average(func(d noisyDerivatives) []float64 { return d.weights }),
		gradient: average(func(d noisyDerivatives) []float64 { return d.gradient }),
		hessian:  average(func(d noisyDerivatives) []float64 { return d.hessian }),
		deficit:  average(func(d noisyDerivatives) []float64 { return d.deficit }),
		noise:    1 / math.Sqrt(precision),
	}, shares
}

// newtonStep is a step from averaged derivatives. Its errors are measured in the gradient at its end, for one coordinate.
type newtonStep struct {
	noisyDerivatives
	factors      *cholesky.Factors // of the Hessian plus the ridge
	ridge        float64
	step         []float64 // to be subtracted from the weights
	hessianNoise float64   // standard deviation on the diagonal
	remainder    float64   // what the linearisation leaves out
	variance     float64   // of the noise in gradient and Hessian, plus the squared remainder
}

// stepFrom returns the Newton step from the average of some sums. A cautious step has a ridge of the size of the Hessian's
// noise. Any step has one if the noisy Hessian is not positive definite.
func (f Regression) stepFrom(state engine.State, sums []noisyDerivatives, cautious bool) newtonStep {
	mean, shares := averaged(sums)
	s := newtonStep{noisyDerivatives: mean, hessianNoise: mean.noise / math.Sqrt(hessianFactor/state.Scalar(keyRowBound))}

	// Double the ridge until the matrix is positive definite. A cautious step requires that of half its ridge, too.
	hessian := mean.hessian
	s.factors = f.factor(hessian)
	for ridge := s.hessianNoise; cautious || s.factors.Dependent != nil; ridge *= 2 {
		s.ridge = ridge
		hessian = f.withRidge(mean.hessian, ridge)
		s.factors = f.factor(hessian)
		cautious = cautious && f.factor(f.withRidge(mean.hessian, ridge/2)).Dependent != nil
	}
	s.step = s.factors.Solve(s.factors.Forward(mean.gradient))

	// The third derivative of a patient's loss is at most the second, so the remainder of a step δ is about ½·δᵀHδ.
	distance := make([]float64, f.size())
	for t, d := range sums {
		for i := range distance {
			distance[i] = d.weights[i] - mean.weights[i] + s.step[i]
		}
		s.remainder += float64(shares[t] * quadratic(hessian, distance) / 2)
	}

	length := norm(s.step...)
	parts := []float64{s.noise, s.hessianNoise * length, s.ridge * length, s.remainder}
	s.variance = cholesky.Dot(parts, parts)
	return s
}

// bestStep averages as many of the latest sums as make the error of the step smallest.
func (f Regression) bestStep(state engine.State, cautious bool) (best newtonStep) {
	sums := f.history(state)
	for from := range sums {
		if s := f.stepFrom(state, sums[from:], cautious); from == 0 || s.variance < best.variance {
			best = s
		}
	}
	return best
}

// damped shortens a step so that the root mean square change of the whitened patients' log-odds is at most 1.
func damped(step []float64) []float64 { return num.Multiple(1/max(1, norm(step...)), step) }

// learnLogistic takes a step, and decides whether the next one can be the last.
func (f Regression) learnLogistic(state engine.State, values []float64, sd float64) engine.State {
	share := f.logisticSum(state).Share
	state = state.With(keyDerivatives, slices.Concat(state[keyDerivatives], []float64{sd}, state[fit.KeyWeights], values)...)
	if state[keyNear] != nil {
		return f.finishLogistic(state)
	}

	s := f.bestStep(state, true)
	state = state.With(fit.KeyWeights, num.Subtract(s.weights, damped(s.step))...)

	// This step's error e in the gradient makes the next step δ = H⁻¹e, whose expected remainder ½·δᵀHδ is variance·tr(H⁻¹)/2. It is
	// compared with the variance that the gradient would have in a last sum: that of sampling, for which 1/‖H⁻¹‖ is a lower bound,
	// plus that of the noise, which falls in proportion to the share of the budget.
	trace, frobenius := inverseNorms(s.factors)
	remainder := s.variance * trace / 2
	lastVariance := 1/frobenius + float64(sd*sd*share/(1-state.Scalar(keySpent)-share))
	near := norm(s.step...) <= 1 && remainder < maxRemainder/2*math.Sqrt(lastVariance)
	if near || len(f.history(state)) == len(approachShares) {
		state = state.With(keyNear, 1)
	}
	return state
}

// finishLogistic takes the last step, and stores the variance of each coefficient, or refuses.
func (f Regression) finishLogistic(state engine.State) engine.State {
	s := f.bestStep(state, false)
	trace, frobenius := inverseNorms(s.factors)
	hessianError := s.hessianNoise * frobenius
	switch {
	case s.ridge > 0 || hessianError > maxHessianError:
		return f.refuseHidden(state, s.hessian, s.hessianNoise)
	case trace+float64(s.variance*frobenius*frobenius) > maxScoreSpread*maxScoreSpread:
		// tr(H⁻¹) from sampling plus variance·‖H⁻¹‖² from noise is the expected squared error of the whitened weights, and so the mean
		// squared error of the patients' log-odds.
		return f.refuseHidden(state, s.hessian, s.hessianNoise)
	case s.remainder > maxRemainder*math.Sqrt(1/frobenius+s.variance):
		return f.refuseUnconverged(state, s.weights)
	}

	state = state.With(fit.KeyWeights, num.Subtract(s.weights, s.step)...)
	return f.withVariances(state, s.hessian, s.hessianNoise, s.variance, 1, func(x []float64) float64 {
		// The deficit is noisy, so only what exceeds its noise is subtracted.
		information := quadratic(s.hessian, x)
		deficit := quadratic(s.deficit, x) - float64(s.hessianNoise*cholesky.Dot(x, x))
		return information - min(information/2, max(0, deficit))
	})
}

// withVariances stores the sandwich variance of each coefficient, and the variance that an exact fit would have. For x = H⁻¹c, sampling
// returns the sampling variance of x·gradient; noise is the variance that the other errors add to each entry of the gradient. dispersion
// is the residual variance of a linear model, and 1 for a logistic one.
func (f Regression) withVariances(state engine.State, upper []float64, hessianNoise, noise, dispersion float64,
	sampling func(x []float64) float64) engine.State {
	hessian := f.factor(upper)
	unweighted := f.factor(f.unweighted(state, upper))

	var without, with []float64
	for _, c := range f.contrasts(state) {
		x := hessian.Solve(hessian.Forward(c))
		square := cholesky.Dot(x, x)

		// The variance is itself uncertain by the Hessian's noise, which widens the interval as Student's t does.
		// cᵀx is the coefficient's model-based variance, so uncertain is the relative error of that variance.
		uncertain := hessianNoise * square / cholesky.Dot(c, x)
		own := sampling(x)
		with = append(with, (own+float64(noise*square))*(1+float64(4*uncertain*uncertain)))

		u := unweighted.Forward(c)
		without = append(without, min(own, dispersion*cholesky.Dot(u, u)))
	}

	return state.With(keyNoiseless, without...).With(keyVariances, with...)
}
