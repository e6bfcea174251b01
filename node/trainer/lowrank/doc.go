// Package lowrank compresses the gradient of a weight matrix by linear projections, so that the parties' projections can be summed by
// secure aggregation and expanded once.
//
// All parties share orthonormal bases P and Q of r columns each. A party projects its matrix M to A = MQ and B = MᵀP. The expansion
//
//	X(A, B) = PBᵀ + (A − PPᵀA)Qᵀ = M − (I − PPᵀ)M(I − QQᵀ)
//
// is linear, so the expansion of the sums is the sum of the expansions. The next bases are the orthonormalised sums, which is one step
// of subspace iteration. PowerSGD (Vogels, Karimireddy and Jaggi, 2019) computes B from the new P, and therefore needs two sums in a
// step. This form needs one, and about twice the rank. What a party's expansion misses is added to its next gradient, which is known as
// error feedback (Seide et al., 2014; Karimireddy et al., 2019).
//
// All results have the same bits on every processor: sums run in a fixed order, and each product is rounded before it is added.
package lowrank
