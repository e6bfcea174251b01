package vectors

import (
	"bytes"
	"crypto/rand"
	"io"
	"slices"

	"consilium/node/driver/ratchet"
	"consilium/node/identity"
	"consilium/protocol"
)

// recording supplies what a node's sealer draws from crypto/rand. It replays the keys, encapsulations and salts of a file, and lets
// the real sealer draw those that a new case lacks.
type recording struct {
	round    *round
	recorded map[pair]hexBytes // encapsulations and salts
	secrets  map[pair]hexBytes
	boxKeys  map[pair]hexBytes
}

type pair struct{ from, to protocol.Party }

// newRecording takes the exchanges out of a round, to which its sealers add them again.
func newRecording(r *round) *recording {
	rec := &recording{r, map[pair]hexBytes{}, map[pair]hexBytes{}, map[pair]hexBytes{}}
	for _, e := range r.Exchanges {
		rec.recorded[pair{e.From, e.To}] = e.Encapsulation
	}
	r.Exchanges = []exchange{}
	return rec
}

// replayKEM is the KEM under a hospital's ratchet.
type replayKEM struct {
	identity.Sealer
	*recording
	self *hospital
}

func (k replayKEM) NewKey() (private, public []byte, err error) {
	if len(k.self.KEMPrivate) == 0 {
		k.self.KEMPrivate, k.self.KEMPublic, err = k.Sealer.NewKey()
	}
	return bytes.Clone(k.self.KEMPrivate), k.self.KEMPublic, err // the round erases its private key
}

// Seal does not read the secret from the file. It decapsulates with the real KEM, so that the vectors also fix HPKE's parameters.
func (k replayKEM) Seal(public, info []byte) (encapsulation, secret []byte, err error) {
	at := slices.IndexFunc(k.round.Hospitals, func(h *hospital) bool { return bytes.Equal(h.KEMPublic, ratchet.KEMKey(public)) })
	recipient := k.round.Hospitals[at]
	box := pair{k.self.Number, recipient.Number}

	if encapsulation = k.recorded[box]; encapsulation == nil {
		encapsulation, secret, err = k.Sealer.Seal(public, info)
	} else {
		secret, err = identity.Sealer{}.Open(recipient.KEMPrivate, encapsulation, info)
	}
	k.secrets[box] = bytes.Clone(secret)
	return encapsulation, secret, err
}

// replaySealer is a node's sealer over a replayKEM.
type replaySealer struct {
	protocol.Sealer
	*recording
	box pair
}

func (s replaySealer) Between(peer protocol.Party) protocol.Sealer {
	s.Sealer = s.Sealer.(ratchet.Sealer).Between(peer)
	s.box.to = peer
	return s
}

// Seal replaces the process's source of randomness for the moment, because the ratchet accepts no other for its salt. The tests of
// this package must therefore not run in parallel.
func (s replaySealer) Seal(public, info []byte) (encapsulation, key []byte, err error) {
	if salt := s.recorded[s.box]; salt != nil {
		defer func(original io.Reader) { rand.Reader = original }(rand.Reader)
		rand.Reader = io.MultiReader(bytes.NewReader(salt), rand.Reader)
	}

	encapsulation, key, err = s.Sealer.Seal(public, info)
	s.round.Exchanges = append(s.round.Exchanges, exchange{s.box.from, s.box.to, encapsulation, s.secrets[s.box]})
	s.boxKeys[s.box] = bytes.Clone(key)
	return encapsulation, key, err
}
