package cox

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	keyChecksError = "checks error" // present if a piecewise model was begun by release 0.5.0 or later
	keyLosses      = "losses"       // of information through the intervals, by the patients' own hazards
	keyObserved    = "observed"     // moments of the follow-up times
	keyNullLoss    = "null"         // the loss of the null model
	keyDiagnostics = "checks"       // sums for the concordance and for cox.zph
	keyCoarse      = "coarse"       // present if a release up to 0.3.0 found too few intervals
	keyTied        = "tied"         // the sum of the hazards at tied events
)
