// Package testkey deals threshold keys from PUBLISHED primes and a published seed. Anyone can decrypt whatever is encrypted under
// them: THEY PROTECT NOTHING, whatever their length. They are for tests, benchmarks and demonstrations, which need the same key
// every time and without delay.
package testkey
