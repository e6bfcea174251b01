package cox

// These are the keys that this package adds to a question's [engine.State], the map in which revealed sums are kept between rounds.
// Their texts are stored with every study, so they never change.
const (
	keyChecksError = "checks error" // present if a piecewise model was begun by release 0.5.0 or later
	keyLosses      = "losses"       // see [informationLoss]
	keyObserved    = "observed"     // moments of the follow-up times
	keyNullLoss    = "null"         // the negative log partial likelihood at zero coefficients
	keyDiagnostics = "checks"       // [concordanceSums], followed by the sums for cox.zph
	keyCoarse      = "coarse"       // present if a release up to 0.3.0 found too few intervals
	keyTied        = "tied"         // the sum of the hazards at tied events; see tiesStep
)
