package dishonest

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"

	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
	"consilium/protocol/transfer"
	"consilium/sharing/wide"
)

// DefaultHiding is the default statistical security κ: an opened masked value is within statistical distance 2^(1−κ) of random.
const DefaultHiding = spdz.DefaultHiding

// Config holds the parameters of a computation. All parties must use the same values, except for Random.
type Config struct {
	spdz.Config           // New sets Dishonest, Threshold and Seed
	Random      io.Reader // a cryptographic generator
}

// party is one party's state. It implements spdz.Backend.
type party struct {
	Config
	channel  *interactive.Channel
	self     int
	n        int
	expander *wide.Expander
	peers    []*peer // by party; nil for this one
	run      digest
	delta    wide.Element // this party's share of the MAC key Δ
	sessions uint64       // counter that makes the identifiers from session unique

	coin     coinToss
	zeros    []*wide.Expander // by party: the pairwise streams of rerandomise; nil between two parties
	pending  macCheck
	stock    stock
	bytes    int64
	messages int64

	maxBatch int // approximate size limit of one preprocessing message

	// Test hooks: the size of the space of challenges and keys (0 for the whole field), a replacement for the base OTs, and a
	// function by which a malicious party alters its values before it authenticates them.
	challenges  uint64
	fakeBaseOTs func(p *party, other int) (*transfer.Chooser, *transfer.Offerer)
	tamper      func(numbers []wide.Element)
}

// peer holds this party's OT state with one other party.
type peer struct {
	chooser *transfer.Chooser // OTs in which this party is the receiver
	offerer *transfer.Offerer // OTs in which it is the sender
	key     *transfer.Factor  // multiplies this party's share of Δ by the peer's values
	numbers *transfer.Numbers // multiplies this party's values by the peer's share of Δ
}

type digest [sha256.Size]byte

// New starts a computation among all parties of the channel. It runs the base OTs and generates the MAC key, in five rounds. After
// any error the caller must discard the engine, because a malicious party that may retry after a failed check can learn the MAC
// key.
func New(c *interactive.Channel, cfg Config) (*spdz.Engine, error) {
	p, err := newParty(c, cfg)
	if err != nil {
		return nil, err
	}
	if err := p.setUp(); err != nil {
		return nil, fmt.Errorf("set up: %w", err)
	}
	return spdz.NewOn(c, p.Config.Config, p)
}

func newParty(c *interactive.Channel, cfg Config) (*party, error) {
	cfg.Dishonest = true
	cfg.Hiding = cmp.Or(cfg.Hiding, DefaultHiding)

	if cfg.Random == nil {
		return nil, fmt.Errorf("begin computing: no source of randomness")
	}
	// An engine in the clear is made only to validate the configuration before anything is sent.
	if _, err := spdz.Clear(c.Parties(), cfg.Config); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(cfg.Random, cfg.Seed[:]); err != nil {
		return nil, fmt.Errorf("read randomness: %w", err)
	}

	// The engine draws from stream 0 of the seed, so the expander here takes stream 1.
	p := &party{
		Config:   cfg,
		channel:  c,
		self:     c.Self(),
		n:        c.Parties(),
		expander: wide.NewExpander(cfg.Seed, 1),
		stock:    newStock(),
		maxBatch: maxBatchBytes / (c.Parties() - 1),
	}
	p.pending.transcript = sha256.New()
	p.coin.committed = make([]digest, p.n+1)
	p.peers = make([]*peer, p.n+1)
	return p, nil
}

// Run returns the session identifier.
func (p *party) Run() [32]byte { return p.run }

// Sent returns the bytes and messages that this party has sent.
func (p *party) Sent() (bytes, messages int64) { return p.bytes, p.messages }

// One returns this party's share of the number 1.
func (p *party) One() spdz.Shares {
	// Party 1 holds the whole value. The MAC of 1 is Δ, of which every party has its share.
	one := newShares(1)
	if p.self == 1 {
		one.Value[0] = wide.FromInt(1)
	}
	one.MAC[0] = p.delta
	return one
}

// forEachPeer calls do for each other party in order, and stops at the first error.
func (p *party) forEachPeer(do func(j int, q *peer) error) error {
	for j, q := range p.peers {
		if q == nil {
			continue
		}
		if err := do(j, q); err != nil {
			return err
		}
	}
	return nil
}

// exchange sends to[j] to each other party j, and returns what arrived, by party. This party's own entry is returned unchanged.
func (p *party) exchange(to [][]byte) ([][]byte, error) {
	for j := 1; j <= p.n; j++ {
		if j != p.self {
			p.bytes += int64(len(to[j]))
			p.messages++
		}
	}
	return p.channel.Exchange(to)
}

// exchangeAll sends body to all other parties and returns what each of them sent.
func (p *party) exchangeAll(body []byte) ([][]byte, error) {
	to := slices.Repeat([][]byte{body}, p.n+1)
	return p.exchange(to)
}

// hashOf hashes length-prefixed fields, with purpose as domain separator.
func hashOf(purpose string, fields ...[]byte) (sum digest) {
	h := sha256.New()
	write := func(b []byte) {
		length := len(b)
		h.Write([]byte{byte(length >> 24), byte(length >> 16), byte(length >> 8), byte(length)})
		h.Write(b)
	}

	write([]byte("consilium/spdz/dishonest/2 " + purpose))
	for _, f := range fields {
		write(f)
	}
	h.Sum(sum[:0])
	return sum
}

// cheat returns a spdz.CheatError that blames party, or nobody if party is 0.
func cheat(party int, what string, why error) error {
	if why != nil {
		what += " (" + why.Error() + ")"
	}
	return &spdz.CheatError{Party: party, What: what}
}
