package describe

// These are the keys that this package adds to a question's [engine.State], the map in which revealed sums are kept between rounds.
// Their texts are stored with every study, so they never change.
const (
	keyCounts    = "counts"    // the cells of a contingency table
	keyTerms     = "terms"     // the sums of Mantel and Haenszel's estimator
	keySums      = "sums"      // group sizes, and each variable's counts or moments
	keySquares   = "spread"    // squared deviations from the means
	keyIntervals = "intervals" // the current interval of each quantile search
	keyBins      = "places"    // patients in each bin of a rank test
	keyRanks     = "ranks"     // rank sums
	keyBalance   = "balance"   // weighted sums of each item and group
)
