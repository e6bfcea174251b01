package ranking

// This file reads the groups of scores that releases up to 0.4.0 summed.

// releasedCorrection is what releases up to 0.4.0 added to the concordance within a group: by how much the pairs within hospitals
// differed from their estimate. That is wrong for pairs across unequal hospitals. Its three sums are 0 in new studies, and stored
// studies keep their figures.
func releasedCorrection(lot []float64) float64 {
	pairs := lot[lotReleased]
	concordant := lot[lotReleased+1]
	estimated := lot[lotReleased+2]
	if !(pairs > 0) {
		return 0
	}
	return (concordant - estimated) / pairs
}

// Area returns the AUC as releases up to 0.4.0 estimated it, or NaN if there is no pair. Their logged sums have to lead to the same
// bits. For new sums, [AUCOf] is more accurate and has bounds.
func Area(lots []float64) float64 {
	_, estimate, _ := concordance(lots, smoothConcordance)
	return twoDecimals(estimate)
}
