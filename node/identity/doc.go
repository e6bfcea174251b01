// Package identity holds a hospital's long-term Ed25519 key, and the cryptography of its node. It does not use the network.
//
//   - identity.go: the key, and signatures under domain separators.
//   - sealer.go: the hybrid key encapsulation behind sealed boxes, in which a round's secret shares travel to one recipient.
//   - noise.go: the seeds of differential privacy noise and of sampling, derived from the key.
//   - share.go, atrest.go, backup.go: the hospital's share of the threshold Paillier key, its encryption on disk, and its backup.
package identity
