package fit

import (
	"slices"

	"consilium/model/analysis/result"
	"consilium/model/ranking"
)

// This file reads the sums by score that releases up to 0.4.0 stored.

// hasReleasedCorrection reports whether a release up to 0.4.0 summed the groups of scores. The fourth sum of a group then counts its
// pairs within hospitals, and is 0 since.
func hasReleasedCorrection(groups []float64) bool {
	for group := range slices.Chunk(groups, ranking.LotLength) {
		if group[3] > 0 {
			return true
		}
	}
	return false
}

// AddBinnedScores adds the AUC and the calibration from the form of release 0.1.0: the patients, events and summed probabilities in each
// bin of scores. It returns the number of patients.
func AddBinnedScores(a *result.Answer, bins []float64) (patients float64) {
	var without, events, concordant float64
	for bin := range slices.Chunk(bins, 3) {
		concordant += bin[1] * (without + (bin[0]-bin[1])/2)
		without += bin[0] - bin[1]
		events += bin[1]
	}
	a.Glance["auc"] = result.Number(concordant / (events * without))

	// Bins are joined until each group has a tenth of the patients.
	patients = events + without
	left := patients
	var g ranking.Group
	for bin := range slices.Chunk(bins, 3) {
		g.Patients += bin[0]
		g.Events += bin[1]
		g.Predicted += bin[2]
		left -= bin[0]
		if g.Patients > 0 && (left == 0 || min(g.Patients, left) >= patients/10) {
			a.Calibration = append(a.Calibration, binOf(g))
			g = ranking.Group{}
		}
	}
	return patients
}
