package spdz

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"consilium/protocol/interactive"
	"consilium/sharing/wide"
)

// Backend performs the interactive operations of an Engine on additive shares with MACs, in place of Shamir shares (package
// dishonest). The engine itself performs the linear operations, which are local.
type Backend interface {
	// One returns this party's share of the number 1.
	One() Shares
	// Input shares one list from every party; counts holds their public lengths, indexed by party from 1. own holds this party's
	// integers, and each party proves that its own lie in [−2^width, 2^width). Width 0 omits the proof.
	Input(counts []int, own []wide.Element, width int) ([]Shares, error)
	// Reduce computes sums of products and truncates them.
	Reduce(sums []Sum) ([]Shares, error)
	// Draw returns shares of uniformly random values that no party knows.
	Draw(count int) (Shares, error)
	// Open reveals the values to all parties, after checking the MACs of all earlier openings.
	Open(s Shares) ([]wide.Element, error)
	// OpenTo reveals the values to one party. The others get nil.
	OpenTo(party int, s Shares) ([]wide.Element, error)
	// Run returns the public session identifier, which is unique to this computation.
	Run() [32]byte
	// Sent returns the bytes and messages that this party has sent.
	Sent() (bytes, messages int64)
}

// Shares are a party's additive shares of a list of values and of their MACs.
type Shares struct{ Value, MAC []wide.Element }

// Len returns the number of values.
func (s Shares) Len() int { return len(s.Value) }

// Sum is a sum of products, before its truncation.
type Sum struct {
	Rows   int
	Cols   int
	Terms  []Term
	Linear Shares // added to the products; may be empty
	Shift  int    // number of bits to truncate
	Bits   int    // all results are at most 2^Bits in absolute value
}

// Term is one product of a Sum, multiplied by the public coefficient PublicTimes. It is the matrix product A·B, or the elementwise
// product A∘B with groups of consecutive entries summed. In an elementwise product B may be shorter than A; each of its entries
// then multiplies a run of consecutive entries of A.
type Term struct {
	A           Shares
	B           Shares
	Inner       int // A is Rows×Inner and B is Inner×Cols; 0 for an elementwise product
	Group       int // elementwise: the number of consecutive entries summed, at least 1
	PublicTimes wide.Element
}

// ErrNoComparison is returned by operations that need a secure comparison, which a Backend does not offer. Range checks need no
// comparison.
var ErrNoComparison = errors.New("there are no comparisons where n−1 parties may deviate: no ReLU and no clipping")

// NewOn returns an engine that computes on a backend. cfg.Dishonest must be set.
func NewOn(c *interactive.Channel, cfg Config, b Backend) (*Engine, error) {
	e, err := newEngine(c.Parties(), c.Self(), cfg)
	if err != nil {
		return nil, err
	}
	e.channel = c
	e.backend = b
	e.unit = b.One()
	e.run = b.Run()
	return e, nil
}

// checkParties rejects unsupported numbers of parties. For a dishonest majority it sets the threshold to n−1.
func (c *Config) checkParties(n int) error {
	if !c.Dishonest {
		return checkSizes(n, c.Threshold)
	}
	c.Threshold = n - 1
	switch {
	case n < 2 || n > MaxParties:
		return fmt.Errorf("%d parties, of whom all but one may deviate: 2 to %d", n, MaxParties)
	case c.Passive:
		return errors.New("where n−1 parties may deviate, they are checked: passive is for an honest majority")
	}
	return nil
}

// Shares returns this party's shares. The caller must not change them.
func (s *Secret) Shares() Shares { return Shares{slices.Clip(s.share), slices.Clip(s.mac)} }

// inputOnBackend implements Input on a backend, whose range proof rounds the bound up to a power of two.
func (e *Engine) inputOnBackend(shapes []Shape, secrets []wide.Element, reach float64) ([]*Secret, error) {
	// Rounding to fixed point can add half a unit in the last place to a value.
	width := bitsForBound(reach+math.Ldexp(0.5, -e.Fraction), e.Fraction)
	list := make([]*Secret, e.n+1)
	for party := 1; party <= e.n; party++ {
		list[party] = e.newSecret(shapes[party].Rows, shapes[party].Cols, e.Fraction, math.Ldexp(1, width-e.Fraction))
	}

	if err := e.dealOnBackend(shapes, secrets, list, width); err != nil {
		return nil, fmt.Errorf("share inputs: %w", err)
	}
	return list, nil
}

// dealOnBackend shares every party's input and stores the shares of party j's input in list[j].
func (e *Engine) dealOnBackend(shapes []Shape, secrets []wide.Element, list []*Secret, width int) error {
	counts := make([]int, e.n+1)
	for party := 1; party <= e.n; party++ {
		counts[party] = shapes[party].Rows * shapes[party].Cols
	}

	dealt, err := e.backend.Input(counts, secrets, width)
	if err != nil {
		return err
	}

	for party := 1; party <= e.n; party++ {
		list[party].share = dealt[party].Value
		list[party].mac = dealt[party].MAC
	}
	return nil
}

// bitsForBound returns the bit length of a fixed-point number of absolute value at most reach, including its fractional bits.
func bitsForBound(reach float64, fraction int) int {
	if reach == 0 {
		return fraction
	}
	return math.Ilogb(reach) + 1 + fraction
}

// reduceOnBackend implements Reduce on a backend, which multiplies the recorded factors of each product itself.
func (e *Engine) reduceOnBackend(products []*Product) ([]*Secret, error) {
	results := make([]*Secret, len(products))
	sums := make([]Sum, len(products))
	for i, p := range products {
		results[i] = e.newSecret(p.rows, p.cols, min(p.bits, p.keep), p.reach)
		sums[i] = Sum{
			Rows:   p.rows,
			Cols:   p.cols,
			Linear: Shares{p.linear, p.linearMAC},
			Shift:  p.bits - results[i].Bits,
			Bits:   bitsForBound(p.reach, p.bits),
		}

		for _, f := range p.factors {
			term := Term{
				A:           f.a.Shares(),
				B:           f.b.Shares(),
				Group:       max(1, f.group),
				PublicTimes: f.coefficient,
			}
			if !f.elementwise {
				term.Inner = f.a.Cols
			}
			sums[i].Terms = append(sums[i].Terms, term)
		}
	}

	reduced, err := e.backend.Reduce(sums)
	if err != nil {
		return nil, fmt.Errorf("reduce products: %w", err)
	}

	for i, r := range reduced {
		results[i].share = r.Value
		results[i].mac = r.MAC
	}
	return results, nil
}

// Rehearse runs the preprocessing for a program in one batch, if the Backend supports that. It determines the required triples and
// masks by a dry run on an engine that holds zeros and sends nothing. On other engines it does nothing.
func (e *Engine) Rehearse(program func(*Engine) error) error {
	b, ok := e.backend.(interface {
		Rehearse(times int, program func(*Engine) error) error
	})
	if !ok {
		return nil
	}

	return b.Rehearse(1, func(dry *Engine) error {
		dry.SetFraction(e.Fraction)
		return program(dry)
	})
}
