// Package testkey deals threshold keys from PUBLISHED primes and a published seed. Anyone can decrypt whatever is encrypted under
// them: THEY PROTECT NOTHING, whatever their length. They are for tests, benchmarks and demonstrations, which need the same key
// every time and without delay.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/paillier].
package testkey
