package glm

// These are the keys that this package adds to a question's [engine.State], the map in which revealed sums are kept between rounds. A
// prefix names the part of the state that belongs to one search: see [engine.State.Part]. Their texts are stored with every study, so
// they never change.
const (
	keyScoreMoments = "score moments" // the sum of the linear predictors and of their squares, for the AUC
	keyUnpenalised  = "plain"         // logistf: derivatives to which Firth's penalty is still to be added
	keySearch       = "search"        // prefix, with a number, of a profile search
	keyStart        = "start"         // starting values of Firth's fit
	keyOptimum      = "optimum"       // prefix of that fit
	keyTests        = "tests"         // prefix of its tests and confidence limits
	keySquares      = "squares"       // glmnet: sums of squares of the standardised columns
	keyRidge        = "ridge"         // prefix of the penalised search
	keyClusters     = "groups.of"     // glmer: the number of random intercepts
	keyMixed        = "mixed"         // prefix of the search with random intercepts
	keyRatio        = "ratio"         // lmer: the current ratio τ of the intercepts' variance to the residual one
	keyProducts     = "at"            // see [ratioSums]
	keyBefore       = "before"        // the last τ, and the derivative there
	keyLow          = "low"           // lower bound of τ
	keyHigh         = "high"          // upper bound of τ
	keySums         = "sums"          // polr, multinom and glm.nb: the first sum, which gives the starting values
	keyPoisson      = "poisson"       // prefix of the Poisson model beside glm.nb
)
