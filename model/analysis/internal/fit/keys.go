package fit

// These are the keys that regressions add to a question's [engine.State], the map in which revealed sums are kept between rounds. Those
// from KeyWeights to KeyStatus are the state of one Newton search, and all but KeyExtra have to equal the keys of [newton.Search]. Their
// texts are stored with every study, so they never change.
const (
	KeyMoments     = "moments"   // sums from which the scales of the columns follow
	KeyEvents      = "events"    // the total of the outcome
	keyConstants   = "rest"      // see [Constants]
	KeyModel       = "model"     // prefix of the search for the coefficients
	KeyNull        = "null"      // prefix of the search for the null model
	KeyWeights     = "weights"   // the current coefficients of the standardised columns
	KeyPrevious    = "from"      // the coefficients before the last step
	KeyLoss        = "loss"      // the negative log-likelihood
	KeyHessian     = "second"    // the Hessian of the loss, as its upper triangle
	KeyExtra       = "along"     // see [Extra]
	KeyDependent   = "dependent" // 1 for each collinear column
	KeyDiverging   = "moving"    // 1 for each coefficient that diverges
	KeySteps       = "steps"     // Newton steps so far
	KeyStatus      = "outcome"   // Searching, Found, Diverged or Unfinished
	KeyMeat        = "varied"    // see [Meat]
	keyDeciles     = "tenths"    // patients in each decile of the scores: the sum of ranking.Sizes
	KeyScoreGroups = "lots"      // the sum of ranking.Counts, from which the AUC follows
	keyBins        = "bins"      // what release 0.1.0 stored instead of these two
)
