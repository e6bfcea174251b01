// Package questions answers the statistical questions of a study on secret shares. Most questions need only totals, which are
// revealed one after another. A regression can instead reveal only its coefficients (solve.go) or only its final result
// (closed.go).
//
// In the first case every hospital shares the gradient and the Hessian of its own loss in each Newton step. The step is solved on
// shares (see spdz.Normal), and only the new weights are revealed.
package questions
