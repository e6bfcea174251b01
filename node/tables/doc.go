// Package tables keeps immutable snapshots of a hospital's patient table, which package model/table parses. A study uses one
// snapshot from its first round to its last. The next snapshot is compared with the last one over which an aggregate was revealed.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package tables
