// Package adaptive fits a linear, logistic or multinomial regression with differential privacy, to a table of which only the columns'
// kinds and levels are known. It takes 30 noisy sums, each of which adapts to those before it:
//
//	number  sum       share of ρ  gives
//	1       count     2 %         the patients of each class
//	2       survey    15 %        common levels and gaps, and each number's order of magnitude (Karwa and Vadhan 2017)
//	3–6     scales    10 %        centres and spreads, in shrinking windows as in CoinPress (Biswas et al. 2020)
//	7       moments   6 %         a whitening of the features, with a ridge as in AdaSSP (Wang 2018)
//	8–29    gradient  53 %        the weights, by Nesterov's steps
//	30      check     14 %        their calibration and shrinkage, and the model's quality
//
// Neighbouring tables differ by one added or removed patient. Patients enter only through [Sum.EachPatient], whose vectors each depend
// on one patient's rows and on the state. The caller clips them to a norm of 1, and adds the Gaussian noise for [Share] of the study's ρ.
// The fit is therefore ρ-zCDP for any states, even those that a malicious peer has supplied, as long as no number is summed twice.
//
// All hospitals must derive the same bits from a sum. So the package uses no exponential or logarithm of package math, and wraps
// products in float64(…), which keeps the compiler from fusing them with an addition.
package adaptive
