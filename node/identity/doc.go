// Package identity holds a hospital's Ed25519 key, and uses it for the signatures and sealed boxes of a round. It does not use the
// network.
package identity
