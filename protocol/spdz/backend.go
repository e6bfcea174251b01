package spdz

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"consilium/protocol/interactive"
	"consilium/sharing/wide"
)

// Backend carries out the operations of an Engine that need messages, with another sharing than Shamir's. The shares add up to
// the number, and each has a share of a MAC beside it (package dishonest). The engine itself adds numbers and multiplies by
// public factors.
type Backend interface {
	// One returns this party's share of the number 1.
	One() Shares
	// Input shares one list of every party. own has this party's integers in [−2^width, 2^width), and each party proves that
	// range for its own. Width 0 proves nothing. All know counts, by party from 1.
	Input(counts []int, own []wide.Element, width int) ([]Shares, error)
	// Reduce computes sums of products and truncates them.
	Reduce(sums []Sum) ([]Shares, error)
	// Draw returns random numbers that no party knows.
	Draw(count int) (Shares, error)
	// Open shows the numbers to all parties, after everything was checked.
	Open(s Shares) ([]wide.Element, error)
	// OpenTo shows the numbers to one party. The others get nil.
	OpenTo(party int, s Shares) ([]wide.Element, error)
	// Run returns the public name of this computation. No other has the same.
	Run() [32]byte
	// Sent returns how much this party has sent.
	Sent() (bytes, messages int64)
}

// Shares are a party's shares of a list of numbers.
type Shares struct{ Value, MAC []wide.Element }

// Len returns how many numbers there are.
func (s Shares) Len() int { return len(s.Value) }

// Sum is a sum of products, before its truncation.
type Sum struct {
	Rows   int
	Cols   int
	Terms  []Term
	Linear Shares // to be added; none if it is empty
	Shift  int    // how many bits are truncated
	Bits   int    // no number is larger than 2^Bits
}

// Term is a product in a Sum, times a public number. It is a·b, or a∘b entry by entry, and then neighbours may be added up. In
// that case b may be shorter, with one number for several neighbours.
type Term struct {
	A           Shares
	B           Shares
	Inner       int // a is Rows×Inner and b Inner×Cols; 0: entry by entry
	Group       int // then how many neighbours are added up, at least 1
	PublicTimes wide.Element
}

// ErrNoComparison refuses operations that need a comparison. Range checks need none.
var ErrNoComparison = errors.New("there are no comparisons where n−1 parties may deviate: no ReLU and no clipping")

// NewOn sets up a computation on a backend. cfg.Dishonest has to be set.
func NewOn(c *interactive.Channel, cfg Config, b Backend) (*Engine, error) {
	e, err := newEngine(c.Parties(), c.Self(), cfg)
	if err != nil {
		return nil, err
	}
	e.channel, e.backend, e.unit, e.run = c, b, b.One(), b.Run()
	return e, nil
}

// checkParties refuses unsupported sizes, and sets the threshold where it follows from n.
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

// inputOn does the work of Input on a backend, which proves that numbers are below the next power of two.
func (e *Engine) inputOn(shapes []Shape, secrets []wide.Element, reach float64) ([]*Secret, error) {
	width := bitsOfReach(reach+math.Ldexp(0.5, -e.Fraction), e.Fraction)
	list := make([]*Secret, e.n+1)
	for party := 1; party <= e.n; party++ {
		list[party] = e.secret(shapes[party].Rows, shapes[party].Cols, e.Fraction, math.Ldexp(1, width-e.Fraction))
	}
	if err := e.dealOn(shapes, secrets, list, width); err != nil {
		return nil, fmt.Errorf("share inputs: %w", err)
	}
	return list, nil
}

func (e *Engine) dealOn(shapes []Shape, secrets []wide.Element, list []*Secret, width int) error {
	counts := make([]int, e.n+1)
	for party := 1; party <= e.n; party++ {
		counts[party] = shapes[party].Rows * shapes[party].Cols
	}
	dealt, err := e.backend.Input(counts, secrets, width)
	if err != nil {
		return err
	}
	for party := 1; party <= e.n; party++ {
		list[party].share, list[party].mac = dealt[party].Value, dealt[party].MAC
	}
	return nil
}

// bitsOfReach returns the bits of a number, including its fraction.
func bitsOfReach(reach float64, fraction int) int {
	if reach == 0 {
		return fraction
	}
	return math.Ilogb(reach) + 1 + fraction
}

// reduceOn does the work of Reduce on a backend.
func (e *Engine) reduceOn(products []*Product) ([]*Secret, error) {
	results, sums := make([]*Secret, len(products)), make([]Sum, len(products))
	for i, p := range products {
		results[i] = e.secret(p.rows, p.cols, min(p.bits, p.keep), p.reach)
		sums[i] = Sum{
			Rows:   p.rows,
			Cols:   p.cols,
			Linear: Shares{p.linear, p.linearMAC},
			Shift:  p.bits - results[i].Bits,
			Bits:   bitsOfReach(p.reach, p.bits),
		}
		for _, f := range p.factors {
			term := Term{
				A:           f.a.Shares(),
				B:           f.b.Shares(),
				Group:       max(1, f.group),
				PublicTimes: f.times,
			}
			if !f.entries {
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
		results[i].share, results[i].mac = r.Value, r.MAC
	}
	return results, nil
}

// Rehearse prepares at once everything that a program needs, on a Backend that can do so. It first runs the program on an engine
// that holds zeros and sends nothing. Other engines prepare nothing.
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
