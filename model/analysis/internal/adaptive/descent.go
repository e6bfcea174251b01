package adaptive

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
)

const (
	momentum = 0.6

	// interceptWeight is the bound of the intercepts' gradient beside that of the slopes'. With a bound of their own they are hardly ever
	// clipped, which keeps the mean risk right.
	interceptWeight = 0.5

	// The penalty is baseDecay, and grows by noiseDecay times the ratio of the noise's variance to that of sampling. A larger factor gains
	// a little on most tables, but loses a signal that lies in the difference of two similar inputs.
	baseDecay  = 0.3
	noiseDecay = 10
)

// tuning has the constants in which the revisions differ.
type tuning struct {
	averaged    int     // the last iterates; each that is left out wastes some of its share of ρ
	clipShare   float64 // the share of the commonest class, as the clip assumes it
	scoresRidge float64 // is added to the features' variances when the check scales the scores
}

// tuning lets the clip grow with the commonest class, as the residuals of the other classes do. A fixed clip would cut those alone.
func (f Fit) tuning() tuning {
	if !f.IsRevised {
		return f.firstTuning()
	}
	return tuning{averaged: Steps - 2, clipShare: max(slices.Max(f.classes)/f.Patients(), 0.5)}
}

// decay returns the factor of the ridge penalty.
func (f Fit) decay() float64 { return baseDecay + float64(noiseDecay*f.noiseRatio) }

// family has what the descent needs to know of a loss.
type family struct {
	curvature float64 // its usual second derivative by a score
	clip      float64 // the residual beyond which the gradient of a usual row's slopes is clipped
	largest   float64 // the residual beyond which that of the intercepts is
}

func (f Fit) family() family {
	switch patients := f.Patients(); f.Classes {
	case 1:
		return family{curvature: 1, clip: 0.8, largest: 2}
	case 2:
		return family{curvature: max(f.classes[0]*f.classes[1]/square(patients), 0.1), clip: 0.7 * f.tuning().clipShare, largest: 1}
	default:
		return family{curvature: min(slices.Max(f.classes)/patients, 0.5), clip: f.tuning().clipShare, largest: math.Sqrt2}
	}
}

// constantScores returns the scores of the best constant model.
func (f Fit) constantScores() (scores []float64) {
	switch f.Classes {
	case 1:
		return []float64{0}
	case 2:
		return []float64{num.Log(f.classes[1] / f.classes[0])}
	}

	for _, patients := range f.classes {
		scores = append(scores, num.Log(patients/f.Patients()))
	}
	return scores
}

// scoresOf returns the score of each output for a row of the design.
func scoresOf(weights, x []float64) (scores []float64) {
	for own := range slices.Chunk(weights, len(x)) {
		scores = append(scores, cholesky.Dot(own, x))
	}
	return scores
}

// means applies the inverse link function.
func (f Fit) means(scores []float64) []float64 {
	switch f.Classes {
	case 1:
		return scores
	case 2:
		return []float64{sigmoid(scores[0])}
	}

	top := slices.Max(scores)
	means := make([]float64, len(scores))
	for i, score := range scores {
		means[i] = num.Exp(score - top)
	}
	return num.Multiple(1/num.Sum(means), means)
}

// residuals returns the derivatives of a row's loss by its scores.
func (f Fit) residuals(means, row []float64) []float64 {
	target := f.target(row)
	if f.outputs() == 1 {
		return []float64{means[0] - target}
	}

	residuals := make([]float64, len(means))
	for class, mean := range means {
		residuals[class] = mean - num.Indicator(target == float64(class))
	}
	return residuals
}

func sigmoid(x float64) float64 { return 1 / (1 + num.Exp(-x)) }

func norm(x []float64) float64 { return math.Sqrt(cholesky.Dot(x, x)) }

// gradient sums the clipped gradients by the whitened weights, at the point to which the momentum leads.
func (f Fit) gradient() Sum {
	k := f.columns()
	whitening := f.whitening()
	loss := f.family()
	slopesBound := loss.clip * f.usualNorm
	interceptUnit := interceptWeight * slopesBound / loss.largest
	start := f.constantScores()

	ahead := slices.Clone(f.iterate)
	for i, v := range f.velocity {
		ahead[i] += float64(momentum * v)
	}

	vector := func(row, v []float64) {
		white := whitening.Forward(f.design(row))
		scores := scoresOf(ahead, white)
		for output := range scores {
			scores[output] += start[output]
		}
		residuals := f.residuals(f.means(scores), row)

		forIntercepts := interceptUnit * loss.largest / max(loss.largest, norm(residuals))
		length := norm(white[1:])
		forSlopes := min(f.rowWeight(length), slopesBound/max(slopesBound, norm(residuals)*length))
		for output, residual := range residuals {
			v[output*k] = forIntercepts * residual
			for j := 1; j < k; j++ {
				v[output*k+j] = forSlopes * residual * white[j]
			}
		}
	}

	learn := func(next *Fit, r revealed) {
		for output := range f.outputs() { // the first value of a whitened row is 1/Scale[0]
			r.values[output*k] /= whitening.Scale[0] * interceptUnit
		}
		next.descend(whitening, ahead, r)
	}
	return Sum{Length: len(ahead), bound: slopesBound * math.Sqrt(1+interceptWeight*interceptWeight), vector: vector, learn: learn}
}

// rowWeight returns the weight of a whitened row of some length, which does not depend on its outcome (Mallows 1975). Clipping alone
// would shorten the gradients of a rare level's events more than those of its other patients, and so erase or exaggerate its effect.
// The residuals of a number are taken to be symmetric, so it needs no weights.
func (f Fit) rowWeight(length float64) float64 {
	if !f.IsRevised || f.isLinear() {
		return 1
	}
	return f.usualNorm / max(f.usualNorm, length)
}

// descend takes a step of Nesterov's method. After the whitening, the Hessian is about the information times the identity.
func (f *Fit) descend(whitening *cholesky.Factors, ahead []float64, gradient revealed) {
	information := float64(gradient.patients * f.family().curvature)
	f.noiseRatio = square(gradient.noise) / Steps * (1 + f.ridge) / information
	decay := f.decay()
	averaged := f.tuning().averaged

	// The penalty is on the slopes of the features themselves.
	var penalty []float64
	for own := range slices.Chunk(ahead, f.columns()) {
		slopes := whitening.Solve(own)
		slopes[0] = 0
		penalty = append(penalty, whitening.Forward(slopes)...)
	}

	f.velocity = slices.Clone(f.velocity)
	f.iterate = slices.Clone(f.iterate)
	f.average = slices.Clone(f.average)
	for i, g := range gradient.values {
		f.velocity[i] = float64(momentum*f.velocity[i]) - (g+float64(decay*penalty[i]))/(information+decay/f.ridge)
		f.iterate[i] += f.velocity[i]
		if f.Number > checkSum-averaged {
			f.average[i] += f.iterate[i] / float64(averaged)
		}
	}
}

// Weights returns the latest weights of the features, by output and with each intercept first. They are nil before the moments.
func (f Fit) Weights() (weights []float64) {
	white := f.iterate
	switch {
	case f.Refused || f.Number <= momentsSum:
		return nil
	case f.Number > checkSum:
		return slices.Clone(f.weights)
	case f.Number == checkSum:
		white = f.average
	}

	k := f.columns()
	whitening := f.whitening()
	for output, start := range f.constantScores() {
		weights = append(weights, whitening.Solve(white[output*k:][:k])...)
		weights[output*k] += start
	}
	return weights
}
