// Package policy holds a hospital's disclosure rules, which apply whatever a study says and which only the home's owner can lift,
// in a file. It also keeps the secret that determines the hospital's test set. It does not use the network.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package policy
