package spdz

import (
	"math"

	"consilium/model"
)

// Entrywise error bounds grow with every training step, because they ignore that gradient descent is a contraction. Without hidden
// layers a bound on the Euclidean norm of the error can use that. If a step takes w to w', it takes w+δ to w' + (I − η/m·XᵀDX − ηλI)·δ
// plus its own rounding error. Here η is the learning rate, λ the weight decay, X the m rows of the batch, and the diagonal D holds
// slopes of the output activation between the two predictions.

// noteRounding raises rateError to the relative error of a factor of the update that is rounded to so many fractional bits.
func (r *trainer) noteRounding(factor float64, bits int) {
	r.rateError = max(r.rateError, math.Abs(math.Ldexp(toFixed(factor, bits).Float(), -bits)/factor-1))
}

// hasContractionBound reports whether that bound applies: the network has no hidden layer, and its output is differentiable.
func (r *trainer) hasContractionBound() bool {
	return len(r.Hidden) == 0 && !r.Output.Clip && !r.Output.Rectifier
}

// stepWithErrorBound takes a step in the clear from weights treated as exact, and then updates the bound on the norm of their
// error.
func (r *trainer) stepWithErrorBound(x, y *Secret) error {
	before := r.weights[0]
	exact := *before
	exact.err = make([]float64, len(before.err))
	r.weights = Weights{&exact}
	if err := r.descend(x, y); err != nil {
		return err
	}

	r.errorNorm = r.contraction(x, before)*r.errorNorm + r.stepError(x)
	for i := range r.weights[0].err {
		r.weights[0].err[i] = r.errorNorm
	}
	return nil
}

// stepError bounds the norm of the error of one step from exact weights: η/m·‖X‖ times the norm of the errors of the predictions,
// plus the truncation error.
func (r *trainer) stepError(x *Secret) float64 {
	d := x.Cols
	squares := make([]float64, d*d)
	predictions := 0.0
	for i := range x.Rows {
		predictions += r.predictionErrors[i] * r.predictionErrors[i]
		for j := range d {
			for k := range d {
				squares[j*d+k] += x.value(i*d+j) * x.value(i*d+k)
			}
		}
	}

	rounded := r.engine.TruncationError(r.weights[0].Bits) * math.Sqrt(float64(d))
	return (1+r.rateError)*r.Rate/float64(x.Rows)*math.Sqrt(largestEigenvalue(squares, d)*predictions) + rounded
}

// contraction bounds the spectral norm of I − η/m·XᵀDX − ηλI. The matrix decreases with D in the Loewner order, so its eigenvalues
// lie between those for the smallest and for the largest possible D.
func (r *trainer) contraction(x, w *Secret) float64 {
	d := x.Cols
	rate := r.Rate / float64(x.Rows)
	flat := make([]float64, d*d)
	steep := make([]float64, d*d)
	maxCurvature := r.Output.maxCurvature()
	for i := range x.Rows {
		var z, square float64
		for j := range d {
			z += x.value(i*d+j) * w.value(j)
			square += x.value(i*d+j) * x.value(i*d+j)
		}

		// By Cauchy–Schwarz the row's pre-activation z is off by at most ‖x‖·errorNorm. Its entry of D then lies in slope ± within,
		// which also covers the rounding of the rate. flat takes the smallest entries, and steep the largest.
		off := math.Sqrt(square) * r.errorNorm
		slope, curvature := r.Output.slopeAt(z, off, maxCurvature)
		within := curvature*off + r.rateError*(math.Abs(slope)+curvature*off)
		for j := range d {
			for k := range d {
				product := rate * x.value(i*d+j) * x.value(i*d+k)
				flat[j*d+k] -= (slope - within) * product
				steep[j*d+k] -= (slope + within) * product
			}
		}
	}

	// Add I − ηλI. Weight 0 is the bias, which does not decay.
	for j := range d {
		decay := r.Rate * r.L2
		if j == 0 {
			decay = 0
		}
		flat[j*d+j] += 1 - decay*(1-r.rateError)
		steep[j*d+j] += 1 - decay*(1+r.rateError)
	}
	return max(largestEigenvalue(flat, d), largestEigenvalue(steep, d))
}

// slopeAt returns the derivative of the activation at z, and a bound on its second derivative within the given distance of z. The
// bound comes from the second derivative at z and a bound on the third, or from maxCurvature inside the interval.
func (a Activation) slopeAt(z, within, maxCurvature float64) (slope, curvature float64) {
	if a.isIdentity() {
		return 1, 0
	}
	_, slope = a.Polynomial.At(z)
	reach := (math.Abs(z) + within) / a.Polynomial.Interval
	second, third := higherDerivatives(a.Polynomial, z/a.Polynomial.Interval, reach)
	curvature = math.Abs(second) + third*within
	if reach <= 1 {
		curvature = min(curvature, maxCurvature)
	}
	return slope, curvature
}

// maxCurvature bounds the absolute second derivative on the interval: its maximum on a grid, plus what the third derivative can add
// between grid points.
func (a Activation) maxCurvature() float64 {
	if a.isIdentity() {
		return 0
	}

	const points = 1 << 13
	var largest, third float64
	for i := range points + 1 {
		var second float64
		// The grid covers t = x/Interval from −1 to 1. The bound on the third derivative is the same at every point.
		second, third = higherDerivatives(a.Polynomial, 2*float64(i)/points-1, 1)
		largest = max(largest, math.Abs(second))
	}
	return largest + third*a.Polynomial.Interval/points
}

// higherDerivatives returns the second derivative of p at t, and a bound on the third for |t| ≤ reach, both with respect to x.
func higherDerivatives(p model.Polynomial, t, reach float64) (second, third float64) {
	for k := len(p.Coefficients) - 1; k >= 2; k-- {
		c := float64(k*(k-1)) * p.Coefficients[k]
		second = second*t + c
		if k >= 3 {
			third = third*reach + float64(k-2)*math.Abs(c)
		}
	}
	square := p.Interval * p.Interval
	return second / square, third / (square * p.Interval)
}

// largestEigenvalue returns a tight upper bound on the spectral radius of a symmetric d×d matrix, from the trace of a high power:
// |λ| ≤ (Σλ^(2p))^(1/2p).
func largestEigenvalue(m []float64, d int) float64 {
	const doublings = 10 // p = 2⁹: d^(1/1024) is a factor of 1.003 for d = 14
	// Square the matrix repeatedly. Each time it is first divided by its largest entry, against overflow, and scale collects the
	// divisors' roots.
	scale := 1.0
	power := m
	for k := range doublings {
		norm := 0.0
		for _, v := range power {
			norm = max(norm, math.Abs(v))
		}
		if norm == 0 {
			return 0
		}

		next := make([]float64, d*d)
		for i := range d {
			for j := range d {
				for l := range d {
					next[i*d+j] += power[i*d+l] / norm * power[l*d+j] / norm
				}
			}
		}
		scale *= math.Pow(norm, math.Ldexp(1, -k))
		power = next
	}

	trace := 0.0
	for i := range d {
		trace += power[i*d+i]
	}
	return scale * math.Pow(trace, math.Ldexp(1, -doublings))
}
