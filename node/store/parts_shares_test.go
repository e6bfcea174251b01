package store

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"math/rand/v2"
	"sync"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/protocol"
	"consilium/protocol/scheme"
	"consilium/sharing"
)

// Shares pass through buffers that the scheme, the boxes and the store all reuse. These tests compare what comes out with shares that
// are computed in fresh memory, as docs/design/round-format.md says.

// Among seven, hospital 1 sends seeds to hospitals 2 to 4, and whole shares to 5 to 7. A deal caches 18 blocks, so this one outgrows
// its cache, and it ends in a short block.
const (
	sharesParties   = 7
	sharesThreshold = 4
	sharesBlock     = protocol.ChunkSize / sharing.Size
	sharesLength    = 21*sharesBlock + 100
)

var sharesRound = protocol.Description{
	Federation: "test",
	Scheme:     protocol.SchemeShamir,
	Length:     sharesLength,
	Limit:      1 << 40,
	Thresholds: protocol.Thresholds{Parties: sharesParties, Dropouts: 3},
	Deadlines:  protocol.Deadlines{Commit: 10, Deal: 10, Attest: 10, View: 10},
}

func TestEachBoxHoldsOnlyItsRecipientsShares(t *testing.T) {
	update, seed := sharesUpdate(), protocol.Seed{7}
	want := specifiedShares(t, 1, update, seed)

	cfg, s := sharesConfig(t, 1, seed)
	cfg.Spool = openParts(t, t.TempDir()).Spool
	dealer, err := protocol.NewRound(cfg, s)
	require.NoError(t, err)

	var log []protocol.Record
	var spooled []protocol.Part
	for _, event := range append(descriptions(t), protocol.Trained{Update: update}) {
		effects, err := dealer.Step(event)
		require.NoError(t, err)
		log = append(log, effects.Save...)
		spooled = append(spooled, effects.Serve...)
	}
	for _, box := range spooled {
		defer box.Source.(*Part).Close()
	}
	t.Run("spooled", func(t *testing.T) { checkBoxes(t, spooled, want) })

	// After a restart the boxes are computed on demand, all from one cache.
	cfg, s = sharesConfig(t, 1, protocol.Seed{})
	dealer, err = protocol.Restore(cfg, s, log)
	require.NoError(t, err)
	restarted, err := dealer.Step(protocol.Ticked{})
	require.NoError(t, err)
	t.Run("computed after a restart", func(t *testing.T) { checkBoxes(t, restarted.Serve, want) })

	t.Run("stored again after a restart", func(t *testing.T) {
		parts := openParts(t, t.TempDir())
		var writers sync.WaitGroup
		for _, box := range restarted.Serve {
			writers.Go(func() {
				if err := parts.Put(box.Ref, box.Source); err != nil {
					t.Error(err)
				}
			})
		}
		writers.Wait()

		var stored []protocol.Part
		for _, box := range spooled {
			part, err := parts.Open(box.Ref.Root)
			require.NoError(t, err)
			defer part.Close()
			stored = append(stored, protocol.Part{Ref: box.Ref, Source: part})
		}
		checkBoxes(t, stored, want)
	})
}

// checkBoxes fetches the boxes of hospitals 5 to 7 concurrently, and compares their plaintexts with want.
func checkBoxes(t *testing.T, boxes []protocol.Part, want map[protocol.Party][][]sharing.Element) {
	const firstRecipient, firstContentChunk = 5, 2
	if len(boxes) != 3 {
		t.Fatalf("%d boxes are served, want 3", len(boxes))
	}

	var readers sync.WaitGroup
	for i, box := range boxes {
		to := protocol.Party(firstRecipient + i)
		block, err := aes.NewCipher(boxKeyOf(to))
		require.NoError(t, err)
		aead, err := cipher.NewGCM(block)
		require.NoError(t, err)

		fetchConcurrently(t, &readers, box.Source, uint64(to), func(c int, chunk []byte) {
			if c < firstContentChunk {
				return
			}
			shares, err := aead.Open(nil, binary.BigEndian.AppendUint64(make([]byte, 4), uint64(c)), chunk, nil)
			if err != nil || !bytes.Equal(shares, sharing.Append(nil, want[to][c-firstContentChunk])) {
				t.Errorf("chunk %d of the box for hospital %d does not hold its shares (%v)", c, to, err)
			}
		})
	}
	readers.Wait()
}

func TestAnOpeningHasConcurrentReaders(t *testing.T) {
	const opener = 6 // it gets whole shares from hospitals 1 and 6, and a seed from hospital 4
	update := sharesUpdate()

	var set protocol.Certified
	var want [][]sharing.Element
	for _, dealer := range []protocol.Party{1, 4, 6} {
		seed := protocol.Seed{byte(dealer)}
		_, s := sharesConfig(t, dealer, seed)
		body, err := s.Deal(update, seed)
		require.NoError(t, err)
		set.Included = append(set.Included, protocol.Post{From: dealer, Body: body})

		shares := specifiedShares(t, dealer, update, seed)[opener]
		for b := range want {
			sharing.AddTo(shares[b], want[b])
		}
		want = shares
	}

	_, s := sharesConfig(t, opener, protocol.Seed{})
	opening, err := s.Open(set, protocol.Seed{})
	require.NoError(t, err)

	var readers sync.WaitGroup
	fetchConcurrently(t, &readers, opening.Parts[0], 1, func(b int, chunk []byte) {
		if !bytes.Equal(chunk, sharing.Append(nil, want[b])) {
			t.Errorf("chunk %d of the opening is not the sum of the shares", b)
		}
	})
	readers.Wait()
}

// fetchConcurrently starts two readers of a part, each in a random order of its own. One reuses a buffer. The other keeps its chunks
// until it has all, which shows whether a later read has changed one.
func fetchConcurrently(t *testing.T, readers *sync.WaitGroup, part protocol.Source, seed uint64, check func(int, []byte)) {
	readers.Go(func() {
		buf := make([]byte, 0, 2*protocol.ChunkSize)
		for _, c := range rand.New(rand.NewPCG(seed, 1)).Perm(part.Chunks()) {
			chunk, err := protocol.ReadChunk(part, c, buf)
			if err != nil {
				t.Error(err)
			}
			check(c, chunk)
		}
	})

	readers.Go(func() {
		chunks := make([][]byte, part.Chunks())
		for _, c := range rand.New(rand.NewPCG(seed, 2)).Perm(len(chunks)) {
			var err error
			if chunks[c], err = part.Chunk(c); err != nil {
				t.Error(err)
			}
		}
		for c, chunk := range chunks {
			check(c, chunk)
		}
	})
}

// specifiedShares returns the shares of a deal by recipient and block.
func specifiedShares(t *testing.T, dealer protocol.Party, update protocol.Vector,
	seed protocol.Seed) map[protocol.Party][][]sharing.Element {
	polynomials, err := sharing.NewDealer(sharesParties, sharesThreshold, 1, int(dealer))
	require.NoError(t, err)

	all := map[protocol.Party][][]sharing.Element{}
	for b := 0; b*sharesBlock < len(update); b++ {
		secrets := make([]sharing.Element, min(sharesBlock, len(update)-b*sharesBlock))
		for i := range secrets {
			secrets[i] = sharing.Element(update[b*sharesBlock+i])
		}

		// Extend overwrites the blocks of the hospitals that are not seeded.
		shares := make([][]sharing.Element, sharesParties)
		for j := range shares {
			to := protocol.Party(j + 1)
			shares[j] = make([]sharing.Element, len(secrets))
			sharing.NewExpander(protocol.Digest("consilium/shares/1", seed[:], to.Append(nil)), uint64(b)).Fill(shares[j])
			all[to] = append(all[to], shares[j])
		}
		polynomials.Extend(shares, [][]sharing.Element{secrets})
	}
	return all
}

func sharesUpdate() protocol.Vector {
	update := make(protocol.Vector, sharesLength)
	for i := range update {
		update[i] = int64(i)
	}
	return update
}

// descriptions returns the first messages of hospitals 2 to 7.
func descriptions(t *testing.T) (events []protocol.Event) {
	for p := protocol.Party(2); p <= sharesParties; p++ {
		round, err := protocol.NewRound(sharesConfig(t, p, protocol.Seed{}))
		require.NoError(t, err)
		effects, err := round.Step(protocol.Ticked{})
		require.NoError(t, err)
		events = append(events, protocol.Received{Message: effects.Send[0]})
	}
	return events
}

// sharesConfig returns a hospital whose deal has this seed. All hospitals sign with the same key.
func sharesConfig(t *testing.T, self protocol.Party, seed protocol.Seed) (protocol.Config, protocol.Scheme) {
	s, err := scheme.New(self, sharesRound, nil)
	require.NoError(t, err)

	id := identity.FromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	var roster []ed25519.PublicKey
	for range sharesParties {
		roster = append(roster, id.Public())
	}

	return protocol.Config{
		Self:        self,
		Description: sharesRound,
		Signer:      identity.NewSigner(id, roster),
		Sealer:      knownKeys{self: self},
		Random:      bytes.NewReader(append(seed[:], make([]byte, 32)...)),
	}, s
}

// knownKeys is an insecure sealer: the key of a box follows from its recipient's number, which is also its public key.
type knownKeys struct {
	identity.Sealer
	self protocol.Party
}

func (k knownKeys) NewKey() (private, public []byte, err error) {
	return []byte{0}, []byte{byte(k.self)}, nil
}

func (knownKeys) CheckKey([]byte) error { return nil }

func (knownKeys) Seal(public, _ []byte) (encapsulation, key []byte, err error) {
	return public, boxKeyOf(protocol.Party(public[0])), nil
}

func boxKeyOf(to protocol.Party) []byte {
	key := sha256.Sum256(to.Append(nil))
	return key[:]
}
