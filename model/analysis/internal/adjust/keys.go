package adjust

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	keyMeans         = "means"          // totals of the variables of splines
	keyKnotIntervals = "knot intervals" // patients between the knots that were found
	keyWidth         = "width"          // of the interval that holds the largest weight
	keyRefined       = "refined"        // how often that interval was narrowed
	keyTotals        = "totals"         // sums of the weights and of their squares
)
