// Package ceremony stores a hospital's state of the distributed generation of a threshold Paillier key (protocol/keygen): a
// checkpoint during the ceremony, and afterwards the key share, the signatures on the transcript, and the signed roster of the next
// epoch. The package uses no network.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package ceremony
