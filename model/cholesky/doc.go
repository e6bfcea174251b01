// Package cholesky solves the linear system of a Newton step by a Cholesky factorisation that detects collinear columns. Its results
// have the same bits on every machine, because all hospitals must derive the same state from a sum.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should run studies through
// the hospital-node command or its Python and R clients.
package cholesky
