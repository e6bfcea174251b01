// Package others compares Paillier's exponentiations with OpenSSL and GMP. It is the only package of the project that needs cgo.
// run.sh runs it. Without the build tag others it is empty.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/paillier].
package others
