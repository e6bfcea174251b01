package adaptive

import (
	"math"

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
	h, isStored := f.storedHistogram()
	if !isStored || !f.isAfter(checkStage) || f.Classes != 2 || f.isSurvival() || f.Quality.AUC <= 0 || f.Quality.AUC > 1 {
		return Ranking{}, false
	}

	risks := h.risks(f.weights[0], f.Quality.Slope)
	found := Ranking{AUC: curve.NoisyAUC(f.Quality.AUC, h.classes[1], h.classes[0], h.noise)}

	var patients, rates []float64
	runs := h.join(risks, func(p, e float64) float64 { return min(e, p-e) / calibrationSignal })
	for i, run := range runs {
		events := max(0, num.Sum(h.events[run.from:run.to]))
		patients = append(patients, max(1, events+max(0, num.Sum(h.others[run.from:run.to]))))
		rates = append(rates, events/patients[i])
	}
	if f.IsShifted() { // the histogram counts each patient once, whereas the last sum has measured the rate of the rows
		rates = withMean(rates, patients, f.Quality.Observed)
	}
	for i, run := range runs {
		found.Calibration = append(found.Calibration, run.group(patients[i], patients[i]*rates[i]))
	}

	var groups []curve.Group
	var borders []float64
	for _, run := range h.join(risks, func(p, _ float64) float64 { return p / cutoffSignal }) {
		groups = append(groups, run.group(run.patients, run.events))
		borders = append(borders, f.weights[0]+f.Quality.Slope*h.sd*((float64(run.to)-0.5)*binWidth-outermostBin))
	}
	found.Cutoffs = curve.Cutoffs(groups, borders)
	return found, true
}

// withMean multiplies the odds of some groups' rates by the factor that gives all their patients a mean rate.
func withMean(rates, patients []float64, mean float64) []float64 {
	groups := scoreHistogram{patients: patients}
	for _, rate := range rates {
		groups.scores = append(groups.scores, logit(max(minRisk, min(1-minRisk, rate))))
	}
	return groups.risks(groups.interceptFor(max(minRisk, min(1-minRisk, mean)), 1), 1)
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
