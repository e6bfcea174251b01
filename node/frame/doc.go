// Package frame defines the encodings on the streams between two hospitals: length-prefixed frames, requests for parts, and the
// items of interactive computations. It does not use the network.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package frame
