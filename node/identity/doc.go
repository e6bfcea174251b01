// Package identity holds a hospital's long-term Ed25519 key, and the cryptography of its node. It does not use the network.
//
//   - identity.go: the key, and signatures under domain separators.
//   - sealer.go: the hybrid key encapsulation behind sealed boxes, in which a round's secret shares travel to one recipient.
//   - noise.go: the seeds of differential privacy noise and of sampling, derived from the key.
//   - share.go, atrest.go, backup.go: the hospital's share of the threshold Paillier key, its encryption on disk, and its backup.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package identity
