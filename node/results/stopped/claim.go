package stopped

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"io"
	"slices"

	"consilium/node/identity"
	"consilium/protocol"
)

const (
	claimDomain = "consilium/stopped training/1"
	saltDomain  = "consilium/stopped training salt/1"
	maxClaim    = 1 << 10 // bytes
)

// position says how far a hospital has come.
type position struct {
	Round   uint64 `json:"round"`   // of the protocol: the first that it has not finished
	Trained int    `json:"trained"` // rounds of training
}

// claim is a hospital's signed statement of its last state.
type claim struct {
	position
	Hash      protocol.Hash `json:"hash"` // see saltedHash
	Signature []byte        `json:"signature"`
	Salt      protocol.Hash `json:"salt,omitzero"` // only for hospitals that may read the study
}

// saltedHash hides the SHA-256 of a state from those who could otherwise test guesses of it.
func saltedHash(salt, digest protocol.Hash) protocol.Hash {
	return sha256.Sum256(slices.Concat(salt[:], digest[:]))
}

// signed returns what the signature covers.
func (c claim) signed(study protocol.Hash) []byte {
	message := binary.BigEndian.AppendUint64(slices.Concat(study[:], c.Hash[:]), c.Round)
	return binary.BigEndian.AppendUint64(message, uint64(c.Trained))
}

func (c claim) isSignedBy(key ed25519.PublicKey, study protocol.Hash) bool {
	return identity.Verify(key, claimDomain, c.signed(study), c.Signature)
}

// readClaim returns nil for an empty message, by which a hospital says that it has no claim.
func readClaim(r io.Reader) (c *claim, err error) {
	text, err := io.ReadAll(io.LimitReader(r, maxClaim))
	if len(text) > 0 && err == nil {
		err = json.Unmarshal(text, &c)
	}
	return c, err
}
