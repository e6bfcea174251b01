package glm

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	keyScoreMoments = "score moments" // the sum of the linear predictors, and of their squares
	keyUnpenalised  = "plain"         // derivatives that wait for Firth's penalty
	keySearch       = "search"        // prefix, with a number, of a profile search
	keyStart        = "start"         // starting values of Firth's fit
	keyOptimum      = "optimum"       // prefix of that fit
	keyTests        = "tests"         // prefix of its tests and confidence limits
	keySquares      = "squares"       // sums of squares of the standardised columns
	keyRidge        = "ridge"         // prefix of the penalised search
	keyClusters     = "groups.of"     // the number of random intercepts
	keyMixed        = "mixed"         // prefix of the search with random intercepts
	keyRatio        = "ratio"         // lmer's current variance ratio τ
	keyProducts     = "at"            // the cross-products at the last τ
	keyBefore       = "before"        // the last τ, and the derivative there
	keyLow          = "low"           // lower bound of τ
	keyHigh         = "high"          // upper bound of τ
	keySums         = "sums"          // what a family's starting values follow from
	keyPoisson      = "poisson"       // prefix of the Poisson model beside glm.nb
)
