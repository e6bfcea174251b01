package identity

import (
	"bytes"
	"crypto/hpke"
	"fmt"

	"consilium/node/driver/ratchet"
	"consilium/protocol"
)

// Sealer establishes the keys of sealed boxes by HPKE (RFC 9180) in export-only mode, with the hybrid KEM X25519 + ML-KEM-768. A box
// is confidential as long as either of the two is unbroken, and so also against a quantum computer.
//
// A Sealer from NewSealer caches the decoded private key, because decoding takes nearly half of the time of Open.
type Sealer struct{ own *ownKey }

var _ protocol.Sealer = Sealer{}

type ownKey struct {
	bytes []byte
	key   hpke.PrivateKey
}

// NewSealer makes a sealer for one round of one hospital.
func NewSealer() Sealer { return Sealer{&ownKey{}} }

// Forget drops the key that boxes were opened with.
func (s Sealer) Forget() {
	if s.own != nil {
		clear(s.own.bytes)
		*s.own = ownKey{}
	}
}

// exportContext says what the exported secret is for.
const exportContext = "consilium/box key/1"

// NewKey makes a key pair for one round.
func (Sealer) NewKey() (private, public []byte, err error) {
	key, err := hpke.MLKEM768X25519().GenerateKey()
	if err != nil {
		return nil, nil, err
	}
	private, err = key.Bytes()
	return private, key.PublicKey().Bytes(), err
}

// Seal returns a fresh symmetric key, and its encapsulation for the owner of public.
func (Sealer) Seal(public, info []byte) (encapsulation, key []byte, err error) {
	recipient, err := hpke.MLKEM768X25519().NewPublicKey(ratchet.KEMKey(public))
	if err != nil {
		return nil, nil, fmt.Errorf("read a public key: %w", err)
	}
	encapsulation, sender, err := hpke.NewSender(recipient, hpke.HKDFSHA256(), hpke.ExportOnly(), info)
	if err != nil {
		return nil, nil, err
	}
	key, err = sender.Export(exportContext, protocol.KeySize)
	return encapsulation, key, err
}

// Open recovers the key from its encapsulation.
func (s Sealer) Open(private, encapsulation, info []byte) ([]byte, error) {
	own, err := s.read(private)
	if err != nil {
		return nil, fmt.Errorf("read this hospital's own key: %w", err)
	}
	recipient, err := hpke.NewRecipient(encapsulation, own, hpke.HKDFSHA256(), hpke.ExportOnly(), info)
	if err != nil {
		return nil, err
	}
	return recipient.Export(exportContext, protocol.KeySize)
}

// read decodes a private key, or takes it from the cache.
func (s Sealer) read(private []byte) (hpke.PrivateKey, error) {
	if s.own != nil && s.own.key != nil && bytes.Equal(s.own.bytes, private) {
		return s.own.key, nil
	}
	key, err := hpke.MLKEM768X25519().NewPrivateKey(private)
	if err == nil && s.own != nil {
		*s.own = ownKey{bytes.Clone(private), key}
	}
	return key, err
}
