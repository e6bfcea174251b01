// Package adaptive fits a linear, logistic, multinomial or proportional hazards regression with differential privacy, to a table of which
// only the columns' kinds and levels are known. With [Problem.Curves] it is a network, whose hidden units are chosen and whose output
// layer is trained. It takes up to 36 noisy sums, each of which adapts to those before it:
//
//	stage        sums  % of ρ    gives
//	count        1     3         the patients of each class
//	nominations  1     3         further levels (Gopi et al. 2020)
//	survey       1     10        common levels, heaps, gaps and repeated patients, and each number's magnitude (Karwa and Vadhan 2017)
//	scales       4     7         centres and spreads, in shrinking windows as in CoinPress (Biswas et al. 2020)
//	times        1     4         for a survival time: a life table, and from it the intervals of the baseline hazard
//	relevance    1     12        each feature's width, which is its part of the clipped norm
//	partners     1     3         more width for the features that go with the leading ones
//	shapes       1     12        in a network: the curves and pairs that stand out
//	centres      1     1         in a network: their means
//	moments      1     4         a whitening of the features, with a ridge as in AdaSSP (Wang 2018)
//	gradient     22    the rest  the weights, by Nesterov's steps
//	check        1     7         their calibration, and the model's quality
//	mean         1     3         where needed: what the mean prediction lacks of the mean over the rows
//
// Neighbouring tables differ by one added or removed patient. Patients enter only through [Sum.EachPatient], whose vectors each depend
// on one patient's rows and on the state. The caller clips them to a norm of 1, and adds the Gaussian noise for [Problem.Share] of the
// study's ρ. The fit is therefore ρ-zCDP for any states, even those that a malicious peer has supplied, as long as no number is summed
// twice. [Problem.Nominate] adds its own noise.
//
// Any hospital may be missing from any sum, since each counts its own patients.
//
// All hospitals must derive the same bits from a sum. So the package uses no exponential or logarithm of package math, and wraps
// products in float64(…), which keeps the compiler from fusing them with an addition.
package adaptive
