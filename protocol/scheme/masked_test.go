package scheme

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/sharing"
)

// maskedWorld is the scheme at every hospital of a round, with the deals of all.
type maskedWorld struct {
	tb      testing.TB
	schemes []*Masked // by party
	updates []protocol.Vector
	deals   []protocol.Post // of 1…n
	joined  protocol.Certified
	masked  []protocol.Post
}

func maskedSeed(p int) protocol.Seed { return protocol.Seed{byte(p), 1} }

// newMaskedWorld has all hospitals deal, and all that joined mask.
func newMaskedWorld(tb testing.TB, d protocol.Description, joined ...int) *maskedWorld {
	tb.Helper()
	n := d.Thresholds.Parties
	w := &maskedWorld{
		tb:      tb,
		schemes: make([]*Masked, n+1),
		updates: make([]protocol.Vector, n+1),
		masked:  make([]protocol.Post, n+1),
	}
	for p := 1; p <= n; p++ {
		var err error
		w.schemes[p], err = newMasked(protocol.Party(p), d)
		require.NoError(tb, err)
		w.updates[p] = make(protocol.Vector, d.Length)
		for i := range w.updates[p] {
			w.updates[p][i] = (int64(d.Limit) - int64(i)) * int64(1-2*(p%2))
		}
		body, err := w.schemes[p].Deal(w.updates[p], maskedSeed(p))
		require.NoError(tb, err)
		w.deals = append(w.deals, protocol.Post{From: protocol.Party(p), Body: body})
	}
	w.joined = protocol.Certified{JoinedID: protocol.Hash{7}}
	for _, p := range joined {
		w.joined.Joined = append(w.joined.Joined, w.deals[p-1])
	}
	for _, p := range joined {
		body, err := w.schemes[p].Mask(w.joined, w.updates[p], maskedSeed(p))
		require.NoError(tb, err)
		w.masked[p] = protocol.Post{From: protocol.Party(p), Body: body}
	}
	return w
}

func (w *maskedWorld) set(included ...int) protocol.Certified {
	set := w.joined
	set.ID = protocol.Hash{8}
	for _, p := range included {
		set.Included = append(set.Included, w.masked[p])
	}
	return set
}

func (w *maskedWorld) open(set protocol.Certified, parties ...int) (openings []protocol.Post) {
	w.tb.Helper()
	for _, p := range parties {
		body, err := w.schemes[p].Open(set, maskedSeed(p))
		require.NoError(w.tb, err)
		openings = append(openings, protocol.Post{From: protocol.Party(p), Body: body})
	}
	return openings
}

func (w *maskedWorld) plain(included ...int) protocol.Vector {
	sum := make(protocol.Vector, len(w.updates[1]))
	for _, p := range included {
		for i, v := range w.updates[p] {
			sum[i] += v
		}
	}
	return sum
}

// Sums at the edge of the ring, over every set of those who joined, opened by
// every k.
func TestMaskedSums(t *testing.T) {
	for _, modulus := range []uint32{32, 64} {
		w := newMaskedWorld(t, maskedDescription(5, 0, 20, modulus), 1, 2, 4, 5)
		for _, included := range [][]int{{1, 2, 4, 5}, {1, 2, 4}, {2, 4, 5}, {1, 4, 5}} {
			for _, openers := range [][]int{{1, 2, 3}, {3, 4, 5}, {1, 3, 5, 2}} {
				set := w.set(included...)
				sum, err := w.schemes[3].Combine(set, w.open(set, openers...))
				if err != nil || !slices.Equal(sum, w.plain(included...)) {
					t.Fatalf("%d bits, %v of those who joined, opened by %v: %v, %v", modulus, included, openers, sum, err)
				}
			}
		}
	}
}

// "Never both for one hospital": whatever sets are put before it, an opening has
// one share of each who joined, and which one is decided by the set.
func TestMaskedOpeningNeverHasBothShares(t *testing.T) {
	w := newMaskedWorld(t, maskedDescription(4, 0, 3, 64), 1, 2, 3, 4)
	for mask := range 1 << 4 {
		var included []int
		for p := 1; p <= 4; p++ {
			if mask>>(p-1)&1 == 1 {
				included = append(included, p)
			}
		}
		set := w.set(included...)
		body := w.open(set, 2)[0].Body
		content, err := readPart(body.Parts[0], 4*sharing.GroupSize)
		require.NoError(t, err)
		for i, deal := range set.Joined {
			both, err := readPart(deal.Body.Parts[2], 2*sharing.GroupSize)
			require.NoError(t, err)
			s := both[:sharing.GroupSize]
			b := both[sharing.GroupSize:]
			in := slices.Contains(included, i+1)
			if bytes.Contains(content, b) != in || bytes.Contains(content, s) == in {
				t.Errorf("set %v: of hospital %d it opens s %v, b %v", included, deal.From, bytes.Contains(content, s),
					bytes.Contains(content, b))
			}
		}
	}
}

// "Late y after s was opened": hospital 4 dropped out, k hospitals have opened its
// s, and then its masked update comes after all. The attacker removes every
// pairwise mask and is left with noise; with b it would have had the update, so
// the attack is not blind.
func TestMaskedLateUpdateStaysHidden(t *testing.T) {
	w := newMaskedWorld(t, maskedDescription(4, 0, 64, 32), 1, 2, 3, 4)
	set := w.set(1, 2, 3)
	s := w.schemes[1]
	openings := w.open(set, 1, 2, 3)
	secrets, public, err := s.reconstruct(set, openings)
	require.NoError(t, err)
	var pairs []sharing.Mask
	for j, other := range set.Joined[:3] {
		pairs = append(pairs, s.pairMask(secrets[3], public[j], set.JoinedID, 4, other.From, true))
	}
	late := []protocol.Post{w.masked[4]}
	matches := func(v protocol.Vector) (same int) {
		for i := range v {
			if v[i] == w.updates[4][i] {
				same++
			}
		}
		return same
	}
	left, err := s.addUp(late, pairs)
	if err != nil || matches(left) > 0 {
		t.Fatalf("the late update shows in %d values, %v", matches(left), err)
	}
	_, self := w.schemes[4].secrets(maskedSeed(4))
	shown, err := s.addUp(late, append(pairs, s.selfMask(self.Secret(), set.JoinedID, 4, true)))
	if err != nil || matches(shown) != len(shown) {
		t.Fatalf("with both secrets %d values show, %v: the attack proves nothing", matches(shown), err)
	}
}

// Fewer than k openings reconstruct no secret, and the sum is not guessed.
func TestMaskedTooFewOpenings(t *testing.T) {
	w := newMaskedWorld(t, maskedDescription(5, 0, 3, 64), 1, 2, 3, 4, 5)
	set := w.set(1, 2, 3, 4, 5)
	if _, err := w.schemes[1].Combine(set, w.open(set, 1, 2)); !errors.Is(err, protocol.ErrMoreOpenings) {
		t.Fatalf("two openings of threshold three: %v", err)
	}
	missing := set
	missing.Included = slices.Clone(set.Included)
	missing.Included[1].Body = protocol.Body{}
	if _, err := w.schemes[1].Combine(missing, w.open(set, 1, 2, 3)); !errors.Is(err, protocol.ErrMoreOpenings) {
		t.Fatalf("without one masked update: %v", err)
	}
}

// A wrong opening names its sender, whatever is wrong with it and whoever else
// opens; a true one is never named.
func TestMaskedWrongOpeningsAreNamed(t *testing.T) {
	w := newMaskedWorld(t, maskedDescription(5, 1, 3, 64), 1, 2, 3, 4)
	set := w.set(1, 2, 3)
	honest := w.open(set, 1, 2, 3, 4, 5)
	other := w.set(2, 3, 4)
	content, err := readPart(honest[1].Body.Parts[0], 4*sharing.GroupSize)
	require.NoError(t, err)
	flipped := slices.Clone(content)
	flipped[sharing.GroupSize] ^= 1
	high := slices.Clone(content)
	high[sharing.GroupSize-1] = 0xff
	body := func(public []byte, content []byte) protocol.Body {
		return protocol.Body{Public: public, Parts: map[protocol.Party]protocol.Source{0: protocol.Chunks{content}}}
	}
	id := set.JoinedID[:]
	for what, wrong := range map[string]protocol.Body{
		"a false share": body(id, flipped), "no canonical scalar": body(id, high), "one share less": body(id, content[sharing.GroupSize:]),
		"of others who joined": body(make([]byte, 32), content), "nothing": {}, "of another set": w.open(other, 2)[0].Body,
		"another hospital's": honest[2].Body,
	} {
		openings := slices.Clone(honest)
		openings[1].Body = wrong
		_, err := w.schemes[5].Combine(set, openings)
		bad := (*protocol.BadOpening)(nil)
		if !errors.As(err, &bad) || bad.From != 2 {
			t.Errorf("%s: %v", what, err)
		}
		if err := w.schemes[5].CheckOpening(set, openings[1]); !invalid(err) {
			t.Errorf("%s: checked alone: %v", what, err)
		}
		if sum, err := w.schemes[5].Combine(set, slices.Delete(openings, 1, 2)); err != nil || !slices.Equal(sum, w.plain(1, 2, 3)) {
			t.Errorf("%s: without it: %v, %v", what, sum, err)
		}
	}
	for _, opening := range honest {
		if err := w.schemes[5].CheckOpening(set, opening); err != nil {
			t.Errorf("the opening of hospital %d: %v", opening.From, err)
		}
	}
}

// Shares that do not fit the commitments, and commitments that are none.
func TestMaskedInvalidDeals(t *testing.T) {
	w := newMaskedWorld(t, maskedDescription(4, 1, 3, 64))
	s := w.schemes[3]
	deal := func() protocol.Body {
		mine := protocol.Body{Parts: map[protocol.Party]protocol.Source{}}
		for _, p := range []protocol.Party{0, 3} {
			content, err := protocol.ReadAll(w.deals[0].Body.Parts[p])
			require.NoError(t, err)
			mine.Parts[p] = protocol.Chunks{slices.Clone(content[0])}
		}
		return mine
	}
	if err := s.Check(1, deal()); err != nil {
		t.Fatalf("a good deal: %v", err)
	}
	for what, spoil := range map[string]func(protocol.Body){
		"another's shares": func(b protocol.Body) { b.Parts[3] = w.deals[0].Body.Parts[2] },
		"of another deal":  func(b protocol.Body) { b.Parts[3] = w.deals[1].Body.Parts[3] },
		"a share too long": func(b protocol.Body) { b.Parts[3] = protocol.Chunks{make([]byte, 65)} },
		"no commitments":   func(b protocol.Body) { delete(b.Parts, 0) },
		"commitments cut":  func(b protocol.Body) { c := b.Parts[0].(protocol.Chunks); b.Parts[0] = protocol.Chunks{c[0][:64]} },
		"two chunks": func(b protocol.Body) {
			c := b.Parts[0].(protocol.Chunks)
			b.Parts[0] = protocol.Chunks{c[0][:64], c[0][64:]}
		},
		"a false commitment":     func(b protocol.Body) { copy(b.Parts[0].(protocol.Chunks)[0], b.Parts[0].(protocol.Chunks)[0][32:64]) },
		"a commitment to 0":      func(b protocol.Body) { clear(b.Parts[0].(protocol.Chunks)[0][:32]) },
		"no canonical element":   func(b protocol.Body) { b.Parts[0].(protocol.Chunks)[0][63] = 0xff },
		"false shares of b only": func(b protocol.Body) { b.Parts[3].(protocol.Chunks)[0][40] ^= 1 },
	} {
		bad := deal()
		spoil(bad)
		if err := s.Check(1, bad); !invalid(err) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// The masks of two rounds, of two sets of hospitals, and of two pairs differ, and
// an update masked for other hospitals does not come out.
func TestMasksAreBoundToTheirPlace(t *testing.T) {
	d := maskedDescription(4, 0, 3, 64)
	w := newMaskedWorld(t, d, 1, 2, 3, 4)
	other := d
	other.Round++
	later, err := newMasked(1, other)
	require.NoError(t, err)
	s := w.schemes[1]
	keys := map[string][sharing.MaskKeySize]byte{
		"":               s.maskKey([]byte("secret"), protocol.Hash{1}, "pair", 1, 2),
		"another round":  later.maskKey([]byte("secret"), protocol.Hash{1}, "pair", 1, 2),
		"others joined":  s.maskKey([]byte("secret"), protocol.Hash{2}, "pair", 1, 2),
		"another pair":   s.maskKey([]byte("secret"), protocol.Hash{1}, "pair", 1, 3),
		"the self mask":  s.maskKey([]byte("secret"), protocol.Hash{1}, "self", 1),
		"another secret": s.maskKey([]byte("Secret"), protocol.Hash{1}, "pair", 1, 2),
	}
	for what, key := range keys {
		for what2, key2 := range keys {
			if what != what2 && key == key2 {
				t.Errorf("one mask: %q and %q", what, what2)
			}
		}
	}
}

// A body that its poster cut into odd chunks adds up all the same: it must not
// stop the others.
func TestMaskedOddChunks(t *testing.T) {
	w := newMaskedWorld(t, maskedDescription(3, 0, 40, 32), 1, 2, 3)
	content, err := readPart(w.masked[2].Body.Parts[0], 160)
	require.NoError(t, err)
	w.masked[2].Body.Parts[0] = protocol.Chunks{content[:3], {}, content[3:90], content[90:]}
	set := w.set(1, 2, 3)
	if sum, err := w.schemes[1].Combine(set, w.open(set, 1, 2)); err != nil || !slices.Equal(sum, w.plain(1, 2, 3)) {
		t.Fatalf("%v, %v", sum, err)
	}
	w.masked[2].Body.Parts[0] = protocol.Chunks{content[:3]}
	set = w.set(1, 2, 3)
	if _, err := w.schemes[1].Combine(set, w.open(set, 1, 2)); err != nil {
		t.Fatalf("a body that ends early: %v", err)
	}
}

// "Refused at set-up when it does not fit, never clipped silently."
func TestMaskedRefusesWhatDoesNotFit(t *testing.T) {
	for _, c := range []struct {
		change func(*protocol.Description)
		why    string
	}{
		{func(d *protocol.Description) { d.Modulus = 16 }, "2^32 or 2^64"},
		{func(d *protocol.Description) { d.Modulus = 0 }, "2^32 or 2^64"},
		{func(d *protocol.Description) {
			d.Modulus = 32
			d.Limit = (1<<31-1)/4 + 1
		}, "do not fit"},
		{func(d *protocol.Description) { d.Limit = 1 << 59 }, "do not fit"},
		{func(d *protocol.Description) { d.Length = 0 }, "at least one value"},
	} {
		d := maskedDescription(4, 0, 3, 64)
		c.change(&d)
		if _, err := newMasked(1, d); err == nil || !strings.Contains(err.Error(), c.why) {
			t.Errorf("%+v: %v, want %q", d, err, c.why)
		}
	}
	if _, err := newMasked(5, maskedDescription(4, 0, 3, 64)); err == nil {
		t.Error("a hospital outside the roster")
	}
}
