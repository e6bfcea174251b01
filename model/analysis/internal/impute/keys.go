package impute

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	keyMissing   = "gaps"     // missing values of each variable
	keyComplete  = "complete" // complete cases
	keyLocations = "places"   // sums from which the locations follow
	keyDrawn     = "drawn"    // prefix, with a number, of the coefficients of an imputation model
	keyTable     = "table"    // prefix, with a number, of the question's state in one imputation
)
