// Package others compares Paillier's exponentiations with OpenSSL and GMP. It is the only package of the project that needs cgo.
// run.sh runs it. Without the build tag others it is empty.
package others
