// Package fit has what the regressions share: Newton's method on summed derivatives ([Objective]), the likelihoods of generalised
// linear models with one intercept or one for each hospital ([Model]; McCullagh, Nelder 1989, Generalized Linear Models), Wald
// intervals and type II tests ([Estimates]), and robust and clustered standard errors ([Sandwich]; White 1980; Liang, Zeger
// 1986).
//
// Each Newton step reveals the loss, the gradient and the Hessian over all patients. A sandwich adds the summed outer products of
// the scores and the number of clusters. The AUC reveals the counts of package ranking. A hospital's own intercept is never
// summed.
package fit
