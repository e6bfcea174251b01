// Package roster defines the membership of a federation: each hospital's card with its key and addresses, and the roster of cards
// that all members sign. Both are readable TOML files, which operators may pass on over any channel that they trust. The package
// uses no network.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package roster
