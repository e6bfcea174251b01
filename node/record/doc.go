// Package record keeps a hospital's audit log of the studies that it took part in. Each event is a line in a hash chain, which
// makes later changes evident. docs/reference/record.md says what that proves.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package record
