package dp

// These are the keys that this package adds to a question's [engine.State], the map in which revealed sums are kept between rounds.
// Those from keySpent on belong to a [Regression], roughly in the order of its stages. Their texts are stored with every study, so they
// never change.
const (
	keyCounts         = "counts"      // the only sum of a table or curve
	keyNoise          = "noise"       // the standard deviation of its noise
	keySpent          = "spent"       // share of the budget so far
	keyRefused        = "refused"     // the reason for a refusal
	keyBlamed         = "blamed"      // the columns that it concerns most
	keyCount          = "count"       // patients
	keyRate           = "rate"        // share of events
	keyUnitNoise      = "unit noise"  // noise of a sum with sensitivity 1 and the whole budget
	keyRowBound       = "row bound"   // squared length beyond which a row is down-weighted
	keyScales         = "scales"      // mean and standard deviation of each column
	keyScalings       = "scalings"    // sums of scales so far
	keyScaled         = "scaled"      // present once the scales are final
	keyWhitening      = "whitening"   // second moments of the standardised columns
	keyClip           = "clip"        // bound on the residuals
	keyDerivatives    = "derivatives" // all sums of derivatives so far
	keyNear           = "near"        // present if the next Newton step is the last
	keyVariances      = "variances"   // of the coefficients
	keyNoiseless      = "noiseless"   // about those of an exact fit; releases up to 0.17.0 lack them
	keyLegacyHessian  = "last"        // as version 0.2.0 stored it
	keyLegacyNoise    = "blur"        // the noise in that Hessian
	keyLegacyVariance = "variance"    // that version's residual variance
)
