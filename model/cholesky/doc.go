// Package cholesky solves the linear system of a Newton step by a Cholesky factorisation that detects collinear columns. Its results
// have the same bits on every machine, because all hospitals must derive the same state from a sum.
package cholesky
