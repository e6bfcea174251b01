// Package interactivetest runs the interactive machines of all parties in one goroutine, in a delivery order drawn from a seed.
// Tests can tamper with messages, drop them and crash parties.
package interactivetest
