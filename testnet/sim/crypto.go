package sim

import (
	"crypto/ed25519"
	"crypto/rand"

	"consilium/node/identity"
	"consilium/protocol"
)

// RealCrypto returns the signatures and public-key encryption of real nodes, for simulated hospitals. Such runs are not
// reproducible bit for bit, because encryption draws its randomness from the system.
func RealCrypto(hospitals int) (signer func(protocol.Party) protocol.Signer, sealer func(protocol.Party) protocol.Sealer, err error) {
	ids := make([]*identity.Identity, hospitals)
	keys := make([]ed25519.PublicKey, hospitals)
	for i := range ids {
		public, private, err := ed25519.GenerateKey(rand.Reader)
		if err != nil {
			return nil, nil, err
		}
		ids[i] = identity.FromKey(private)
		keys[i] = public
	}

	signer = func(p protocol.Party) protocol.Signer { return identity.NewSigner(ids[p-1], keys) }
	sealer = func(protocol.Party) protocol.Sealer { return identity.Sealer{} }
	return signer, sealer, nil
}
