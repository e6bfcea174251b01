// Package interactivetest runs the interactive machines of all parties in one goroutine, in a delivery order drawn from a seed.
// Tests can tamper with messages, drop them and crash parties.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. To simulate faults, use `hospital-node
// sim`.
package interactivetest
