// Package roster defines the membership of a federation: each hospital's card with its key and addresses, and the roster of cards
// that all members sign. Both are readable TOML files, which operators may pass on over any channel that they trust. The package
// uses no network.
package roster
