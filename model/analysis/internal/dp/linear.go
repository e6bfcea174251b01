package dp

import (
	"math"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// A linear regression with noise has to clip residuals, and clipping a skewed outcome biases the fit. So the bound is chosen from
// a noisy histogram of the residuals, far enough in their tail that the bias is small beside the noise.

const (
	usualClip     = 4  // standard deviations of the outcome: the bound for the starting values
	histogramBins = 28 // from 1/64 to 256 standard deviations of the outcome
	significant   = 4  // standard deviations of noise from which a count is taken to be real
)

// Lengths of the parts of the last sum, relative to that of the gradient.
const (
	linearHessianPart  = 0.25
	linearVariancePart = 0.5
	linearClippedPart  = 0.25
)

// binEdge returns the lower edge of a bin of absolute residuals. Each edge is √2 times the one before.
func binEdge(bin int) float64 { return math.Ldexp([]float64{1, math.Sqrt2}[bin%2], bin/2-6) }

// histogramSum counts the patients by their absolute residual at the starting weights.
func (f Regression) histogramSum(state engine.State) *BoundedSum {
	return &BoundedSum{Length: histogramBins, Share: histogramShare, Sensitivity: 1, Each: func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, histogramBins)
		weights := state[fit.KeyWeights]
		f.eachRow(state, rows, func(x []float64, _, y float64) {
			residual := math.Abs(cholesky.Dot(weights, x) - y)
			bin := histogramBins - 1
			for bin > 0 && residual < binEdge(bin) {
				bin--
			}
			addOneHot(add, vector, bin)
		})
	}}
}

// learnClip chooses the bound on residuals. It extrapolates the tail exponentially from the highest bins that stand out of the
// noise, to where so few patients remain that the noise of the gradient exceeds what they lose.
func (f Regression) learnClip(state engine.State, counts []float64, sd float64) engine.State {
	// top becomes the highest bin whose count stands out of the noise.
	top := histogramBins - 1
	for top >= 0 && counts[top] < significant*sd {
		top--
	}
	if top < 0 {
		return state.With(keyRefused, tooFewPatients)
	}

	// tail counts the residuals above the top bin's lower edge, and wider those above the edge before. Their ratio gives the scale of
	// an exponential tail, and the bound is where that tail has only remaining patients left.
	clip := binEdge(top + 1)
	if top > 0 {
		// The next two bins are added although noise hides them singly. The floor on the bin before keeps the ratio at 4/3 or more, and so
		// the scale finite.
		tail := counts[top] + max(0, num.Sum(counts[top+1:min(top+3, histogramBins)]))
		wider := tail + max(counts[top-1], tail/3)
		scale := (binEdge(top) - binEdge(top-1)) / (num.RoughLog(wider/tail) + 0.03) // RoughLog is up to 0.06 too small
		remaining := state.Scalar(keyUnitNoise) / 4
		clip = max(clip, binEdge(top)+float64(scale*num.RoughLog(tail/remaining)))
	}

	// No residual of a fit within the outcome's range is larger than that range.
	widest := (f.Outcome.Range[1] - f.Outcome.Range[0]) / f.scaledBy(state).Unit.Spread
	return state.With(keyClip, min(clip, max(widest, binEdge(top+1))))
}

// linearSum adds up the gradient, the Hessian, the variance of the gradient, and the number of clipped residuals. Residuals are
// in units of their bound.
func (f Regression) linearSum(state engine.State) *BoundedSum {
	// With weight·‖x‖² ≤ length², each of the four parts is at most length times its constant, which gives the sensitivity.
	k := f.size()
	length := math.Sqrt(state.Scalar(keyRowBound))
	s := &BoundedSum{
		Length:      k + 2*cholesky.TriangleLength(k) + 1,
		Share:       1 - state.Scalar(keySpent),
		Sensitivity: length * norm(1, linearHessianPart, linearVariancePart, linearClippedPart),
	}

	s.Each = func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, 0, s.Length)
		weights := state[fit.KeyWeights]
		clip := state.Scalar(keyClip)
		f.eachRow(state, rows, func(x []float64, weight, y float64) {
			residual := (cholesky.Dot(weights, x) - y) / clip
			first := weight * min(1, max(-1, residual))
			vector = num.AppendMultiple(vector[:0], first, x)
			vector = appendOuter(vector, linearHessianPart/length*weight, x)
			vector = appendOuter(vector, linearVariancePart/length*first*first, x)
			add(append(vector, linearClippedPart*length*num.Indicator(math.Abs(residual) > 1)))
		})
	}
	return s
}

// learnLinear takes the one Newton step that a linear model needs, and stores the variance of each coefficient, or refuses.
func (f Regression) learnLinear(state engine.State, values []float64, sd float64) engine.State {
	// Undo the factors of linearSum, in the sums and in their noise.
	k := f.size()
	length := math.Sqrt(state.Scalar(keyRowBound))
	clip := state.Scalar(keyClip)
	hessian := symmetric(values[k:], k, linearHessianPart/length)
	hessianNoise := sd * length / linearHessianPart
	meat := symmetric(values[k+len(hessian):], k, linearVariancePart/length/(clip*clip))
	meatNoise := sd * length * clip * clip / linearVariancePart

	factors := f.factor(hessian)
	if _, frobenius := inverseNorms(factors); factors.Dependent != nil || hessianNoise*frobenius > maxHessianError {
		return f.refuseHidden(state, hessian, hessianNoise)
	}

	// Refuse if more than unitNoise residuals were clipped, beyond what the noise of that count explains.
	if values[len(values)-1] > significant*sd+float64(linearClippedPart*length*state.Scalar(keyUnitNoise)) {
		return state.With(keyRefused, outliersClipped)
	}

	step := factors.Solve(factors.Forward(num.Multiple(clip, values[:k])))
	state = state.With(fit.KeyWeights, num.Subtract(state[fit.KeyWeights], step)...)

	// The robust variance is noisy, so it only counts where it exceeds that of a constant residual variance.
	var meatTrace, hessianTrace float64
	for i := range k {
		meatTrace += meat[cholesky.Triangle(k, i, i)]
		hessianTrace += hessian[cholesky.Triangle(k, i, i)]
	}
	residualVariance := max(meatTrace, math.Sqrt(float64(k))*meatNoise) / hessianTrace

	// The gradient at the end of the step is off by its own noise, and by the Hessian's noise times the step.
	noise := norm(sd*clip, hessianNoise*norm(step...))
	return f.withVariances(state, hessian, hessianNoise, noise*noise, residualVariance, func(x []float64) float64 {
		return max(quadratic(meat, x), residualVariance*quadratic(hessian, x))
	})
}
