package ratchet_test

import (
	"bytes"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/driver/ratchet"
	"consilium/node/identity"
	"consilium/protocol"
)

const (
	dealer, recipient, intruder protocol.Party = 1, 2, 3

	parties = 3
)

var info = []byte("description, dealer and recipient")

// pair is a dealer and a recipient.
type pair struct {
	t        *testing.T
	from, to *ratchet.Chains
}

func newPair(t *testing.T) *pair {
	return &pair{t, ratchet.New(dealer, parties), ratchet.New(recipient, parties)}
}

// box is what a round has made of the pair's box.
type box struct{ private, public, encapsulation, key []byte }

func (b box) isChained() bool { return len(b.encapsulation) < 100 }

func sealer(c *ratchet.Chains, peer protocol.Party) protocol.Sealer {
	return c.Sealer(identity.NewSealer(), true).Between(peer)
}

// describe begins a round at the recipient.
func (p *pair) describe() (b box) {
	var err error
	b.private, b.public, err = sealer(p.to, dealer).NewKey()
	require.NoError(p.t, err)
	require.NoError(p.t, identity.Sealer{}.CheckKey(b.public))
	return b
}

func (p *pair) seal(b box) box {
	var err error
	b.encapsulation, b.key, err = sealer(p.from, recipient).Seal(b.public, info)
	require.NoError(p.t, err)
	return b
}

func opens(s protocol.Sealer, private []byte, b box, info []byte) bool {
	key, err := s.Open(private, b.encapsulation, info)
	return err == nil && bytes.Equal(key, b.key)
}

func (p *pair) open(b box) box {
	p.t.Helper()
	if !opens(sealer(p.to, dealer), b.private, b, info) {
		p.t.Fatal("the recipient does not get the dealer's key")
	}
	return b
}

func (p *pair) round() box { return p.open(p.seal(p.describe())) }

func TestOneExchangeServesAHundredRounds(t *testing.T) {
	p := newPair(t)
	keys := map[string]bool{}
	var exchanges []int
	for round := range 210 {
		b := p.round()
		keys[string(b.key)] = true
		if !b.isChained() {
			exchanges = append(exchanges, round)
		}
	}

	if want := []int{0, 101, 202}; !slices.Equal(exchanges, want) || len(keys) != 210 {
		t.Errorf("exchanges in rounds %v and %d different keys, want %v and 210", exchanges, len(keys), want)
	}
}

func TestAMismatchCostsOneExchange(t *testing.T) {
	skip := func(rounds int) func(*pair) {
		return func(p *pair) {
			for range rounds {
				p.describe()
			}
		}
	}

	for name, c := range map[string]struct {
		befall  func(*pair)
		chained bool
	}{
		"the dealer restarts":          {func(p *pair) { p.from.Erase() }, false},
		"the recipient restarts":       {func(p *pair) { p.to.Erase() }, false},
		"the first box is lost":        {func(p *pair) { p.from.Erase(); p.seal(p.describe()) }, false},
		"a later box is lost":          {func(p *pair) { p.seal(p.describe()) }, true},
		"the dealer misses 7 rounds":   {skip(7), true},
		"the dealer misses 8 rounds":   {skip(8), false},
		"a round's key is used again":  {func(p *pair) { p.seal(p.round()) }, false},
		"the recipient stops offering": {func(p *pair) { _, _, _ = p.to.Sealer(identity.NewSealer(), false).NewKey() }, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			p.round()
			p.round()
			c.befall(p)

			if first, second := p.round().isChained(), p.round().isChained(); first != c.chained || !second {
				t.Errorf("the next two boxes are chained: %v and %v, want %v and true", first, second, c.chained)
			}
		})
	}
}

func TestARestartedRecipientOpensFromItsLog(t *testing.T) {
	p := newPair(t)
	p.round()
	b := p.seal(p.describe())
	p.to.Erase()

	if !p.open(b).isChained() {
		t.Error("the box came from an exchange, want one from the chain")
	}
}

// The thief has the recipient's chains and the private keys of all later rounds, and has recorded the boxes.
func TestFinishedRoundsStaySecret(t *testing.T) {
	p := newPair(t)
	finished := []box{p.round(), p.round(), p.round()}

	for range 110 {
		stolen := p.describe()
		for round, b := range finished {
			if bytes.Contains(stolen.private, b.key) || opens(sealer(ratchet.New(recipient, parties), dealer), stolen.private, b, info) {
				t.Fatalf("a later key opens the box of round %d", round)
			}
		}
	}
}

func TestABoxKeyIsBoundToItsContextAndSalt(t *testing.T) {
	p := newPair(t)
	p.round()
	b := p.round()

	resalted := b
	resalted.encapsulation = bytes.Clone(b.encapsulation)
	resalted.encapsulation[0] ^= 1
	for what, opened := range map[string]bool{
		"in another context":    opens(sealer(p.to, dealer), b.private, b, []byte("another round")),
		"as another's box":      opens(sealer(p.to, intruder), b.private, b, info),
		"with a different salt": opens(sealer(p.to, dealer), b.private, resalted, info),
	} {
		if opened {
			t.Errorf("a box opens %s", what)
		}
	}
	if next := p.round(); bytes.Equal(next.encapsulation, b.encapsulation) {
		t.Error("two boxes have the same salt")
	}
}

func TestACopiedTagReachesNoChain(t *testing.T) {
	p := newPair(t)
	p.round()
	b := p.describe()

	copied := b
	var err error
	copied.encapsulation, _, err = sealer(p.from, intruder).Seal(b.public, info)
	require.NoError(t, err)

	if own := p.open(p.seal(b)); copied.isChained() || !own.isChained() {
		t.Errorf("chained for the copier: %v, for the owner: %v; want false and true", copied.isChained(), own.isChained())
	}
}

// Without a chain the entry is zero, and everybody could derive a key from that.
func TestNoBoxOpensUnderAnAbsentChain(t *testing.T) {
	p := newPair(t)
	if _, err := sealer(p.to, dealer).Open(p.describe().private, make([]byte, 32), info); err == nil {
		t.Error("a salt is accepted from a dealer without a chain")
	}
}

// Earlier releases have the KEM alone.
func TestWithoutAnOfferBoxesAreTheKEMs(t *testing.T) {
	kem := identity.Sealer{}
	silent := ratchet.New(recipient, parties).Sealer(identity.NewSealer(), false).Between(dealer)

	for _, c := range []struct{ from, to protocol.Sealer }{{kem, silent}, {sealer(ratchet.New(dealer, parties), recipient), kem}} {
		var b box
		var err error
		b.private, b.public, err = c.to.NewKey()
		require.NoError(t, err)
		b.encapsulation, b.key, err = c.from.Seal(b.public, info)
		require.NoError(t, err)

		if opened := opens(c.to, b.private, b, info); !opened || len(b.public) != 1216 {
			t.Errorf("from %T to %T: opened %v with a key of %d bytes, want true and 1216", c.from, c.to, opened, len(b.public))
		}
	}
}

// A key that passes CheckKey must not make Seal fail, which would stop the honest dealer.
func TestEveryAcceptedExtensionIsSealedTo(t *testing.T) {
	p := newPair(t)
	key := ratchet.KEMKey(p.describe().public)

	for extension, accepted := range map[string]bool{
		"\x00\x00ratchet1":                 true,
		"abc\x00\x03ratchet1":              true,
		"abcdefgh\x00\x08ratchet1":         true,
		"ratchet1":                         false,
		"abc\x00\x02ratchet1":              false,
		"\xff\xffratchet1":                 false,
		"\x00\x00ratchet1\x00\x00ratchet1": false,
	} {
		public := slices.Concat(key, []byte(extension))
		checked := identity.Sealer{}.CheckKey(public)
		_, _, sealed := sealer(p.from, recipient).Seal(public, info)
		if (checked == nil) != accepted || accepted && sealed != nil {
			t.Errorf("%q: CheckKey says %v and Seal %v, want accepted = %v", extension, checked, sealed, accepted)
		}
	}
}

// Any 32 bytes are an X25519 point, so a Byzantine hospital can end the KEM's own key like an extension.
func TestAKeyThatEndsLikeAnExtensionIsSealedTo(t *testing.T) {
	const empty = "\x00\x00ratchet1"
	p := newPair(t)
	key := ratchet.KEMKey(p.describe().public)
	public := slices.Concat(key[:len(key)-len(empty)], []byte(empty), []byte(empty))

	require.NoError(t, identity.Sealer{}.CheckKey(public))
	_, _, err := sealer(p.from, recipient).Seal(public, info)
	require.NoError(t, err)
}
