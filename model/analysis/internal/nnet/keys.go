package nnet

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	keyMean        = "mean"         // of the scaled columns
	keySD          = "sd"           // of the scaled columns
	keyRound       = "round"        // one more than the rounds taken
	keyTrained     = "trained"      // training patients in the last round
	keyCurve       = "curve"        // the records of the learning curve
	keyEvaluated   = "evaluated"    // the round whose weights were evaluated last
	keySearch      = "search"       // the state of early stopping
	keyBestRound   = "best round"   // by the chosen metric
	keyBestWeights = "best weights" // the weights of that round
	keyStopped     = "stopped"      // present after early stopping
	keyDiverged    = "diverged"     // the round in which the weights left their bound
	keyTested      = "tested"       // sums over the test patients of the chosen model
	keyAdamFirst   = "adam first"   // Adam's first moments
	keyAdamSecond  = "adam second"  // Adam's second moments
)
