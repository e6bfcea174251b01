// Package newton minimises a convex loss, summed over the patients of all hospitals, by Newton's method with step halving. Each
// hospital adds its loss, gradient and Hessian at the shared weights, and all take the same step, with the same bits. For that,
// products are wrapped in float64(…), which keeps the compiler from fusing them with an addition.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should run studies through
// the hospital-node command or its Python and R clients.
package newton
