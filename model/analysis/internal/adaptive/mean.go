package adaptive

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
)

// This file has the last sum, which moves the intercepts until the mean prediction is that of the rows. Three things pull it away:
//
//   - Clipping draws a long-tailed number from its mean towards its median.
//   - Every other sum averages each patient's rows. But a readmission adds a row, so a row's risk can be twice the patients' mean.
//   - After a hospital has left for good, the intercepts approach the others' rate only as fast as their share of the patients allows.

const (
	// maxFurtherRows is the most rows of a patient that count after the first, if all patients have several. Each one adds noise, so
	// fewer count if fewer patients have several.
	maxFurtherRows = 8
	// rowsWeight is the most that a patient's rows add to their count, beside a bound of 1 for their residuals.
	rowsWeight = 0.3
	// shiftSignal is how many standard deviations of its noise a sum of residuals must exceed.
	shiftSignal = 2
	// minorShift is a change in the classes' shares that alters their loss and accuracy by less than the check's noise.
	minorShift = 0.03
	// minShrinkage is the least part of a class's share that the shift leaves.
	minShrinkage = 0.25
)

// hasLostHospital reports whether the latest sums, as many as half of the gradients, have all lacked the same number of hospitals. A
// shorter absence leaves the intercepts to all who have trained them.
func (f Fit) hasLostHospital() bool { return f.attending < f.hospitals && f.steadySums > Steps/2 }

// countedRows returns the number of a patient's rows whose residuals the last sum adds. The check has calibrated the classes for one row
// of each patient, so that is left out unless a hospital is lost.
func (f Fit) countedRows(rows float64) float64 {
	return min(rows-1, f.furtherRows) + num.Indicator(f.isLinear() || f.hasLostHospital())
}

// needsMean reports whether the last sum can correct anything.
func (f Fit) needsMean() bool { return f.countedRows(math.Inf(1)) > 0 }

// meanResidual sums the residuals of the rows, with far wider bounds than the gradients have. It then counts those rows, and divides each
// among several classes by its probabilities. Of a survival time it counts the events.
func (f Fit) meanResidual() Sum {
	outputs, maxRows := f.outputs(), 1+f.furtherRows
	reach := f.countedRows(maxRows) * f.family().largest
	if f.isLinear() {
		reach = math.Sqrt(f.Patients()) / 3 // in spreads; the noise of the mean then falls as its standard error does
	}

	var rows float64 // of the patient
	begin := func(own [][]float64) { rows = float64(len(own)) }

	vector := func(row, v []float64) {
		means := f.means(scoresOf(f.weights, f.design(row)))
		residuals := f.residuals(means, row)
		counted := []float64{1}
		switch {
		case f.isLinear(): // whose tail must not be winsorised here
			residuals[0] = means[0] - f.numbers[len(f.numbers)-1].standardise(row, math.Inf(1))
		case f.isSurvival():
			observed, expected := f.boundedEvents(means[0], row)
			residuals[0], counted[0] = expected-observed, observed
		case outputs > 1:
			counted = means
		}

		copy(v, shorten(num.Multiple(-f.countedRows(rows)/reach, residuals), 1))
		copy(v[outputs:], num.Multiple(rowsWeight*min(rows, maxRows)/maxRows, counted))
	}

	learn := func(next *Fit, r revealed) {
		totals, counts := r.values[:outputs], r.values[outputs:]
		if max(slices.Max(totals), -slices.Min(totals)) <= shiftSignal*r.noise {
			return
		}
		for i, count := range counts {
			counts[i] = maxRows * max(count/rowsWeight, 10*r.noise/float64(outputs))
		}
		next.shiftMeans(num.Multiple(reach, totals), counts)
	}
	return Sum{Length: 2 * outputs, bound: math.Sqrt(1 + rowsWeight*rowsWeight), begin: begin, vector: vector, learn: learn}
}

// shiftMeans moves the intercepts so that each output's predictions rise by a total over so many rows, and corrects the check's figures.
func (f *Fit) shiftMeans(totals, rows []float64) {
	f.weights = slices.Clone(f.weights)
	f.shift = norm(totals) / num.Sum(rows)

	switch change := totals[0] / rows[0]; {
	case f.isSurvival(): // the model has expected 1 − change of each event
		f.weights[0] -= num.Log(max(minShrinkage, min(1/minShrinkage, 1-change)))
	case f.Classes == 1:
		f.weights[0] += change
		if f.Quality.IsMeasured() {
			f.Quality.Hits = max(0, min(1, f.Quality.Hits+float64(f.hitsByShift*clip(change, 2*trialShift))))
		}
	case f.Classes == 2:
		h, _ := f.storedHistogram() // Load has demanded it
		risk := h.meanRisk(h.risks(f.weights[0], f.Quality.Slope))
		risk += max(-(1-minShrinkage)*risk, min((1-minShrinkage)*(1-risk), change))
		f.weights[0] = h.interceptFor(risk, f.Quality.Slope)
		if f.Quality.IsMeasured() {
			f.Quality = h.quality(f.weights[0], f.Quality.Slope, risk)
		}
	default:
		attenuation := f.attenuation()
		for class, total := range totals {
			f.weights[class*f.columns()] += float64(attenuation * num.Log(max(minShrinkage, 1+total/rows[class])))
		}
		if f.shift > minorShift { // the check has measured another model, and no sum remains
			f.Quality = Quality{Slope: f.Quality.Slope}
		}
	}
}

// attenuation returns the factor by which varying scores lessen the effect of an intercept on the mean probabilities of several classes
// (Zeger, Liang and Albert 1988). It takes the class whose log-odds against the others vary the most.
func (f Fit) attenuation() float64 {
	variance, classes := 0.0, float64(f.Classes)
	for own := range slices.Chunk(f.weights, f.columns()) {
		variance = max(variance, f.scoreVariance(own))
	}
	return math.Sqrt(1 + float64(0.35*variance*square(classes/(classes-1))))
}

// IsShifted reports whether the last sum has moved the intercepts.
func (f Fit) IsShifted() bool { return f.shift > 0 }
