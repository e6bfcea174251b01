package identity

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"consilium/model/privacy"
	"consilium/protocol"
)

const (
	noiseDomain  = "consilium/noise/2" // changes with the sampler, so that other noise has another name, and is charged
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

// DrawNoise hides the patients of this hospital in its part of a private sum. The noise follows from a key of the home, the
// study, the state that the sum is computed at, and the exact part. The state is another one in each round. So a restart
// repeats the same bytes, and no difference of two parts shows what was hidden: where a patient has changed, so has all noise.
// Equal noise has equal names, and a name shows nothing else of it.
func (id *Identity) DrawNoise(study protocol.Hash, state []byte, part protocol.Vector) (name string, err error) {
	key, err := hkdf.Key(sha256.New, id.private.Seed(), nil, noiseDomain, 32)
	if err != nil {
		return "", err
	}
	at, exact := sha256.Sum256(state), sha256.New()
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
	privacy.AddNoise(part, drawn)
	named := sha256.Sum256(append([]byte(noiseDomain+"/name"), drawn[:]...))
	return hex.EncodeToString(named[:16]), nil
}
