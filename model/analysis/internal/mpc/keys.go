package mpc

// These are the keys that this package adds to a question's [engine.State], the map in which revealed values are kept between rounds.
// Those up to keyFigures serve [StepwiseFit], and the next four [ClosedFit]. Their texts are stored with every study, so they never
// change.
const (
	keyMeans                = "centers"    // rounded means of the columns
	keyVariances            = "spreads"    // rounded variances of the columns
	keyCentred              = "centred"    // present if the design was centred, which release 0.2.0 never did
	keyLastMove             = "moved"      // the largest change in the last step
	keySingularity          = "without"    // if the Hessian is singular: from 0 to 1, how much each column is to blame
	keyFigures              = "figures"    // sums for the goodness of fit
	keyEstimates            = "estimates"  // coefficients of a closed fit
	keyCoefficientVariances = "variances"  // their variances
	keyResiduals            = "residuals"  // the residual sum of squares
	keyVarying              = "varying"    // indices of the columns that are not constant
	keyModelLoss            = "model/loss" // the loss of the model, made for the answer and not stored
	keyNullLoss             = "null/loss"  // the same of the null model
)
