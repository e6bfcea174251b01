package spdz

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"consilium/protocol/interactive"
	"consilium/sharing/wide"
)

// Defaults of a Config.
const (
	DefaultFraction = 16
	DefaultHiding   = 60
)

// Config holds the parameters of a computation. All parties must use the same values, except for Seed.
type Config struct {
	Threshold int // t ≥ 1: a coalition of this many parties learns nothing
	Fraction  int // f: fractional bits; 16 by default
	Hiding    int // κ: an opened masked value is within statistical distance 2^(1−κ) of random; 60 by default

	// Passive selects semi-honest security, which assumes that all parties follow the protocol. Otherwise any deviation is detected
	// before a result is revealed, and the parties abort.
	Passive bool

	// Dishonest selects security against up to n−1 malicious parties, with additive shares and a Backend (package dishonest).
	// Threshold is then n−1, and Passive is rejected.
	Dishonest bool

	// Seed is the source of this party's randomness. It must be drawn afresh from a cryptographic generator for every computation.
	Seed [wide.SeedSize]byte
}

func (c *Config) setDefaults() {
	c.Fraction = cmp.Or(c.Fraction, DefaultFraction)
	c.Hiding = cmp.Or(c.Hiding, DefaultHiding)
}

// Engine is one party's state in a multiparty computation. All parties must call the same methods in the same order. An error ends
// the computation.
type Engine struct {
	Config
	channel        *interactive.Channel
	backend        Backend // nil for Shamir sharing
	unit           Shares  // with a backend: this party's share of the constant 1
	self           int
	n              int
	plain          bool               // computes in the clear, without sharing
	replayMasks    []*wide.Expander   // in a replay: the truncation masks of every PRSS set
	largest        map[string]float64 // in the clear, for tests: see recordMagnitude
	magnitude      int                // fixed-point integers are below 2^magnitude in absolute value
	sets           []subset
	ownSets        []*keyedSet      // the PRSS sets that contain this party
	pairs          []*pairKeys      // by party
	senders        []int            // parties 1…2t+1, whose shares determine a polynomial of degree 2t
	lagrange       []wide.Element   // by sender: its Lagrange coefficient at 0
	lagrangeInv    []wide.Element   // by sender: the inverse of that coefficient
	blindingCoeffs [][]wide.Element // by senders i and j: j/(i−j), the factor of ρᵢ·Vᵢ in P(j) (see proven.go)
	parityChecks   [][]wide.Element // Lagrange coefficients that predict the shares of parties t+2…n from the first t+1
	reconstruction []wide.Element   // Lagrange coefficients at 0 of parties 1…t+1
	crossTerms     [][2]int         // pairs of indexes into ownSets whose AND this party contributes
	stock          stock
	private        *wide.Expander      // this party's own randomness
	run            [wide.SeedSize]byte // public session identifier
	deferred       []deferredProduct   // products to reduce with the next Reduce
	ranges         rangeTable
	checker        checker
	cost           Cost
	name           string
	scratch        scratchSpace
	lagrangeTables
}

// Cost counts what a party has sent.
type Cost struct {
	Bytes      int64 // in total, to all other parties
	Messages   int64
	Reductions int64 // field elements reduced
	Rounds     int
}

// Cost returns what this party has sent so far.
func (e *Engine) Cost() Cost {
	c := e.cost
	if e.backend != nil {
		bytes, messages := e.backend.Sent()
		c.Bytes += bytes
		c.Messages += messages
	}
	if e.channel != nil {
		c.Rounds = e.channel.Depth()
	}
	return c
}

// Parties returns n.
func (e *Engine) Parties() int { return e.n }

// Self returns this party's number, 1…n, or 1 in the clear.
func (e *Engine) Self() int { return e.self }

// SetFraction changes the number of fractional bits of later inputs and products. All parties must call it at the same step.
func (e *Engine) SetFraction(fraction int) { e.Fraction = fraction }

// Run returns the public session identifier. It is the same at all parties and unique to this computation.
func (e *Engine) Run() [32]byte { return e.run }

// Magnitude returns the number of bits available to a fixed-point value, for its integer and fractional parts together.
func (e *Engine) Magnitude() int { return e.magnitude }

// New starts a computation with an honest majority. In two rounds the parties generate the PRSS seeds and check that they agree on
// them.
func New(c *interactive.Channel, cfg Config) (*Engine, error) {
	if cfg.Dishonest {
		return nil, fmt.Errorf("begin computing: where n−1 parties may deviate, use package dishonest")
	}

	e, err := newEngine(c.Parties(), c.Self(), cfg)
	if err != nil {
		return nil, err
	}

	e.channel = c
	if err := e.exchangeKeys(); err != nil {
		return nil, fmt.Errorf("agree on seeds: %w", err)
	}
	return e, nil
}

// Clear returns an engine that runs the same programs in the clear, with truncation rounding to nearest. For every entry it tracks
// a bound on the distance from the result that this many parties would compute on shares.
func Clear(parties int, cfg Config) (*Engine, error) {
	e, err := newEngine(parties, 1, cfg)
	if err != nil {
		return nil, err
	}
	e.plain = true
	return e, nil
}

// newEngine validates cfg and precomputes everything that needs no communication.
func newEngine(n, self int, cfg Config) (*Engine, error) {
	cfg.setDefaults()
	if err := cfg.checkParties(n); err != nil {
		return nil, err
	}

	t := cfg.Threshold
	e := &Engine{
		Config:  cfg,
		n:       n,
		self:    self,
		sets:    subsets(n, t),
		private: wide.NewExpander(cfg.Seed, 0),
		stock:   stock{masks: map[int]*comparisonMask{}, taken: map[int]int{}},
	}

	// A k-bit value plus C masks of k+κ bits must not wrap around the field: 2^(k+1) + C·2^(k+κ) < 2^127.
	e.magnitude = wide.Bits - 1 - cfg.Hiding - bits.Len(uint(len(e.sets)-1))
	// κ = 40 is the customary minimum of statistical security. A product has twice the fractional bits, and 8 are left for its integer
	// part.
	if cfg.Fraction < 1 || cfg.Hiding < 40 || e.magnitude < 2*cfg.Fraction+8 {
		return nil, fmt.Errorf("%d fraction bits, hidden by %d: numbers have %d bits, at least %d are needed",
			cfg.Fraction, cfg.Hiding, e.magnitude, 2*cfg.Fraction+8)
	}

	if cfg.Dishonest {
		return e, nil
	}
	e.senders = firstParties(2*t + 1)
	if err := e.prepareSending(); err != nil {
		return nil, err
	}
	return e, e.prepareOpening()
}

// prepareSending precomputes the senders' coefficients for opening a polynomial of degree 2t, and allocates the state of their
// proofs.
func (e *Engine) prepareSending() error {
	lambda, err := wide.Lagrange(e.senders, 0)
	if err != nil {
		return err
	}

	count := len(e.senders) + 1
	e.lagrange = make([]wide.Element, e.n+1)
	e.lagrangeInv = make([]wide.Element, count)
	e.blindingCoeffs = make([][]wide.Element, count)
	for _, i := range e.senders {
		e.lagrange[i] = lambda[i-1]
		e.lagrangeInv[i] = wide.InvVarTime(lambda[i-1])
		e.blindingCoeffs[i] = make([]wide.Element, e.n+1)
		for _, j := range e.senders {
			if i != j {
				e.blindingCoeffs[i][j] = wide.Mul(wide.FromInt(int64(j)), wide.InvVarTime(wide.FromInt(int64(i-j))))
			}
		}
	}

	e.checker.proofResults = make([]wide.Element, count)
	e.checker.dealerResults = make([]wide.Element, e.n+1)
	e.checker.dealt = make([]transcript, e.n+1)
	e.lagrangeTables, err = newLagrangeTables()
	return err
}

// prepareOpening precomputes the Lagrange coefficients that derive the secret and the remaining shares from the first t+1 shares.
func (e *Engine) prepareOpening() error {
	xs := firstParties(e.Threshold + 1)
	var err error
	if e.reconstruction, err = wide.Lagrange(xs, 0); err != nil {
		return err
	}

	for party := e.Threshold + 2; party <= e.n; party++ {
		row, err := wide.Lagrange(xs, party)
		if err != nil {
			return err
		}
		e.parityChecks = append(e.parityChecks, row)
	}
	return nil
}

func (e *Engine) isSender() bool { return e.self <= len(e.senders) }

// send sends body to a party and adds it to the cost.
func (e *Engine) send(party int, body []byte) {
	e.cost.Bytes += int64(len(body))
	e.cost.Messages++
	e.channel.Send(party, body)
}

// exchange sends to[j] to every other party j, and returns what each of them sent. This party's own entry is returned unchanged.
func (e *Engine) exchange(to [][]byte) ([][]byte, error) {
	for party := 1; party <= e.n; party++ {
		if party != e.self {
			e.cost.Bytes += int64(len(to[party]))
			e.cost.Messages++
		}
	}
	return e.channel.Exchange(to)
}

// exchangeAll is exchange with the same body for every party.
func (e *Engine) exchangeAll(body []byte) ([][]byte, error) {
	return e.exchange(slices.Repeat([][]byte{body}, e.n+1))
}

// sendAll sends body to all other parties. It is not a broadcast: nothing checks that they receive the same.
func (e *Engine) sendAll(body []byte) {
	for party := 1; party <= e.n; party++ {
		if party != e.self {
			e.send(party, body)
		}
	}
}
