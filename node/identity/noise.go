package identity

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"consilium/internal/base/gaussian"
	"consilium/protocol"
)

const (
	noiseDomain  = "consilium/noise/2" // changes with the sampler, so that different noise gets a new name and is charged to the budget
	sampleDomain = "consilium/sample/1"
)

// SampleSeed returns the secret seed from which this hospital draws its batch of patients for a purpose, such as one round of one
// study, at a state. It is independent of all noise.
func (id *Identity) SampleSeed(purpose protocol.Hash, state []byte) (seed [32]byte, err error) {
	at := sha256.Sum256(state)
	key, err := hkdf.Key(sha256.New, id.private.Seed(), nil, sampleDomain+string(purpose[:])+string(at[:]), len(seed))
	copy(seed[:], key)
	return seed, err
}

// AddNoise calls DrawNoise, for callers that do not ask for the noise's name.
func (id *Identity) AddNoise(study protocol.Hash, state []byte, part protocol.Vector) error {
	_, err := id.DrawNoise(study, state, part)
	return err
}

// DrawNoise adds this hospital's discrete Gaussian noise, for differential privacy, to its part of a sum.
//
// The noise is pseudorandom. Its seed is an HMAC, under a key derived from the identity, of the study, the state at which the sum is
// computed, and the part without noise. A restart therefore sends the same bytes, and nobody can average the noise away. Any change
// of the state or the part changes all of the noise, so it does not cancel in the difference of two parts.
//
// name is a hash of the seed: it is equal for equal noise, and reveals nothing else about it.
func (id *Identity) DrawNoise(study protocol.Hash, state []byte, part protocol.Vector) (name string, err error) {
	key, err := hkdf.Key(sha256.New, id.private.Seed(), nil, noiseDomain, 32)
	if err != nil {
		return "", err
	}

	// The part is hashed in pieces, to avoid a second copy of a long vector.
	at := sha256.Sum256(state)
	exact := sha256.New()
	var encoded []byte
	for words := range slices.Chunk(part, 1024) {
		encoded = encoded[:0]
		for _, x := range words {
			encoded = binary.BigEndian.AppendUint64(encoded, uint64(x))
		}
		exact.Write(encoded)
	}

	seed := hmac.New(sha256.New, key)
	seed.Write(study[:])
	seed.Write(at[:])
	seed.Write(exact.Sum(nil))
	drawn := [32]byte(seed.Sum(nil))
	gaussian.AddNoise(part, drawn)

	named := sha256.Sum256(append([]byte(noiseDomain+"/name"), drawn[:]...))
	return hex.EncodeToString(named[:16]), nil
}
