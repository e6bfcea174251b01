package reference

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"

	"consilium/node/trainer"
	"consilium/protocol"
)

// Secrets derives the secrets of a hospital's training program from a seed, so that a demonstration can be repeated.
func Secrets(seed uint64, hospitals int, p protocol.Party) *trainer.Secrets {
	var identities []ed25519.PrivateKey
	var members []ed25519.PublicKey
	for i := range hospitals {
		key := sha256.Sum256(fmt.Append(nil, "consilium/demo ", seed, i))
		identities = append(identities, ed25519.NewKeyFromSeed(key[:]))
		members = append(members, identities[i].Public().(ed25519.PublicKey))
	}

	secrets, _ := trainer.NewSecrets(identities[p-1], members, nil) // these keys are valid
	return secrets
}
