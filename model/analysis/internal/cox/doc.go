// Package cox answers coxph and crr.
//
//   - With strata(hospital): Cox's partial likelihood (1972) with Efron's or Breslow's ties, robust standard errors (Lin, Wei
//     1989), Harrell's concordance, and tests of proportional hazards (Grambsch, Therneau 1994).
//   - Without it: a piecewise baseline hazard for all hospitals, fitted as a Poisson regression (Holford 1980).
//   - For competing risks: Fine and Gray's subdistribution hazards (1999), in either form.
//
// It reveals the number of events, the moments of the columns and times, the loss, gradient and Hessian at each iterate, the sums
// of the diagnostics, and a life table as in package survival. Sums over a single risk set would identify patients, so they never
// leave a hospital; the piecewise model sums over intervals of at least ten events.
package cox
