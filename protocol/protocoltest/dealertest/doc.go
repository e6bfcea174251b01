// Package dealertest is an insecure spdz.Backend for tests of computation with a dishonest majority. A simulated trusted dealer
// replaces the preprocessing by oblivious transfer, so nothing is hidden from a party that knows the seed. It opens the same values
// as package dishonest.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. To simulate faults, use `hospital-node
// sim`.
package dealertest
