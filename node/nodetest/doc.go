// Package nodetest creates federations for tests: homes with keys and a fully signed roster, on loopback or on a simulated network
// in virtual time.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New tests should create their peers
// with [consilium/node/secagg.Found].
package nodetest
