// Package backup writes an encrypted archive of a hospital's whole home, even while its node runs, and restores a home from one.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package backup
