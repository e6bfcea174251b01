// Package mpc prepares lm and glm(…, binomial) for secure multiparty computation, and makes answers of its output. The
// computation on secret shares itself is in protocol/spdz. [OnShares] chooses between two forms.
//
//   - [StepwiseFit], for reveal = "coefficients": gradient and Hessian stay on shares. It reveals rounded means and variances of
//     the columns, the number of events, each Newton step, and finally the variances of the coefficients and the goodness of fit.
//   - [ClosedFit], for reveal = "answer": the patients' rows, or for a linear model their cross-products, are put on shares. It
//     reveals the coefficients, their variances and the residual sum of squares, and no iterate.
package mpc
