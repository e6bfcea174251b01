package adaptive

import (
	"math"
	"slices"
	"sync"

	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
)

const (
	momentum = 0.6
	// stepSize is the part of Newton's step that is taken. A whole one oscillates where the clipped moments understate the curvature.
	stepSize = 0.5
	// averaged is the number of the last iterates that make the model. Each that is left out wastes some of its share of ρ.
	averaged = Steps - 3

	// interceptWeight is the bound of the intercepts' gradient beside that of the slopes'. With a bound of their own they are hardly ever
	// clipped, which keeps the mean risk right.
	interceptWeight = 0.3

	// The penalty is baseDecay, and grows by noiseDecay times the ratio of the noise's variance to that of sampling.
	baseDecay  = 2
	noiseDecay = 45
)

// decay returns the factor of the ridge penalty.
func (f Fit) decay() float64 { return baseDecay + float64(noiseDecay*f.noiseRatio) }

// family has what the descent needs to know of a loss.
type family struct {
	curvature float64 // its usual second derivative by a score
	clip      float64 // the residual beyond which the gradient of a usual row's slopes is clipped
	largest   float64 // the residual beyond which that of the intercepts is

	firstBound    float64 // of the norm of the constant model's residuals
	firstVariance float64 // of each of those residuals, in units of that bound
}

// family lets the clip grow with the commonest class, as the residuals of the other classes do. A fixed clip would cut those alone.
func (f Fit) family() family {
	if f.isLinear() {
		return family{curvature: 1, clip: 0.8, largest: 2, firstBound: 0.8, firstVariance: 0.5}
	}

	if f.isSurvival() {
		events := f.eventShare()
		return family{curvature: max(events, 0.1), clip: 1, largest: 1 + events, firstBound: 1, firstVariance: events * (1 - float64(events/2))}
	}

	shares := num.Multiple(1/num.Sum(f.classes), f.classes)
	commonest := slices.Max(shares)
	if f.Classes == 2 {
		variance := shares[0] * shares[1]
		return family{
			curvature: max(variance, 0.1), clip: 0.7 * commonest, largest: 1, firstBound: commonest, firstVariance: variance / square(commonest),
		}
	}

	agreement := cholesky.Dot(shares, shares)
	ofRarest := 1 - float64(2*slices.Min(shares)) + agreement // the squared norm of that class's residuals
	return family{
		curvature: min(commonest, 0.5), clip: max(commonest, 0.5), largest: math.Sqrt2,
		firstBound: math.Sqrt(ofRarest), firstVariance: (1 - agreement) / float64(f.Classes) / ofRarest,
	}
}

// constantScores returns the scores of the best constant model.
func (f Fit) constantScores() (scores []float64) {
	switch {
	case f.scalesOutcome():
		return []float64{0}
	case f.Classes == 2:
		return []float64{num.Log(f.classes[1] / f.classes[0])}
	}

	for _, patients := range f.classes {
		scores = append(scores, num.Log(patients/num.Sum(f.classes)))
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

// means applies the inverse link function. The score of a survival time stays, since what it expects depends on the row's time.
func (f Fit) means(scores []float64) []float64 {
	switch {
	case f.scalesOutcome():
		return scores
	case f.Classes == 2:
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
	if f.isSurvival() {
		return []float64{num.Sum(f.intervalResiduals(means[0], row))}
	}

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
	whitening := sync.OnceValue(f.whitening) // most sums are only asked for their length
	whiten := f.whitener(whitening)
	loss := f.family()
	slopesBound := loss.clip * f.usualNorm
	interceptUnit := interceptWeight * slopesBound / loss.largest
	start := f.constantScores()

	ahead := slices.Clone(f.iterate)
	for i, v := range f.velocity {
		ahead[i] += float64(momentum * v)
	}

	vector := func(row, v []float64) {
		white := whiten(row)
		scores := scoresOf(ahead, white)
		for output := range scores {
			scores[output] += start[output]
		}
		residuals := f.residuals(f.means(scores), row)

		forIntercepts := interceptUnit * loss.largest / max(loss.largest, norm(residuals))
		forSlopes := f.slopesFactor(white, residuals, slopesBound)
		outer(v, num.Multiple(forSlopes, residuals), white)
		for output, residual := range residuals {
			v[output*k] = forIntercepts * residual
		}
	}

	learn := func(next *Fit, r revealed) {
		for output := range f.outputs() { // the first value of a whitened row is 1/Scale[0]
			r.values[output*k] /= whitening().Scale[0] * interceptUnit
		}
		next.descend(f.Step(), whitening(), ahead, r)
	}
	sum := Sum{Length: len(ahead), bound: slopesBound * math.Sqrt(1+interceptWeight*interceptWeight), vector: vector, learn: learn}
	if f.isSurvival() {
		weights := sync.OnceValue(func() []float64 { return whitening().Solve(ahead) })
		return f.withBaseline(sum, func(row []float64) float64 { return cholesky.Dot(weights(), f.design(row)) })
	}
	return sum
}

// slopesFactor returns the factor by which the gradient of a whitened row's slopes is shortened to a bound.
//
// A long row of classes gets a weight that does not depend on its outcome (Mallows 1975). Clipping alone would shorten the gradients of
// a rare level's events more than those of its other patients, and so erase or exaggerate its effect. The residuals of a number are taken
// to be symmetric, so it needs no weights.
func (f Fit) slopesFactor(white, residuals []float64, bound float64) float64 {
	length := norm(white[1:])
	factor := bound / max(bound, norm(residuals)*length)
	if f.isLinear() {
		return factor
	}
	return min(factor, f.usualNorm/max(f.usualNorm, length))
}

// information returns the curvature of all patients' loss by a whitened weight.
func (f Fit) information() float64 { return float64(f.Patients() * f.family().curvature) }

// hessian returns the same with the penalty, which is largest in a direction where only the ridge has variance.
func (f Fit) hessian() float64 { return f.information() + f.decay()/f.ridge }

// descend takes a step of Nesterov's method, from 1.
//
// A step without some hospitals is shorter by their share of the patients. So the few who remain neither amplify the noise, nor pull the
// model far their way.
func (f *Fit) descend(step int, whitening *cholesky.Factors, ahead []float64, gradient revealed) {
	present := *f
	present.patients = gradient.patients
	present.noiseRatio = square(gradient.noise) / Steps * (1 + f.ridge) / present.information()
	f.noiseRatio = present.noiseRatio
	decay, hessian := present.decay(), present.hessian()/f.present(gradient)

	// The penalty is on the slopes of the design, before its whitening.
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
		f.velocity[i] = float64(momentum*f.velocity[i]) - stepSize*(g+float64(decay*penalty[i]))/hessian
		f.iterate[i] += f.velocity[i]
		if step > Steps-averaged {
			f.average[i] += f.iterate[i] / averaged
		}
	}
}

// latestWeights returns those of the design's columns, by output and with each intercept first. They are nil before the moments.
func (f Fit) latestWeights() (weights []float64) {
	white := f.iterate
	switch {
	case !f.isAfter(momentsStage):
		return nil
	case f.isAfter(checkStage):
		return slices.Clone(f.weights)
	case f.isAfter(gradientStage):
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
