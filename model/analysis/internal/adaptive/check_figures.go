package adaptive

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
	"consilium/model/curve"
)

// This file derives the figures of a paper from the histogram of checkBinary. No sum depends on them, and they cost no further ρ.

// Ranking describes a finished model of two classes.
type Ranking struct {
	AUC curve.AUC
	// Calibration has the noisy counts of events. The cutoffs, like the AUC, take the model's risks to be right, which averages the noise.
	Calibration []curve.Group
	Cutoffs     []curve.Cutoff
}

// Neighbouring bins are joined until they stand out from their noise by so many standard deviations.
const (
	calibrationSignal = 2 // in the rarer class
	cutoffSignal      = 3 // in both classes together
)

// Ranking reports false if the check has not measured the model, or has kept no histogram.
func (f Fit) Ranking() (Ranking, bool) {
	isAbsurd := func(x float64) bool { return math.Abs(x) > maxPatients }
	if len(f.histogram) != histogramLength+3 || slices.ContainsFunc(f.histogram, isAbsurd) || !f.isAfter(checkStage) || f.Classes != 2 {
		return Ranking{}, false
	}
	r := revealed{values: slices.Clone(f.histogram[:histogramLength]), noise: f.histogram[histogramLength]}
	sd, reach := f.histogram[histogramLength+1], f.histogram[histogramLength+2]
	if min(r.noise, sd, f.Quality.AUC) <= 0 || f.Quality.AUC > 1 || isAbsurd(f.Quality.Slope) {
		return Ranking{}, false
	}

	events, others := countClass(r, 1), countClass(r, 0)
	h := newScoreHistogram(r, min(events+others, f.Patients()), sd, foldTails(r, reach))
	risks := h.risks(f.weights[0], f.Quality.Slope)
	found := Ranking{AUC: curve.NoisyAUC(f.Quality.AUC, events, others, r.noise)}

	for _, run := range h.join(risks, func(p, e float64) float64 { return min(e, p-e) / calibrationSignal }) {
		observed := max(0, num.Sum(h.events[run.from:run.to]))
		patients := max(1, observed+max(0, num.Sum(h.others[run.from:run.to])))
		found.Calibration = append(found.Calibration, run.group(patients, observed))
	}

	var groups []curve.Group
	var borders []float64
	for _, run := range h.join(risks, func(p, _ float64) float64 { return p / cutoffSignal }) {
		groups = append(groups, run.group(run.patients, run.events))
		borders = append(borders, f.weights[0]+f.Quality.Slope*sd*((float64(run.to)-0.5)*binWidth-outermostBin))
	}
	found.Cutoffs = curve.Cutoffs(groups, borders)
	return found, true
}

// countClass returns the noisy number of a class's patients in the sum of checkBinary, before its tails are folded.
func countClass(r revealed, class int) float64 {
	inTails := r.values[tailIndex(class, 0)] + r.values[tailIndex(class, scoreBins-1)]
	return max(num.Sum(r.values[class*scoreBins:][:scoreBins])+inTails, 3*r.noise, 1)
}

// binRun is a run of neighbouring bins, with the patients and the events that the model expects in them.
type binRun struct {
	from, to         int // to is excluded
	patients, events float64
}

func (r binRun) group(patients, events float64) curve.Group {
	return curve.Group{Examples: int(math.Round(patients)), Events: int(math.Round(events)), Predicted: r.events / r.patients}
}

// join divides the bins into runs whose size is at least the standard deviation of their noise. Too small a rest joins the last run.
func (h scoreHistogram) join(risks []float64, size func(patients, events float64) float64) []binRun {
	runs := []binRun{{}}
	isLarge := func(r binRun) bool {
		return size(r.patients, r.events) >= max(1, h.noise*math.Sqrt(float64(r.to-r.from)))
	}
	for bin, risk := range risks {
		rest := binRun{bin, scoreBins, num.Sum(h.patients[bin:]), cholesky.Dot(h.patients[bin:], risks[bin:])}
		if isLarge(runs[len(runs)-1]) && isLarge(rest) {
			runs = append(runs, binRun{from: bin})
		}

		last := &runs[len(runs)-1]
		last.to = bin + 1
		last.patients += h.patients[bin]
		last.events += h.patients[bin] * risk
	}
	return runs
}
