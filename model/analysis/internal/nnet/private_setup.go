package nnet

import (
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// A product that is added to is wrapped in float64(…), which prevents a fused multiply-add: all hospitals must get the same bits.

// With differential privacy, one noisy sum standardises the columns. A row's part consists of 1, the position u of each column in its
// declared range from −1 to 1, 2u² − 1 for each column that is no indicator, and its class. A numeric outcome is a further column.

// classWeight is the value that marks a row's class. It is larger than the others, because the frequency of a rare class is small.
const classWeight = 2

// isIndicator reports whether a span belongs to a column of zeros and ones.
func (n Network) isIndicator(span int) bool {
	return span < len(n.Design.Columns) && n.Design.Columns[span].IsLevel()
}

// setupSize returns the length of a patient's part, and a bound on its norm.
func (n Network) setupSize() (length int, norm float64) {
	length = 1
	for j := range n.Spans() {
		length++
		if !n.isIndicator(j) {
			length++
		}
	}

	if n.Linear {
		return length, math.Sqrt(float64(length))
	}
	return length + n.countedClasses(), math.Sqrt(float64(length) + classWeight*classWeight)
}

// setupBlock sums the mean part of each training patient's rows.
func (p *Private) setupBlock() block {
	add := func(sum []float64, train, _ *table.Table, _ [32]byte) {
		x := p.Design.Matrix(train, len(p.Design.Columns))
		outcomes := train.Columns[p.Outcome.Name]
		spans := p.Spans()

		for _, own := range engine.RowsByPatient(train) {
			mean := make([]float64, len(sum))
			for _, row := range own {
				part := []float64{1}
				values := append(x[row], outcomes[row])
				for j, span := range spans {
					u := span.Position(values[j])
					part = append(part, u)
					if !p.isIndicator(j) {
						part = append(part, 2*u*u-1)
					}
				}
				for class := range p.countedClasses() {
					part = append(part, classWeight*num.Indicator(outcomes[row] == float64(class)))
				}

				for i, value := range part {
					mean[i] += value / float64(len(own))
				}
			}
			p.setup.Add(sum, mean)
		}
	}
	return block{scale: p.setup, add: add, apply: p.takeSetup}
}

// Where noise hides a column, its scale shrinks towards these priors for u. They are those of tasks with differential privacy.
const (
	priorMeanSD      = 1.0 / 4
	priorVariance    = 1.0 / 36
	priorVarianceSD  = 1.0 / 16
	smallestVariance = 1.0 / 256
)

// minSignal is how many standard deviations of its noise a figure has to reach, such as the number of training patients.
const minSignal = 3

// takeSetup stores the noisy number of patients, the scales of the columns, and the initial weights.
func (p *Private) takeSetup(state engine.State, words []int64, hospitals int) engine.State {
	patients := p.setup.Count(words[0], hospitals)
	noise := p.setup.Noise(hospitals)
	state = state.With(engine.KeyRows, patients).With(engine.KeyStrata, float64(hospitals-p.helping))
	if patients < minSignal*noise {
		return state.With(fit.KeyMoments, patients).With(keyHidden, 1)
	}

	next := func() float64 {
		words = words[1:]
		return p.setup.Decode(words[0]) / patients
	}

	moments := []float64{patients}
	meanNoise := noise / patients
	var unresolved []float64
	for j := range p.Spans() {
		mean := min(1, max(-1, next()))
		variance := 1.0 // of an indicator with two equal halves
		if !p.isIndicator(j) {
			var isResolved bool
			if mean, variance, isResolved = shrinkMoments(mean, next(), meanNoise); !isResolved {
				unresolved = append(unresolved, float64(j))
			}
		}
		moments = append(moments, mean*patients, math.Sqrt(variance)*patients) // as design.Scales reads them
	}

	var classes []float64
	for range p.countedClasses() {
		// A class counts at least as much as its noise, since the initial biases take its logarithm.
		classes = append(classes, max(next(), meanNoise)*patients/classWeight)
	}

	if unresolved != nil {
		state = state.With(keyUnresolved, unresolved...)
	}
	state = state.With(fit.KeyMoments, moments...).With(keyRound, 1).With(keyTrained, 0)
	// There is no second sum to refine the noisy scales, so the standardiser that follows them is the identity.
	state = state.With(keyMean, make([]float64, p.shape.Inputs)...).With(keySD, slices.Repeat([]float64{1}, p.shape.Inputs)...)
	return state.With(fit.KeyWeights, p.initialWeights(standardiser(state), classes)...)
}

// shrinkMoments estimates the mean and the variance of u from the means of u and 2u² − 1, whose noise has the standard deviation meanNoise.
// isResolved reports whether the variance stands out from the noise.
func shrinkMoments(first, second, meanNoise float64) (mean, variance float64, isResolved bool) {
	mean = model.PosteriorMean(min(1, max(-1, first)), meanNoise, 0, priorMeanSD)

	varianceNoise := noiseOfVariance(mean, meanNoise)
	measured := float64((second+1)/2) - float64(mean*mean)
	variance = max(smallestVariance, varianceNoise, model.PosteriorMean(measured, varianceNoise, priorVariance, priorVarianceSD))
	return mean, variance, measured >= max(smallestVariance, varianceNoise)
}

// noiseOfVariance bounds the standard deviation of the noise in (second + 1)/2 − mean² by meanNoise/2 plus 2·|mean|·meanNoise.
func noiseOfVariance(mean, meanNoise float64) float64 {
	return float64(meanNoise * (0.5 + float64(2*math.Abs(mean))))
}
