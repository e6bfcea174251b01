package scheme

import (
	"fmt"
	"math/big"
	"math/bits"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
	"consilium/protocol"
	"consilium/sharing"
)

// The updates of these tests are zero, so that all that a hospital posts is the randomness which hides them.

// sharingCase is a configuration of scheme shamir.
type sharingCase struct{ n, f, packed int }

var sharingCases = []sharingCase{{3, 0, 1}, {4, 0, 1}, {7, 0, 1}, {7, 0, 2}, {6, 1, 1}}

func (c sharingCase) dealZeros(t *testing.T, dealer, polynomials int, seed protocol.Seed) (*Shamir, protocol.Post) {
	t.Helper()
	s, err := newShamir(protocol.Party(dealer), protocol.Thresholds{Parties: c.n, Liars: c.f}, polynomials*c.packed, c.packed)
	require.NoError(t, err)
	body, err := s.Deal(make(protocol.Vector, s.length), seed)
	require.NoError(t, err)
	return s, protocol.Post{From: s.self, Body: body}
}

// sharesOfBlock returns a block of the shares of every hospital, as each reads them.
func sharesOfBlock(t *testing.T, dealer *Shamir, deal protocol.Post, block int) (shares [][]sharing.Element) {
	t.Helper()
	for p := range dealer.n {
		recipient := *dealer
		recipient.self = protocol.Party(p + 1)
		shares = append(shares, reuseBlock(nil, dealer.polynomials(), block))
		require.NoError(t, recipient.readShares(deal, block, shares[p], nil))
	}
	return shares
}

func contentOf(t *testing.T, part protocol.Source) []byte {
	t.Helper()
	chunks, err := protocol.ReadAll(part)
	require.NoError(t, err)
	return slices.Concat(chunks...)
}

// coalitionsOf returns all sets of size out of 0…n−1.
func coalitionsOf(n, size int) (all [][]int) {
	for mask := range uint(1) << n {
		if bits.OnesCount(mask) != size {
			continue
		}
		var members []int
		for p := range n {
			if mask>>p&1 == 1 {
				members = append(members, p)
			}
		}
		all = append(all, members)
	}
	return all
}

func TestEveryShareChangesWithEveryByteOfTheSeed(t *testing.T) {
	for _, c := range sharingCases {
		secrecy.DependsOnSeed(t, fmt.Sprintf("shamir %+v", c), func(seed [32]byte) (dealt []byte) {
			s, deal := c.dealZeros(t, 2, 2, seed)
			for p, shares := range sharesOfBlock(t, s, deal, 0) {
				dealt = sharing.Append(dealt, shares)
				if to := protocol.Party(p + 1); s.getsSeed(s.self, to) {
					dealt = append(dealt, contentOf(t, deal.Body.Parts[to])...)
				}
			}
			public, err := s.Prove(deal.Body, seed)
			require.NoError(t, err)
			blinds := deal.Body.Parts[s.self].(shamirPart).deal.blinds
			return sharing.Append(append(dealt, public...), blinds)
		})
	}

	s, err := newMasked(2, maskedDescription(4, 0, 2, 64))
	require.NoError(t, err)
	secrecy.DependsOnSeed(t, "masked", func(seed [32]byte) (dealt []byte) {
		body, err := s.Deal(make(protocol.Vector, s.length), seed)
		require.NoError(t, err)
		for p := range protocol.Party(5) {
			dealt = append(dealt, contentOf(t, body.Parts[p])...)
		}
		return dealt
	})
}

// A recipient of a seed must not be able to deal again from it, or to expand it to another's shares.
func TestNoRecipientGetsTheDealersSeed(t *testing.T) {
	for _, c := range sharingCases {
		var secrets secrecy.Pool
		seed := secrecy.Seed(c)
		secrets.Add(t, "the dealer's seed", seed[:])

		_, deal := c.dealZeros(t, 1, 2, seed)
		for p, part := range deal.Body.Parts {
			secrets.Add(t, fmt.Sprintf("%+v: part %d", c, p), contentOf(t, part))
		}
	}
}

// Seeds that were derived one from another would look independent, so a recipient tries the derivation of docs/design/round-format.md on its own.
func TestNoRecipientDerivesAnothersSeed(t *testing.T) {
	derive := func(from protocol.Seed, index int) protocol.Seed {
		return protocol.Seed(protocol.Digest("consilium/shares/1", from[:], protocol.Party(index+1).Append(nil)))
	}

	for _, c := range sharingCases {
		seed := secrecy.Seed(c)
		s, deal := c.dealZeros(t, 1, 2, seed)
		seeds := deal.Body.Parts[s.self].(shamirPart).deal.seeds
		if derive(seed, 0) != seeds[0] {
			t.Fatal("the shares have other seeds than this test derives")
		}

		for holder, own := range seeds {
			for index := range c.n {
				if other := slices.Index(seeds, derive(own, index)); other >= 0 {
					t.Fatalf("%+v: the seed of hospital %d gives that of hospital %d", c, holder+1, other+1)
				}
			}
		}
	}
}

// The deal outgrows its cache, and its blocks outnumber a byte.
func TestNoShareOrMaskRepeatsAlongAnUpdate(t *testing.T) {
	const length = 257*blockLength + 5
	chosen := []int{0, 1, 2, 4, 16, 64, 128, 256, 257}

	var pool secrecy.Pool
	s, deal := sharingCase{4, 0, 1}.dealZeros(t, 1, length, secrecy.Seed())
	for block := range 40 {
		_, err := deal.Body.Parts[1].Chunk(block)
		require.NoError(t, err)
	}
	for _, block := range chosen {
		for p, shares := range sharesOfBlock(t, s, deal, block) {
			pool.Add(t, fmt.Sprintf("block %d of the shares of hospital %d", block, p+1), sharing.Append(nil, shares))
		}
	}

	for _, modulus := range []uint32{32, 64} {
		m := newMasking(t, maskedDescription(3, 0, length*64/int(modulus), modulus), secrecy.Seed(1), secrecy.Seed(2), secrecy.Seed(3))
		for _, i := range chosen {
			chunk, err := m.masked.Chunk(i)
			require.NoError(t, err)
			pool.Add(t, fmt.Sprintf("chunk %d of a masked update of %d bits", i, modulus), chunk)
		}
	}
}

// The shares of the largest coalition that a scheme tolerates are independent, so they fit any update.
func TestOneShareTooFewFitsAnyUpdate(t *testing.T) {
	const samples = 8
	for _, c := range sharingCases {
		for _, dealer := range []int{1, c.n} {
			s, deal := c.dealZeros(t, dealer, blockLength+samples, secrecy.Seed(c, dealer))
			for block := range 2 {
				shares := sharesOfBlock(t, s, deal, block)
				for _, coalition := range coalitionsOf(c.n, (c.n+c.f)/2+1-c.packed) {
					view := make([][]*big.Int, samples)
					for i := range view {
						for _, p := range coalition {
							view[i] = append(view[i], new(big.Int).SetUint64(uint64(shares[p][len(shares[p])-1-i])))
						}
					}
					name := fmt.Sprintf("%+v, dealer %d, block %d, shares %v", c, dealer, block, coalition)
					secrecy.Independent(t, name, big.NewInt(sharing.Prime), view)
				}
			}
		}
	}
}

// k−1 shares of both secrets of scheme masked are independent of those secrets, and these of each other.
func TestOneShareTooFewFitsAnyMask(t *testing.T) {
	order, _ := new(big.Int).SetString("7237005577332262213973186563042994240857116359379907606001950938285454250989", 10) // RFC 9496
	for _, c := range []struct{ n, f int }{{3, 0}, {4, 0}, {7, 0}, {5, 1}} {
		s, err := newMasked(1, maskedDescription(c.n, c.f, 1, 64))
		require.NoError(t, err)

		view := make([][]*big.Int, 2*c.n+2)
		for i := range view {
			seed := secrecy.Seed(c, i)
			body, err := s.Deal(protocol.Vector{0}, seed)
			require.NoError(t, err)
			pair, self := s.secrets(seed)
			scalars := self.Secret().Append(pair.Secret().Append(nil))
			for p := range (c.n + c.f) / 2 {
				scalars = append(scalars, contentOf(t, body.Parts[protocol.Party(p+2)])...)
			}
			for encoded := range slices.Chunk(scalars, sharing.GroupSize) {
				slices.Reverse(encoded)
				view[i] = append(view[i], new(big.Int).SetBytes(encoded))
			}
		}
		secrecy.Independent(t, fmt.Sprintf("%+v: both secrets and their shares", c), order, view)
	}
}

func TestAnswersAndColludersHoldTooFewShares(t *testing.T) {
	for n := 3; n <= 20; n++ {
		for f := 0; 3*f < n; f++ {
			k := protocol.Thresholds{Parties: n, Liars: f}.Openings()
			if known := maxAnswers(k, f) + max(f, 1); known >= k {
				t.Errorf("n = %d, f = %d: answers leave %d shares with an adversary, want fewer than %d", n, f, known, k)
			}
		}
	}
}

// masking is hospital 1 in a round of scheme masked that all have joined.
type masking struct {
	scheme *Masked
	joined protocol.Certified
	masked protocol.Source
}

func newMasking(t *testing.T, d protocol.Description, seeds ...protocol.Seed) masking {
	t.Helper()
	s, err := newMasked(1, d)
	require.NoError(t, err)
	update := make(protocol.Vector, d.Length)

	m := masking{scheme: s}
	for i, seed := range seeds {
		body, err := s.Deal(update, seed) // a deal does not depend on its dealer's number
		require.NoError(t, err)
		m.joined.Joined = append(m.joined.Joined, protocol.Post{From: protocol.Party(i + 1), Body: body})
	}

	body, err := s.Mask(m.joined, update, seeds[0])
	require.NoError(t, err)
	m.masked = body.Parts[0]
	return m
}

// without returns the masked update after some masks have been added to undo others.
func (m masking) without(t *testing.T, inverses ...sharing.Mask) []byte {
	lanes := contentOf(t, m.masked)
	new(sharing.Masker).Add(m.scheme.ring, lanes, 0, inverses)
	return lanes
}

// An opening reveals either the self mask or the pairwise masks. What remains must change with each secret on which it rests.
func TestEitherMaskAloneHidesAnUpdate(t *testing.T) {
	d := maskedDescription(4, 0, 4, 64)
	var pool secrecy.Pool
	for changed := range 5 {
		seeds := []protocol.Seed{secrecy.Seed(1), secrecy.Seed(2), secrecy.Seed(3), secrecy.Seed(4)}
		if changed > 0 {
			seeds[changed-1][31]++
		}
		m := newMasking(t, d, seeds...)
		pair, self := m.scheme.secrets(seeds[0])

		name := fmt.Sprint("with a new seed at hospital ", changed)
		pool.Add(t, "the pairwise masks "+name, m.without(t, m.scheme.selfMask(self.Secret(), m.joined.JoinedID, 1, true)))
		if changed > 1 {
			continue
		}

		var inverses []sharing.Mask
		for _, deal := range m.joined.Joined[1:] {
			public, _, err := m.scheme.commitments(deal.Body, 1)
			require.NoError(t, err)
			inverses = append(inverses, m.scheme.pairMask(pair.Secret(), public[0], m.joined.JoinedID, 1, deal.From, true))
		}
		pool.Add(t, "the self mask "+name, m.without(t, inverses...))
	}
}

func TestNothingInAnOpeningHasTheOtherShare(t *testing.T) {
	w := newMaskedWorld(t, maskedDescription(4, 0, 3, 64), 1, 2, 3, 4)
	for _, included := range append(coalitionsOf(4, 3), []int{0, 1, 2, 3}) {
		var secrets secrecy.Pool
		set := w.set()
		for p, deal := range w.deals {
			both := contentOf(t, deal.Body.Parts[2])
			hidden := both[sharing.GroupSize:]
			if slices.Contains(included, p) {
				set.Included = append(set.Included, w.masked[p+1])
				hidden = both[:sharing.GroupSize]
			}
			secrets.Add(t, fmt.Sprint("the other share of hospital ", p+1), hidden)
		}

		opening := w.open(set, 2)[0].Body
		secrets.CheckHidden(t, "the public part of an opening", opening.Public)
		for _, part := range opening.Parts {
			secrets.CheckHidden(t, "an opening", contentOf(t, part))
		}
	}
}

// The zero polynomial passes Feldman's check, and everybody knows the masks that it gives.
func TestASecretOfZeroIsRefused(t *testing.T) {
	w := newMaskedWorld(t, maskedDescription(4, 0, 3, 64))
	for which, name := range []string{"the key of the pairwise masks", "the seed of the self mask"} {
		deal := protocol.Body{Parts: map[protocol.Party]protocol.Source{}}
		for _, p := range []protocol.Party{0, 2} {
			content := contentOf(t, w.deals[0].Body.Parts[p])
			clear(content[which*len(content)/2:][:len(content)/2])
			deal.Parts[p] = protocol.Chunks{content}
		}
		mustInvalid(t, name+" is zero", w.schemes[2].Check(1, deal))
	}
}

// randomisers returns the ciphertexts at the start of a deal modulo N, which depend on the encryption's randomness alone.
func randomisers(t *testing.T, s *Paillier, deal protocol.Body) (all []byte) {
	t.Helper()
	n := s.key.Public.N()
	size := s.key.Public.CiphertextSize()
	for encoded := range slices.Chunk(contentOf(t, deal.Parts[0])[:s.PartSize()], size) {
		c := new(big.Int).SetBytes(encoded)
		all = append(all, c.Mod(c, n).FillBytes(make([]byte, size/2))...)
	}
	return all
}

func TestPaillierRandomnessChangesWithEveryByteOfTheSeed(t *testing.T) {
	s := newPaillierWorld(t, 3, 1).schemes[1]
	secrecy.DependsOnSeed(t, "a deal's randomness and proof", func(seed [32]byte) []byte {
		deal, err := s.Deal(make(protocol.Vector, s.length), seed)
		require.NoError(t, err)
		return append(randomisers(t, s, deal), deal.Public...)
	})
}

// A restored machine may repeat a seed, so a hybrid deal derives its randomness from its other arguments too.
func TestHybridRandomnessChangesWithEveryArgument(t *testing.T) {
	d := hybridDescription()
	d.Length = 2500
	schemes := hybridSchemes(t, d, 512)
	s := schemes[1]
	d.Round++
	later := hybridSchemes(t, d, 512)[1]
	zeros := make(protocol.Vector, d.Length)

	seedsOf := func(s *hybrid, update protocol.Vector, seed protocol.Seed) []byte {
		cipher, paillier := s.deriveSeeds(update, seed)
		return append(cipher[:], paillier[:]...)
	}
	secrecy.DependsOnSeed(t, "the derived seeds", func(seed [32]byte) []byte { return seedsOf(s, zeros, seed) })

	var pool secrecy.Pool
	seed := secrecy.Seed()
	pool.Add(t, "the derived seeds", seedsOf(s, zeros, seed))
	pool.Add(t, "those of another dealer", seedsOf(schemes[2], zeros, seed))
	pool.Add(t, "those of another round", seedsOf(later, zeros, seed))
	for _, at := range []int{0, 1, 1023, 1024, len(zeros) - 1} {
		for _, value := range []int64{1, 1 << 27} {
			update := slices.Clone(zeros)
			update[at] = value
			pool.Add(t, fmt.Sprintf("those with %d at index %d", value, at), seedsOf(s, update, seed))
		}
	}

	// Two rounds must not share the public polynomials.
	for name, s := range map[string]*hybrid{"this round": s, "the next round": later} {
		_, chunks, err := s.cipher.Encrypt(1, zeros, seed)
		require.NoError(t, err)
		pool.Add(t, "one seed's ciphertext in "+name, chunks[0])
	}

	for i := range 2 {
		deal, err := s.Deal(zeros, secrecy.Seed(i))
		require.NoError(t, err)
		pool.Add(t, fmt.Sprint("the randomness of key ", i), randomisers(t, s.keys, deal))
		pool.Add(t, fmt.Sprint("encrypted update ", i), contentOf(t, deal.Parts[0])[s.PartSize():])
	}
}
