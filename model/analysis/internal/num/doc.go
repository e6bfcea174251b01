// Package num has the numerical helpers of the statistical methods: small vector operations, parallel sums whose bits do not
// depend on the number of processors, Brent's root finder, and a Fenwick tree. It knows neither patients nor the shared state.
package num
