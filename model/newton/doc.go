// Package newton minimises a convex loss, summed over the patients of all hospitals, by Newton's method with step halving. Each
// hospital adds its loss, gradient and Hessian at the shared weights, and all take the same step, with the same bits. For that,
// products are wrapped in float64(…), which keeps the compiler from fusing them with an addition.
package newton
