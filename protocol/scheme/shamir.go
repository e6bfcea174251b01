package scheme

import (
	"errors"
	"fmt"
	"slices"

	"consilium/protocol"
	"consilium/sharing"
)

// blockLength is how many elements a chunk carries.
const blockLength = protocol.ChunkSize / sharing.Size

// Shamir hides an update as shares over 2⁶¹−1 (Shamir, CACM 1979). Any k hospitals that collude can open it, and k−1 learn
// nothing. An opening is the sum of the shares of the included deals. A polynomial can hold several values (Franklin and Yung,
// STOC 1992): then fewer than k−1 learn nothing.
//
// Openings cannot be verified one by one. With f > 0 liars each deal is checked to lie on polynomials (degree.go), and wrong
// openings are found among the others (correct.go). That takes k+f openings that agree, of which k are honest, and so n ≥
// k+2f+c hospitals.
type Shamir struct {
	self   protocol.Party
	n      int
	k      int
	f      int // liars
	length int // of an update
	blinds int // values that are dealt behind the update, to hide it in the degree check
	packed int // values in one polynomial
	dealer *sharing.Dealer
	shapes *[][]protocol.PartShape // by dealer; behind a pointer, so that Shamir stays comparable
}

var _ protocol.OpeningsChecker = (*Shamir)(nil)

// Least numbers with packed secrets: of hospitals, and of colluders that learn nothing.
const (
	leastPacked = 7
	leastSecret = 2
)

// newShamir makes the scheme with packed values in each polynomial. k openings still reconstruct all of them, and only k−packed
// hospitals that collude learn nothing.
func newShamir(self protocol.Party, t protocol.Thresholds, length, packed int) (*Shamir, error) {
	switch {
	case packed > 1 && t.Liars > 0:
		return nil, fmt.Errorf("packed secrets tolerate no dishonest hospital")
	case packed > 1 && (t.Parties < leastPacked || t.Openings()-packed < leastSecret):
		return nil, fmt.Errorf("packing %d values takes %d hospitals or more, of whom 2 that combine their numbers learn nothing: %d "+
			"open, and %d would be protected against",
			packed, leastPacked, t.Openings(), t.Openings()-packed)
	case length < 1:
		return nil, fmt.Errorf("an update has at least one value, not %d", length)
	case int(self) < 1 || int(self) > t.Parties:
		return nil, fmt.Errorf("hospital %d is not in 1…%d", self, t.Parties)
	}
	if err := CheckCorrection(t); err != nil {
		return nil, err
	}
	s := &Shamir{
		self:   self,
		n:      t.Parties,
		k:      t.Openings(),
		f:      t.Liars,
		length: length,
		packed: packed,
	}
	if s.f > 0 {
		s.blinds = repetitions
	}

	shapes := make([][]protocol.PartShape, s.n+1)
	for dealer := range shapes {
		shapes[dealer] = s.shape(protocol.Party(dealer))
	}
	s.shapes = &shapes

	var err error
	s.dealer, err = sharing.NewDealer(s.n, s.k, packed, int(self))
	return s, err
}

// drawn reports whether a dealer draws a hospital's shares at random. Those are the k−packed hospitals behind the dealer.
func (s *Shamir) drawn(dealer, p protocol.Party) bool {
	return sharing.Seeded(s.n, s.k, s.packed, int(dealer), int(p))
}

// seeded reports whether these shares are sent as the seed that they are drawn from. Where a hospital may lie all have shares,
// which the degree check reads.
func (s *Shamir) seeded(dealer, p protocol.Party) bool { return s.f == 0 && s.drawn(dealer, p) }

// polynomials returns how many a deal has, which is the length of a vector of shares.
func (s *Shamir) polynomials() int { return (s.dealt() + s.packed - 1) / s.packed }

// CheckCorrection says why scheme shamir does not tolerate so many liars. It takes n ≥ k+2f+c: after f wrong openings and c
// that never come, k+f remain.
func CheckCorrection(t protocol.Thresholds) error {
	if n, k, f, c := t.Parties, t.Openings(), t.Liars, t.Dropouts; f > 0 && n < k+2*f+c {
		return fmt.Errorf("scheme shamir does not find %d wrong openings among %d hospitals with %d dropouts: "+
			"it takes %d, or scheme masked or paillier, whose openings are verified one by one", f, n, c, leastCorrecting(f, c))
	}
	return nil
}

// leastCorrecting returns the smallest n with n ≥ k+2f+c.
func leastCorrecting(f, c int) int { return 5*f + 2*c + 1 }

// Name returns "shamir".
func (s *Shamir) Name() string { return protocol.SchemeShamir }

// PartSize returns the size of the shares for one hospital.
func (s *Shamir) PartSize() uint64 {
	return max(sharing.SeedSize, sharing.Size*uint64(s.polynomials()))
}

// Shape lists a part for each hospital: a seed, or a share of each polynomial.
func (s *Shamir) Shape(dealer protocol.Party) []protocol.PartShape { return (*s.shapes)[dealer] }

func (s *Shamir) shape(dealer protocol.Party) []protocol.PartShape {
	shape := make([]protocol.PartShape, s.n)
	for i := range shape {
		shape[i] = protocol.PartShape{
			For:    protocol.Party(i + 1),
			Chunks: blocks(s.polynomials()),
			Size:   sharing.Size * uint64(s.polynomials()),
		}
		if s.seeded(dealer, shape[i].For) {
			shape[i].Chunks, shape[i].Size = 1, sharing.SeedSize
		}
	}
	return shape
}

// dealt returns how many values a deal shares.
func (s *Shamir) dealt() int { return s.length + s.blinds }

// streamBlinds of a seed gives the blinds of a deal. Streams from 0 give its blocks.
const streamBlinds = 1 << 62

// Deal gives part j the shares of hospital j, or the seed of which stream b is chunk b of them. Blinds follow the update.
func (s *Shamir) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	if len(update) != s.length {
		return protocol.Body{}, fmt.Errorf("deal an update of %d values in a round of %d", len(update), s.length)
	}
	for i, v := range update {
		if _, err := sharing.FromInt(v); err != nil {
			return protocol.Body{}, fmt.Errorf("deal value %d: %w", i, err)
		}
	}
	d := &shamirDeal{
		scheme: s,
		update: update,
		blinds: make([]sharing.Element, s.blinds),
		shares: map[int][][]sharing.Element{},
	}
	sharing.NewExpander(seed, streamBlinds).Fill(d.blinds)
	body := protocol.Body{Parts: map[protocol.Party]protocol.Source{}}
	for j := range s.n {
		p := protocol.Party(j + 1)
		d.seeds = append(d.seeds, protocol.Seed(protocol.Digest("consilium/shares/1", seed[:], p.Append(nil))))
		if s.seeded(s.self, p) {
			body.Parts[p] = protocol.Chunks{d.seeds[j][:]}
		} else {
			body.Parts[p] = shamirPart{d, j}
		}
	}
	return body, nil
}

// Check reads the shares that are here: the right number of canonical elements, and on polynomials of degree below k when a
// hospital may lie.
func (s *Shamir) Check(from protocol.Party, deal protocol.Body) error {
	if len(deal.Parts) == 0 {
		return &protocol.Invalid{Why: "no shares"}
	}
	if s.f > 0 {
		return s.checkDegree(deal)
	}
	if len(deal.Public) > 0 {
		return &protocol.Invalid{Why: fmt.Sprintf("a Shamir deal has no public bytes, this one has %d", len(deal.Public))}
	}
	for p, part := range deal.Parts {
		if s.seeded(from, p) {
			if _, err := wholePart(part, sharing.SeedSize); err != nil {
				return err
			}
			continue
		}
		for i := range blocks(s.polynomials()) {
			if err := read(part, s.polynomials(), i, room(s.polynomials(), i)); err != nil {
				return err
			}
		}
	}
	return nil
}

// shares reads block i of this hospital's shares in a deal.
func (s *Shamir) shares(deal protocol.Post, i int, block []sharing.Element) error {
	part := deal.Body.Parts[s.self]
	if !s.seeded(deal.From, s.self) {
		return read(part, s.polynomials(), i, block)
	}
	seed, err := wholePart(part, sharing.SeedSize)
	if err != nil {
		return err
	}
	sharing.NewExpander(protocol.Seed(seed), uint64(i)).Fill(block)
	return nil
}

// read decodes block i of a part of length elements.
func read(part protocol.Source, length, i int, block []sharing.Element) error {
	if part == nil || part.Chunks() != blocks(length) {
		return &protocol.Invalid{Why: fmt.Sprintf("another number of elements than %d", length)}
	}
	chunk, err := part.Chunk(i)
	if err != nil {
		return err
	}
	if err := sharing.Decode(block, chunk); err != nil {
		return &protocol.Invalid{Why: fmt.Sprintf("block %d: %v", i, err)}
	}
	return nil
}

// room allocates block i of length elements.
func room(length, i int) []sharing.Element {
	return make([]sharing.Element, min(blockLength, length-i*blockLength))
}

// Mask returns nothing: the scheme has no such phase.
func (s *Shamir) Mask(protocol.Certified, protocol.Vector, protocol.Seed) (protocol.Body, error) {
	return protocol.Body{}, nil
}

// MostAnswers returns how many shares a dealer may publish.
func (s *Shamir) MostAnswers() int { return mostAnswers(s.k, s.f) }

// Openers returns all hospitals. k of them determine a sum. With liars among them it takes f more that agree.
func (s *Shamir) Openers() (protocol.Set, int) { return protocol.AllOf(s.n), s.k + s.f }

// Open adds up this hospital's shares of the included deals, block by block when they are read.
func (s *Shamir) Open(set protocol.Certified, _ protocol.Seed) (protocol.Body, error) {
	for _, deal := range set.Included {
		if deal.Body.Parts[s.self] == nil {
			return protocol.Body{}, fmt.Errorf("the shares of hospital %d are not here", deal.From)
		}
	}
	return protocol.Body{Parts: map[protocol.Party]protocol.Source{0: shamirOpening{s, set.Included}}}, nil
}

// shamirOpening leaves out the blinds behind the update.
type shamirOpening struct {
	scheme *Shamir
	deals  []protocol.Post
}

func (o shamirOpening) Chunks() int { return blocks(o.scheme.opened()) }

// opened returns how many elements an opening has.
func (s *Shamir) opened() int { return (s.length + s.packed - 1) / s.packed }

func (o shamirOpening) Chunk(i int) ([]byte, error) {
	if i < 0 || i >= o.Chunks() {
		return nil, fmt.Errorf("open block %d of %d", i, o.Chunks())
	}
	s := o.scheme
	sum, block := room(s.opened(), i), room(s.polynomials(), i)
	for _, deal := range o.deals {
		if err := s.shares(deal, i, block); err != nil {
			return nil, fmt.Errorf("sum the shares of hospital %d: %w", deal.From, err)
		}
		sharing.AddTo(sum, block[:len(sum)])
	}
	return sharing.Append(make([]byte, 0, sharing.Size*len(sum)), sum), nil
}

// Combine interpolates at 0. With liars it first finds wrong openings. Without, openings that contradict each other end the
// round. Beside the sum it has one block of each opening in memory.
func (s *Shamir) Combine(set protocol.Certified, openings []protocol.Post) (protocol.Vector, error) {
	if len(openings) < s.k+s.f {
		return nil, protocol.ErrMoreOpenings
	}
	if s.f > 0 {
		if err := s.findWrong(set.ID, openings); err != nil {
			return nil, err
		}
		openings = openings[:s.k] // all agree
	}
	c, err := s.combination(openings)
	if err != nil {
		return nil, err
	}
	sum := make(protocol.Vector, s.length)
	var inconsistent error
	perBlock := blockLength * s.packed
	for i := range blocks(s.opened()) {
		err := c.block(i, sum[i*perBlock:min((i+1)*perBlock, s.length)])
		if errors.As(err, new(*protocol.Inconsistent)) {
			inconsistent = err // a bad opening further on is worth more: it has a sender
		} else if err != nil {
			return nil, err
		}
	}
	if inconsistent != nil {
		return nil, inconsistent
	}
	return sum, nil
}

// shamirCombination holds what is the same in all blocks. The first k openings determine the polynomials, and the others are
// compared with them.
type shamirCombination struct {
	scheme   *Shamir
	openings []protocol.Post
	at       [][]sharing.Element // Lagrange coefficients: at the secrets, then at each further opening
}

func (s *Shamir) combination(openings []protocol.Post) (*shamirCombination, error) {
	c := &shamirCombination{scheme: s, openings: openings}
	for _, x := range append(sharing.SecretsAt(s.packed), abscissae(openings[s.k:])...) {
		lambda, err := sharing.Lagrange(abscissae(openings[:s.k]), x)
		if err != nil {
			return nil, err
		}
		c.at = append(c.at, lambda)
	}
	return c, nil
}

func abscissae(posts []protocol.Post) []int {
	xs := make([]int, len(posts))
	for i, post := range posts {
		xs[i] = int(post.From)
	}
	return xs
}

// block combines block i of the openings into sum.
func (c *shamirCombination) block(i int, sum []int64) error {
	k, packed, length := c.scheme.k, c.scheme.packed, c.scheme.opened()
	shares := make([][]sharing.Element, len(c.openings))
	for j, opening := range c.openings {
		shares[j] = room(length, i)
		if err := read(opening.Body.Parts[0], length, i, shares[j]); err != nil {
			return blame(opening.From, err)
		}
	}
	value := room(length, i)
	for point, weights := range c.at {
		sharing.Weigh(value, weights, shares[:k])
		if point < packed {
			for at, e := range value[:min(len(value), len(sum))] {
				sum[at] = e.Int()
			}
			sum = sum[min(len(value), len(sum)):]
		} else if extra := k + point - packed; !slices.Equal(value, shares[extra]) {
			return &protocol.Inconsistent{Why: fmt.Sprintf("the openings of hospitals %v and %d do not lie on one polynomial",
				abscissae(c.openings[:k]), c.openings[extra].From)}
		}
	}
	return nil
}

// blame turns invalid content into a bad opening of its sender. An error from reading this hospital's own copy stays as it is.
func blame(from protocol.Party, err error) error {
	if invalid := (*protocol.Invalid)(nil); errors.As(err, &invalid) {
		return &protocol.BadOpening{From: from, Why: invalid.Why}
	}
	return err
}

func blocks(length int) int { return (length + blockLength - 1) / blockLength }

// mostAnswers returns how many of its shares a dealer may publish, for hospitals that cannot open their boxes. With them f liars
// must still hold fewer than k. Without liars one may be published: another hospital then holds two.
func mostAnswers(k, f int) int {
	if f == 0 {
		return max(0, min(1, k-2))
	}
	return k - 1 - f
}
