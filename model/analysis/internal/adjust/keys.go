package adjust

// These are the keys that this package adds to a question's [engine.State], the map in which revealed sums are kept between rounds. The
// first two serve splines.go, and the last weighted.go. Their texts are stored with every study, so they never change.
const (
	keyMeans         = "means"          // totals of the variables of splines
	keyKnotIntervals = "knot intervals" // patients between the knots that were found
	keyTotals        = "totals"         // see [armWeights]
)
