package fit

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	KeyMoments   = "moments"   // sums from which the scales of the columns follow
	KeyEvents    = "events"    // the total of the outcome
	KeyRest      = "rest"      // the constant of the log-likelihood, and the loss of the saturated model
	KeyModel     = "model"     // prefix of the search for the coefficients
	KeyNull      = "null"      // prefix of the search for the null model
	KeyWeights   = "weights"   // the current coefficients of the standardised columns
	KeyFrom      = "from"      // the coefficients before the last step
	KeyLoss      = "loss"      // the negative log-likelihood
	KeyHessian   = "second"    // its upper triangle
	KeyExtra     = "along"     // see Derivatives
	KeyDependent = "dependent" // 1 for each collinear column
	KeyMoving    = "moving"    // 1 for each coefficient that diverges
	KeySteps     = "steps"     // Newton steps so far
	KeyStatus    = "outcome"   // Searching, Found, Diverged or Unfinished
	KeyMeat      = "varied"    // the number of clusters, and the meat of the sandwich
	keyTenths    = "tenths"    // first sum of package ranking
	KeyLots      = "lots"      // its second sum
	keyBins      = "bins"      // what release 0.1.0 stored instead of these two
)
