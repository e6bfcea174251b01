package impute

// These are the keys that this package adds to a question's [engine.State], the map in which revealed sums are kept between rounds.
// Their texts are stored with every study, so they never change.
const (
	keyMissing   = "gaps"     // missing values of each variable
	keyComplete  = "complete" // complete cases
	keyLocations = "places"   // sums from which each covariate's marginal distribution follows; see [Location]
	keyDrawn     = "drawn"    // prefix, with a number, of the coefficients of an imputation model
	keyTable     = "table"    // prefix, with a number, of the question's state in one imputation
)
