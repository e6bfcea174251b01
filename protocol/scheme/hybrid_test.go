package scheme

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/internal/kahe"
)

// The tests that recover the key, the noise and the pad from a deal are in package kahe.

// hybridWorld is a hybrid round in which every hospital has dealt.
type hybridWorld struct {
	t       *testing.T
	schemes []*hybrid       // by party
	deals   []protocol.Post // by party
}

// hybridDescription has four hospitals, whose updates take two chunks.
func hybridDescription() protocol.Description {
	d := testDescription(4)
	d.Scheme = protocol.SchemePaillier
	d.Hybrid = true
	d.Length = 15_000
	d.Limit = 1 << 28
	return d
}

// hybridSchemes returns the scheme of each hospital, by party, under a key of so many bits.
func hybridSchemes(t testing.TB, d protocol.Description, bits int) []*hybrid {
	t.Helper()
	public, shares, err := testkey.Deal(bits, Holders(d.Thresholds), HolderThreshold(d.Thresholds))
	require.NoError(t, err)
	key, err := NewPaillierKey(public, nil)
	require.NoError(t, err)
	d.Key = key.Digest()

	schemes := []*hybrid{nil}
	for i, share := range shares {
		s, err := New(protocol.Party(i+1), d, &PaillierKey{public, key.Encryptor, share})
		require.NoError(t, err)
		schemes = append(schemes, s.(*hybrid))
	}
	return schemes
}

// sumOf returns the sum of the updates that some hospitals deal in a hybridWorld.
func sumOf(parties ...int) protocol.Vector {
	sum := make(protocol.Vector, hybridDescription().Length)
	for _, p := range parties {
		for i := range sum {
			sum[i] += int64(i*i*p)%(1<<29+1) - 1<<28
		}
	}
	return sum
}

func newHybridWorld(t *testing.T, bits int) *hybridWorld {
	t.Helper()
	w := &hybridWorld{t: t, schemes: hybridSchemes(t, hybridDescription(), bits), deals: make([]protocol.Post, 5)}
	for p := 1; p <= 4; p++ {
		body, err := w.schemes[p].Deal(sumOf(p), protocol.Seed{byte(p)})
		require.NoError(t, err)
		w.deals[p] = protocol.Post{From: protocol.Party(p), Body: body}
	}
	return w
}

// setOf returns the certified set of some deals.
func setOf(deals ...protocol.Post) protocol.Certified {
	return protocol.Certified{ID: protocol.Hash{1}, Included: deals, Joined: deals}
}

// open returns the openings of hospitals 1 to 3.
func (w *hybridWorld) open(set protocol.Certified) (openings []protocol.Post) {
	w.t.Helper()
	for p := 1; p <= 3; p++ {
		body, err := w.schemes[p].Open(set, protocol.Seed{byte(p)})
		require.NoError(w.t, err)
		openings = append(openings, protocol.Post{From: protocol.Party(p), Body: body})
	}
	return openings
}

// chunksOf returns a copy of the public part of a post.
func chunksOf(t *testing.T, post protocol.Post) protocol.Chunks {
	t.Helper()
	chunks, err := protocol.ReadAll(post.Body.Parts[0])
	require.NoError(t, err)
	for i := range chunks {
		chunks[i] = slices.Clone(chunks[i])
	}
	return chunks
}

// withPart returns a post with another public part.
func withPart(post protocol.Post, part protocol.Source) protocol.Post {
	post.Body.Parts = map[protocol.Party]protocol.Source{0: part}
	return post
}

// requireSpoiled fails unless the first deal is valid, and every hospital finds their sum spoiled for the same reason, which it returns.
func (w *hybridWorld) requireSpoiled(set protocol.Certified, openings []protocol.Post) string {
	w.t.Helper()
	require.NoError(w.t, w.schemes[2].Check(set.Included[0].From, set.Included[0].Body))

	var reasons []string
	for p := 1; p <= 4; p++ {
		_, err := w.schemes[p].Combine(set, openings)
		if !errors.As(err, new(*protocol.Spoiled)) {
			w.t.Fatalf("hospital %d got %v, want a spoiled sum", p, err)
		}
		reasons = append(reasons, err.Error())
	}
	if reasons = slices.Compact(reasons); len(reasons) > 1 {
		w.t.Errorf("the hospitals' reasons differ: %q", reasons)
	}
	return reasons[0]
}

func TestHybridSum(t *testing.T) {
	for _, bits := range []int{512, 3072} {
		t.Run(fmt.Sprint(bits, " bits"), func(t *testing.T) {
			if bits > 512 {
				long.SkipUnlessSlow(t)
			}

			w := newHybridWorld(t, bits)
			for _, deal := range w.deals[1:] {
				require.NoError(t, w.schemes[1].Check(deal.From, deal.Body))
				ref, err := protocol.RefOf(deal.Body.Parts[0])
				require.NoError(t, err)
				if shape := w.schemes[1].Shape(deal.From)[0]; shape.Size != ref.Size || shape.Chunks != int(ref.Chunks) {
					t.Errorf("a deal has %d bytes in %d chunks, want %+v", ref.Size, ref.Chunks, shape)
				}
			}

			set := setOf(w.deals[1], w.deals[2], w.deals[4])
			openings := w.open(set)
			require.NoError(t, w.schemes[4].CheckOpening(set, openings[0]))
			if sum, err := w.schemes[4].Combine(set, openings); err != nil || !slices.Equal(sum, sumOf(1, 2, 4)) {
				t.Errorf("got a wrong sum, with error %v", err)
			}
		})
	}
}

func TestHybridCombineWaitsBlamesAndGivesUp(t *testing.T) {
	long.SkipIfShort(t)

	w := newHybridWorld(t, 512)
	set := setOf(w.deals[1:]...)
	openings := w.open(set)
	reader := w.schemes[4]

	if _, err := reader.Combine(set, openings[:2]); !errors.Is(err, protocol.ErrMoreOpenings) {
		t.Errorf("two openings of three: got %v", err)
	}
	if _, err := reader.Combine(setOf(w.deals[1], protocol.Post{From: 2}), openings); !errors.Is(err, protocol.ErrMoreOpenings) {
		t.Errorf("a deal that has not arrived: got %v", err)
	}

	forged := withPart(openings[1], openings[0].Body.Parts[0])
	mustInvalid(t, "another's partial decryptions", reader.CheckOpening(set, forged))
	var bad *protocol.BadOpening
	if _, err := reader.Combine(set, []protocol.Post{openings[0], forged, openings[2]}); !errors.As(err, &bad) || bad.From != 2 {
		t.Errorf("a wrong opening of hospital 2: got %v", err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	set.Context = ctx
	if _, err := reader.Combine(set, openings); !errors.Is(err, context.Canceled) {
		t.Errorf("after the end of the round: got %v", err)
	}
}

func TestHybridRefusesCopiedAndMalformedDeals(t *testing.T) {
	w := newHybridWorld(t, 512)
	reader := w.schemes[2]
	mustInvalid(t, "another's deal", reader.Check(4, w.deals[1].Body))
	mustInvalid(t, "no content", reader.Check(1, protocol.Body{Public: w.deals[1].Body.Public}))

	// None of these changes the length of the key, or its limit.
	for name, change := range map[string]func(*protocol.Description){
		"round":  func(d *protocol.Description) { d.Round++ },
		"length": func(d *protocol.Description) { d.Length-- },
		"limit":  func(d *protocol.Description) { d.Limit-- },
	} {
		d := hybridDescription()
		change(&d)
		mustInvalid(t, "a deal for another "+name, hybridSchemes(t, d, 512)[2].Check(1, w.deals[1].Body))
	}

	victim := chunksOf(t, w.deals[1])
	size := reader.keys.key.Public.CiphertextSize()
	lastOfKey := reader.keyChunks() - 1
	last := len(victim) - 1
	for name, change := range map[string]func(protocol.Chunks) protocol.Chunks{
		"the first Paillier ciphertext copied": func(c protocol.Chunks) protocol.Chunks {
			copy(c[0], victim[0][:size])
			return c
		},
		"the last Paillier ciphertext copied": func(c protocol.Chunks) protocol.Chunks {
			at := len(c[lastOfKey]) - size
			copy(c[lastOfKey][at:], victim[lastOfKey][at:])
			return c
		},
		"an unreduced residue": func(c protocol.Chunks) protocol.Chunks {
			binary.LittleEndian.PutUint64(c[last][len(c[last])-8:], 1<<61-1)
			return c
		},
		"a coefficient in the wrong chunk": func(c protocol.Chunks) protocol.Chunks {
			c[last-1], c[last] = c[last-1][32:], append(c[last], c[last-1][:32]...)
			return c
		},
		"a missing chunk": func(c protocol.Chunks) protocol.Chunks { return c[:last] },
		"a further chunk": func(c protocol.Chunks) protocol.Chunks { return append(c, c[last]) },
	} {
		mustInvalid(t, name, reader.Check(4, withPart(w.deals[4], change(chunksOf(t, w.deals[4]))).Body))
	}
}

func TestHybridChecksEveryChunk(t *testing.T) {
	d := hybridDescription()
	d.Length *= 2 // the update then has a first, a middle and a last chunk
	schemes := hybridSchemes(t, d, 512)
	body, err := schemes[1].Deal(make(protocol.Vector, d.Length), protocol.Seed{1})
	require.NoError(t, err)
	require.NoError(t, schemes[2].Check(1, body))

	deal := protocol.Post{From: 1, Body: body}
	for i := range body.Parts[0].Chunks() {
		for name, damage := range map[string]func([]byte) []byte{
			"is not reduced": func(chunk []byte) []byte { return append(bytes.Repeat([]byte{0xff}, 8), chunk[8:]...) },
			"is too short":   func(chunk []byte) []byte { return chunk[32:] },
		} {
			chunks := chunksOf(t, deal)
			chunks[i] = damage(chunks[i])
			mustInvalid(t, fmt.Sprintf("chunk %d %s", i, name), schemes[2].Check(1, withPart(deal, chunks).Body))
		}
	}
}

// unreadableFrom is a part whose chunks cannot be read from some index on.
type unreadableFrom struct {
	protocol.Source
	first int
}

func (u unreadableFrom) Chunk(i int) ([]byte, error) {
	if i >= u.first {
		return nil, errors.New("the disk has failed")
	}
	return u.Source.Chunk(i)
}

func TestHybridOpeningsDoNotDependOnTheEncryptedUpdates(t *testing.T) {
	long.SkipIfShort(t)

	w := newHybridWorld(t, 512)
	split := w.schemes[1].keyChunks()
	honest := w.open(setOf(w.deals[1:4]...))

	// An opening that succeeds without reading an update is the same for every update.
	var unread []protocol.Post
	for _, deal := range w.deals[1:4] {
		unread = append(unread, withPart(deal, unreadableFrom{deal.Body.Parts[0], split}))
	}
	for i, opening := range w.open(setOf(unread...)) {
		if !bytes.Equal(opening.Body.Public, honest[i].Body.Public) ||
			!slices.EqualFunc(chunksOf(t, opening), chunksOf(t, honest[i]), bytes.Equal) {
			t.Errorf("the opening of hospital %d has changed", opening.From)
		}
	}

	// A hospital that cannot read its own copy blames nobody.
	_, err := w.schemes[4].Combine(setOf(unread...), honest)
	for _, err := range []error{err, w.schemes[4].Check(1, unread[0].Body)} {
		if err == nil || invalid(err) || errors.As(err, new(*protocol.Spoiled)) {
			t.Errorf("got %v, want the error of the disk", err)
		}
	}

	for name, change := range map[string]func(update protocol.Chunks){
		"another's update": func(update protocol.Chunks) { copy(update, chunksOf(t, w.deals[2])[split:]) },
		"one bit":          func(update protocol.Chunks) { update[1][0] ^= 1 },
		"zeros":            func(update protocol.Chunks) { clear(update[0]) },
	} {
		chunks := chunksOf(t, w.deals[1])
		change(chunks[split:])
		why := w.requireSpoiled(setOf(withPart(w.deals[1], chunks), w.deals[2], w.deals[3]), honest)
		if want := "the noise is beyond"; !strings.Contains(why, want) {
			t.Errorf("%s: got %q, want %q", name, why, want)
		}
	}
}

// padDigits returns the place of a hospital's seed in a key of a hybridWorld.
func padDigits(key []int64, party int) []int64 { return key[1<<14+43*(party-1):][:43] }

// cheat has hospital 1 deal a key and an encrypted update of its choice, and returns why the sum with hospitals 2 and 3 is spoiled.
func (w *hybridWorld) cheat(key kahe.Key, encrypted protocol.Chunks) string {
	w.t.Helper()
	body, err := w.schemes[1].dealKey(key, encrypted, protocol.Seed{8})
	require.NoError(w.t, err)

	set := setOf(protocol.Post{From: 1, Body: body}, w.deals[2], w.deals[3])
	return w.requireSpoiled(set, w.open(set))
}

func TestHybridValueInAnothersPadSpoilsTheSumEverywhere(t *testing.T) {
	long.SkipIfShort(t)

	for victim, want := range map[int]string{2: "the noise is beyond", 4: "impossible seed for party 4"} {
		w := newHybridWorld(t, 512)
		key, encrypted, err := w.schemes[1].cipher.Encrypt(1, sumOf(1), kahe.Seed{7})
		require.NoError(t, err)

		padDigits(key, victim)[5] = 1
		if why := w.cheat(key, encrypted); !strings.Contains(why, want) {
			t.Errorf("the pad of hospital %d: got %q, want %q", victim, why, want)
		}
	}
}

func TestHybridOverflowingLaneSpoilsTheSumEverywhere(t *testing.T) {
	long.SkipIfShort(t)

	// A layout for one party with four times the limit has the same lanes, and lets the cheater fill one by itself.
	w := newHybridWorld(t, 512)
	d := hybridDescription()
	layout, err := kahe.NewLayout(4*d.Limit, 1, d.Length)
	require.NoError(t, err)
	update := slices.Repeat(protocol.Vector{-4 * int64(d.Limit)}, int(d.Length))
	update[9] = 4 * int64(d.Limit)

	public := protocol.Digest("consilium/hybrid/1/public", w.schemes[1].keys.description[:])
	key, encrypted, err := kahe.New(layout, kahe.Seed(public)).Encrypt(1, update, kahe.Seed{7})
	require.NoError(t, err)
	key = append(key, make(kahe.Key, 3*43)...)
	if why, want := w.cheat(key, encrypted), "coefficient 1: a value is beyond"; !strings.Contains(why, want) {
		t.Errorf("got %q, want %q", why, want)
	}
}

func TestHybridOpensNoPadOutsideTheSet(t *testing.T) {
	long.SkipIfShort(t)

	w := newHybridWorld(t, 512)
	set := setOf(w.deals[1], w.deals[2], w.deals[4])
	reader := w.schemes[4]
	keys, err := reader.keys.Combine(reader.keysOf(set), w.open(set))
	require.NoError(t, err)

	for party := 1; party <= 4; party++ {
		opened := slices.ContainsFunc(padDigits(keys, party), func(digit int64) bool { return digit != 0 })
		if opened != (party != 3) {
			t.Errorf("the seed of hospital %d is opened: %v", party, opened)
		}
	}
}

func TestHybridRefusesWhatItCannotSend(t *testing.T) {
	schemes := hybridSchemes(t, hybridDescription(), 512)
	update := sumOf(1)
	update[7] = 1<<28 + 1
	if _, err := schemes[1].Deal(update, protocol.Seed{}); err == nil || !strings.Contains(err.Error(), "value 7 is beyond") {
		t.Errorf("a value beyond the limit: got %v", err)
	}

	d := hybridDescription()
	d.Key = schemes[1].keys.key.Digest()
	d.Length = 7 * protocol.MaxPart / 32
	if _, err := New(1, d, schemes[1].keys.key); err == nil || !strings.Contains(err.Error(), "over the limit") {
		t.Errorf("a deal above MaxPart: got %v", err)
	}
}

// TestHybridGoldenBytes fixes the bytes of deals. They must never change: a hospital that is upgraded during a round derives its deal
// again from the same seed, and two deals from one seed can reveal the update. Other bytes need another description.
func TestHybridGoldenBytes(t *testing.T) {
	for _, c := range []struct {
		name          string
		length, limit uint64
		want          string
		slow          bool
	}{
		{"32 bits", 120_000, math.MaxInt32 / 4, "f413d2b52a22969060ed4a8216e78b178724b0bccfdd401123cb0190ef3af4e5", false},
		{"wrapping words", 9000, math.MaxInt32, "591760840aa9a73c257e362887d333575904d9402769f35a501e2136619ed9b6", false},
		{"wide words", 9000, 1 << 50, "d03e0a74160f3110c9a5175c986177ff49e4fc53b7e47e0ae53f9d3db8fcd897", false},
		{"two secrets", 3*153<<14 + 100, 1 << 57, "6b54723667b4c939bf0c587f4b07ed88281233f01738c1e212972506b68ae9a7", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.slow {
				long.SkipIfShort(t)
			}

			d := hybridDescription()
			d.Length = c.length
			d.Limit = c.limit
			update := make(protocol.Vector, c.length)
			for i := range update {
				update[i] = int64(uint64(i)*0x9e3779b97f4a7c15%(2*c.limit+1) - c.limit)
			}

			deal, err := hybridSchemes(t, d, 512)[3].Deal(update, protocol.Seed{1, 2, 3})
			require.NoError(t, err)
			ref, err := protocol.RefOf(deal.Parts[0])
			require.NoError(t, err)
			if got := protocol.Digest("golden", deal.Public, ref.Root[:]).String(); got != c.want {
				t.Errorf("the deal has the digest %s, want %s", got, c.want)
			}
		})
	}
}
