package describe

// These are the keys that this package adds to a question's [engine.State], the map in which revealed sums are kept between rounds.
// Their texts are stored with every study, so they never change.
const (
	keyCounts    = "counts"    // the cells of a contingency table
	keyTerms     = "terms"     // see [mantelSums]
	keySums      = "sums"      // the first sum of [tableSums]
	keySquares   = "spread"    // its second sum
	keyIntervals = "intervals" // the [Interval] of each quantile search
	keyBins      = "places"    // patients in each bin of a rank test
	keyRanks     = "ranks"     // see [rankSums]
	keyBalance   = "balance"   // see [weightedSum]
)
