package adaptive

import (
	"math"
	"testing"

	"gonum.org/v1/gonum/stat/distuv"
)

// normalBins returns the expected patients in each bin of standard normal scores, and the bins' middles.
func normalBins(patients, outermost, width float64) (counts, middles []float64) {
	below := 0.0
	for bin := range scoreBins {
		middle := float64(bin)*width - outermost
		upTo := distuv.UnitNormal.CDF(middle + width/2)
		if bin == scoreBins-1 {
			upTo = 1
		}
		counts, middles, below = append(counts, patients*(upTo-below)), append(middles, middle), upTo
	}
	return counts, middles
}

// The counts are exact, so neither the bins' width nor the noise that they might have may lower the figures.
func TestBinsGiveTheAUCAndTheConcordanceOfTheirScores(t *testing.T) {
	const (
		patients, noise = 1000, 12

		// These are integrals over standard normal scores: the AUC for log-odds with that spread, and the chance that the higher of two
		// such hazards has the earlier event.
		auc, concordance = 0.740, 0.725
	)

	counts, scores := normalBins(patients, outermostBin, binWidth)
	r := revealed{values: make([]float64, histogramLength), noise: noise}
	for bin, count := range counts {
		r.values[bin], r.values[scoreBins+bin] = count*sigmoid(-scores[bin]), count*sigmoid(scores[bin])
	}
	if got := newScoreHistogram(r, patients, 1, 1).quality(0, 1, 0.5).AUC; !(math.Abs(got-auc) <= 0.006) {
		t.Errorf("the AUC is %.4f, want %v", got, auc)
	}

	counts, scores = normalBins(patients, outermostHazardBin, hazardBinWidth)
	if got := (eventTable{expected: counts, patients: counts, noise: noise}).concordance(scores); !(math.Abs(got-concordance) <= 0.012) {
		t.Errorf("the concordance is %.4f, want %v", got, concordance)
	}
}
