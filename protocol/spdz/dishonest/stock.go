package dishonest

import (
	"cmp"
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"consilium/protocol/spdz"
	"consilium/protocol/transfer"
	"consilium/sharing/wide"
)

// This file manages the preprocessed material: it counts what a computation needs, produces it in batches, and hands each triple and mask
// out once. Reduce consumes it. The byte counts size the batches and feed Forecast.

// mask is a truncation pair: the sums of r and of r≫shift over one random r from each party. Each r is shifted separately, so the
// second sum is below the shifted first sum by up to n ulp.
type mask struct {
	whole spdz.Shares // Σ r
	high  spdz.Shares // Σ (r≫shift)
	used  bool
}

// stock holds the preprocessed triples and masks. Whatever is taken is removed, so nothing is used twice.
type stock struct {
	triples map[shape][]*triple
	masks   map[int][]*mask // by shift
	made    demand          // total produced so far
}

// demand counts triples by shape and masks by shift.
type demand struct {
	triples map[shape]int
	masks   map[int]int
}

func newDemand() demand { return demand{map[shape]int{}, map[int]int{}} }

// bytes returns the bytes that a party sends to each other party to produce the triples and masks.
func (n demand) bytes() (sum int64) {
	for s, count := range n.triples {
		sum += int64(count * s.totalBytes())
	}
	// A mask is input as two values, its low and its high part, which have at most wide.Bits − 2 bits together (see maskBits).
	return sum + int64(n.truncated()*(bytesOfNumber(wide.Bits-2)+bytesOfNumber(0)))
}

// opened returns the number of values that are opened when the triples are used.
func (n demand) opened() (sum int) {
	for s, count := range n.triples {
		sum += count * s.inner * (s.rows + s.cols)
	}
	return sum
}

// truncated returns the number of masks.
func (n demand) truncated() (sum int) {
	for _, count := range n.masks {
		sum += count
	}
	return sum
}

// bytesOfNumber returns the bytes needed to authenticate a value and that many of its bits.
func bytesOfNumber(bits int) int { return transfer.ProductSize + 2*transfer.KeySize*bits }

func newStock() stock {
	return stock{triples: map[shape][]*triple{}, masks: map[int][]*mask{}, made: newDemand()}
}

// errReused reports a bug in this party's own program, not a malicious peer.
var errReused = errors.New("a triple or a mask was to be used a second time; both uses together would show what it hides")

var errLength = errors.New("the message has the wrong length")

// markUsed marks a triple as used, and fails if it already was.
func (t *triple) markUsed() error {
	if t.used {
		return errReused
	}
	t.used = true
	return nil
}

func (m *mask) markUsed() error {
	if m.used {
		return errReused
	}
	m.used = true
	return nil
}

// maxBatchBytes is the approximate limit of what a party sends to all others in one round of preprocessing.
const maxBatchBytes = 32 << 20

// bytes returns the bytes that a party sends to each other party for the OT products of a triple.
func (s shape) bytes() int {
	s = s.canonical()
	return s.inner * (s.cols + extraCols) * bytesOfProduct(s.rows)
}

// totalBytes is bytes plus the cost of authenticating the triple.
func (s shape) totalBytes() int {
	s = s.canonical()
	// The entries of a, and those of b and c, counted with one further column.
	return s.bytes() + (s.rows*s.inner+(s.rows+s.inner)*(s.cols+1))*bytesOfNumber(0)
}

// block halves the dimensions of s until a triple of that shape costs at most maxBytes, and returns the shape.
func (s shape) block(maxBytes int) shape {
	for s.bytes() > maxBytes && s != (shape{1, 1, 1}) {
		switch {
		case s.inner > 1:
			s.inner = (s.inner + 1) / 2
		case s.rows > s.cols:
			s.rows = (s.rows + 1) / 2
		default:
			s.cols = (s.cols + 1) / 2
		}
	}
	return s
}

// canonical returns the shape with at least as many rows as columns, because the cost grows with the size of b. A product of the
// other shape uses a transposed triple.
func (s shape) canonical() shape { return shape{max(s.rows, s.cols), s.inner, min(s.rows, s.cols)} }

// ensureStock produces whatever n needs beyond the stock. It produces at least as many of each kind as it has so far, so that a
// program without a rehearsal needs only logarithmically many batches.
func (p *party) ensureStock(n demand) error {
	missing := newDemand()
	for s, count := range n.triples {
		if lack := count - len(p.stock.triples[s]); lack > 0 {
			missing.triples[s] = max(lack, p.stock.made.triples[s])
		}
	}
	for shift, count := range n.masks {
		if lack := count - len(p.stock.masks[shift]); lack > 0 {
			missing.masks[shift] = max(lack, p.stock.made.masks[shift])
		}
	}
	return p.preprocess(missing)
}

func (p *party) preprocess(missing demand) error {
	if err := p.stockTriples(missing.triples); err != nil {
		return fmt.Errorf("make triples: %w", err)
	}
	if err := p.stockMasks(missing.masks); err != nil {
		return fmt.Errorf("make masks: %w", err)
	}
	return nil
}

// stockTriples adds the missing triples to the stock, in batches that fit into a message.
func (p *party) stockTriples(missing map[shape]int) error {
	list := sortedMultiset(missing, func(a, b shape) int {
		return cmp.Or(cmp.Compare(a.rows, b.rows), cmp.Compare(a.inner, b.inner), cmp.Compare(a.cols, b.cols))
	})

	for len(list) > 0 {
		count := 1
		size := list[0].bytes()
		for count < len(list) && size+list[count].bytes() <= p.maxBatch {
			size += list[count].bytes()
			count++
		}

		made, err := p.makeTriples(list[:count])
		if err != nil {
			return err
		}
		for _, t := range made {
			p.stock.triples[t.shape] = append(p.stock.triples[t.shape], t)
			p.stock.made.triples[t.shape]++
		}
		list = list[count:]
	}
	return nil
}

// sortedMultiset repeats each key as often as its count says, in an order that is the same at every party.
func sortedMultiset[K comparable](counts map[K]int, compare func(a, b K) int) []K {
	var list []K
	for k, count := range counts {
		for range count {
			list = append(list, k)
		}
	}
	slices.SortFunc(list, compare)
	return list
}

// takeTriple removes a triple from the stock, and transposes it if s is not canonical.
func (p *party) takeTriple(s shape) (*triple, error) {
	kind := s.canonical()
	list := p.stock.triples[kind]
	t := list[0]
	p.stock.triples[kind] = list[1:]
	if err := t.markUsed(); err != nil || s == kind {
		return t, err
	}

	// If c = a·b, then cᵀ = bᵀ·aᵀ.
	return &triple{
		shape: s,
		used:  true,
		a:     transposed(t.b, t.inner, t.cols),
		b:     transposed(t.a, t.rows, t.inner),
		c:     transposed(t.c, t.rows, t.cols),
	}, nil
}

// maskBits returns the bit length of one party's mask, such that n masks and a value together fit in the field.
func (p *party) maskBits() int { return wide.Bits - 1 - bits.Len(uint(p.n-1)) }

func (p *party) stockMasks(missing map[int]int) error {
	list := sortedMultiset(missing, cmp.Compare[int])
	for len(list) > 0 {
		count := min(len(list), 1+p.maxBatch/(p.maskBits()*wide.Size))
		if err := p.makeMasks(list[:count]); err != nil {
			return err
		}
		list = list[count:]
	}
	return nil
}

// makeMasks produces one mask for each shift. Every party inputs the low and the high bits of its r as two bounded values, so r and
// r≫shift are consistent by construction.
func (p *party) makeMasks(shifts []int) error {
	var numbers []wide.Element
	var widths []int
	for _, shift := range shifts {
		for _, width := range []int{shift, p.maskBits() - shift} {
			widths = append(widths, width)
			numbers = append(numbers, p.expander.Below(width))
		}
	}

	dealt, err := p.dealBounded(numbers, p.equalCounts(len(numbers)), widths)
	if err != nil {
		return err
	}

	sum := newShares(len(numbers))
	for _, s := range dealt[1:] {
		addTo(sum, s)
	}
	for i, shift := range shifts {
		whole := newShares(1)
		high := part(sum, 2*i+1, 2*i+2)
		addTo(whole, part(sum, 2*i, 2*i+1))
		accumulate(whole, wide.PowerOfTwo(shift), high)
		p.stock.masks[shift] = append(p.stock.masks[shift], &mask{whole: whole, high: high})
		p.stock.made.masks[shift]++
	}
	return nil
}

func (p *party) takeMask(shift int) (*mask, error) {
	list := p.stock.masks[shift]
	m := list[0]
	p.stock.masks[shift] = list[1:]
	return m, m.markUsed()
}
