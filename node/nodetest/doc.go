// Package nodetest creates federations for tests: homes with keys and a fully signed roster, on loopback or on a simulated network
// in virtual time.
package nodetest
