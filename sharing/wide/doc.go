// Package wide implements the prime field of order 2¹²⁷−1 for the multiparty computation in package spdz: arithmetic, inner and
// matrix products with lazy reduction, pseudorandom elements, a canonical encoding and Lagrange coefficients.
//
// The 61-bit field of package sharing is enough for sums. Truncating a product of fixed-point numbers, however, opens it under a
// statistical mask that is 2⁶⁴ times larger, which takes 127 bits. The Mersenne prime 2⁸⁹−1 would need 12 bytes instead of 16, but
// would leave only 40 bits of statistical security and 14 integer bits, too few for a run that opens 10⁸ masked values.
package wide
