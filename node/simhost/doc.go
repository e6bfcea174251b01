// Package simhost makes libp2p hosts on a simulated network, for the testnet and the tests that run in virtual time.
package simhost
