package protocol

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
)

// zeroChunks is a part with so many short chunks of zeros.
type zeroChunks int

func (z zeroChunks) Chunks() int { return int(z) }

func (zeroChunks) Chunk(int) ([]byte, error) { return make([]byte, 32), nil }

// The encryption of zeros is the keystream.
func TestNoKeystreamOfABoxRepeats(t *testing.T) {
	indexes := []int{0, 1, 2, 3, 4}
	for i := 8; i < 1<<24; i *= 2 {
		indexes = append(indexes, i-1, i, i+1)
	}

	secrecy.DependsOnSeed(t, "the keystream of a box", func(key [32]byte) (keystream []byte) {
		aead, err := newAEAD(key[:])
		require.NoError(t, err)
		box := sealedBox{membership: make([]byte, 32), aead: aead, content: zeroChunks(1 << 24)}
		for _, i := range indexes {
			chunk, err := box.Chunk(membershipChunk + i)
			require.NoError(t, err)
			keystream = append(keystream, chunk...)
		}
		return keystream
	})
}

// drawingSealer is testSealer with private keys that can be recognised. It counts the calls of Forget.
type drawingSealer struct {
	testSealer
	self      Party
	forgotten int
}

func (s *drawingSealer) NewKey() (private, public []byte, err error) {
	key := secrecy.Seed("private key", s.self)
	return key[:], []byte{1}, nil
}

func (s *drawingSealer) Forget() { s.forgotten++ }

// secretWorld returns a world whose secrets look random, so that they can be searched for.
func secretWorld(t *testing.T, d Description) *world {
	t.Helper()
	w := newWorldOf(t, d)
	for p, r := range w.rounds[1:] {
		r.cfg.Sealer = &drawingSealer{self: r.cfg.Self}
		r.cfg.Random = secrecy.Random(p)
	}
	return w
}

func secretDescriptions() []Description {
	byzantine := testDescription(6)
	byzantine.Thresholds = Thresholds{Parties: 6, Liars: 1}
	encrypted := testDescription(4)
	encrypted.Scheme = SchemePaillier
	return []Description{testDescription(4), byzantine, maskedDescription(4, 0, 2, 64), encrypted}
}

func TestADealDependsOnAllItsRandomBytes(t *testing.T) {
	draw := func(random io.Reader) *dealing {
		d := testDescription(4)
		cfg := testConfig(1, d)
		cfg.Random = random
		r := newTestRound(t, cfg, Schemes(&d))
		r.own.update = make(Vector, d.Length)
		require.NoError(t, r.prepareDeal())
		return r.own.deal
	}

	// The nonce is published, so the seed must come from other bytes.
	first := draw(secrecy.Random())
	secrecy.DependsOnSeed(t, "the parts and salts of a deal", func(seed [32]byte) (dealt []byte) {
		d := draw(io.MultiReader(bytes.NewReader(seed[:]), bytes.NewReader(first.nonce[:])))
		if d.nonce != first.nonce {
			t.Fatal("the public nonce depends on the bytes of the seed")
		}
		for p := Party(1); p <= 4; p++ {
			part, err := ReadAll(d.body.Parts[p])
			require.NoError(t, err)
			salt := d.membership(p).Salt
			dealt = slices.Concat(dealt, salt[:], part[0])
		}
		return dealt
	})

	secrecy.DependsOnRandom(t, "the commitment to a deal", 64, func(random io.Reader) []byte { return draw(random).commitment[:] })
}

// Whatever the scheme, nothing that a hospital sends has its seed, a key, a salt or a private part in the clear, no two of
// these are equal, and its keys are erased when the round ends.
func TestARoundSendsNoSecretAndErasesItsKeys(t *testing.T) {
	for _, d := range secretDescriptions() {
		w := secretWorld(t, d)
		r := w.rounds[1]
		w.run(Attest)
		deal := r.own.deal

		var secrets secrecy.Pool
		keys := map[string][]byte{"the seed": deal.seed[:], "the private key": r.own.key}
		for p := Party(2); int(p) < len(w.rounds) && deal.body.Parts[p] != nil; p++ {
			keys[fmt.Sprint("the key of box ", p)] = deal.keys[p].key
			salt := deal.salt(p)
			secrets.Add(t, fmt.Sprint("the salt of part ", p), salt[:])

			part, err := ReadAll(deal.body.Parts[p])
			require.NoError(t, err)
			secrets.Add(t, fmt.Sprint("part ", p), part[0])
		}
		for name, key := range keys {
			secrets.Add(t, name, key)
		}

		w.carry()
		if r.Outcome() == nil {
			t.Fatalf("%s: the round did not end", d.Scheme)
		}
		for _, record := range w.saved[1] {
			if m := record.Message; m != nil && m.From == 1 {
				secrets.CheckHidden(t, fmt.Sprintf("%s: message %+v", d.Scheme, m.Slot), m.Payload)
			}
		}

		for name, key := range keys {
			if !bytes.Equal(key, make([]byte, len(key))) {
				t.Errorf("%s: %s outlives the round", d.Scheme, name)
			}
		}
		if r.cfg.Sealer.(*drawingSealer).forgotten == 0 {
			t.Errorf("%s: the sealer keeps its key", d.Scheme)
		}
	}
}
