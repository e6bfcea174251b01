// Package dealertest is an insecure spdz.Backend for tests of computation with a dishonest majority. A simulated trusted dealer
// replaces the preprocessing by oblivious transfer, so nothing is hidden from a party that knows the seed. It opens the same values
// as package dishonest.
package dealertest
