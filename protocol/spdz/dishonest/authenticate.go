package dishonest

import (
	"slices"

	"consilium/protocol/spdz"
	"consilium/protocol/transfer"
	"consilium/sharing/wide"
)

// authenticated is a list of values that one party owns, with pairwise MACs. For every value x, each other party j holds a key and
// the owner holds a tag, such that tag + key = Δ_j·x for j's share Δ_j of the global key (MASCOT, Π_COPEe). The list ends with an
// extra random value, which masks the combination that proveTags opens.
type authenticated struct {
	owner int
	value []wide.Element   // zeros except at the owner
	tags  [][]wide.Element // at the owner, by party
	key   []wide.Element   // at the other parties

	opened wide.Element // the combination that proveTags opened
}

// authenticate computes the MACs of one list from every party. own is this party's list, and counts holds the public lengths of
// all. The values must not be used before proveTags.
func (p *party) authenticate(own []wide.Element, counts []int) ([]*authenticated, error) {
	list, to := p.authenticateOwn(own, counts)
	from, err := p.exchange(to)
	if err != nil {
		return nil, err
	}
	return list, p.authenticateOthers(list, from)
}

// authenticateOwn is the sending half of authenticate. It returns the message for each other party.
func (p *party) authenticateOwn(own []wide.Element, counts []int) ([]*authenticated, [][]byte) {
	list := make([]*authenticated, p.n+1)
	to := make([][]byte, p.n+1)
	for j := 1; j <= p.n; j++ {
		if counts[j] > 0 {
			list[j] = &authenticated{owner: j, value: make([]wide.Element, counts[j]+1), tags: make([][]wide.Element, p.n+1)}
		}
	}

	if o := list[p.self]; o != nil {
		copy(o.value, own)
		o.value[len(own)] = p.expander.Element()
		if p.tamper != nil {
			p.tamper(o.value)
		}
		_ = p.forEachPeer(func(j int, q *peer) error {
			o.tags[j], to[j] = q.numbers.Multiply(o.value, nil)
			return nil
		})
	}
	return list, to
}

// authenticateOthers is the receiving half of authenticate: it derives this party's keys for the other parties' values.
func (p *party) authenticateOthers(list []*authenticated, from [][]byte) error {
	return p.forEachPeer(func(j int, q *peer) (err error) {
		if list[j] == nil {
			return nil
		}
		if list[j].key, err = q.key.Multiply(len(list[j].value), from[j]); err != nil {
			return cheat(j, "sent a malformed list of numbers", err)
		}
		return nil
	})
}

// proveTags checks that each owner has used the same values with all parties and for all digits of their keys, by opening a random
// linear combination with its tag (MASCOT, Π_⟦·⟧, Input). The caller must toss a coin first. A malicious owner passes only by
// guessing the digits of Δ in which it cheated, and must still guess the other digits to forge a MAC.
func (p *party) proveTags(list []*authenticated) error {
	sums := make([][]wide.Element, p.n+1)
	to := make([][]byte, p.n+1)
	for j, o := range list {
		if o == nil {
			continue
		}

		coins := p.coins("tags", []byte{byte(j)})
		factors := make([]wide.Element, len(o.value))
		for i := range factors {
			factors[i] = p.coefficient(coins)
		}
		// The last value is the random mask. Its coefficient is fixed at 1, so that it hides the combination whatever the coins are.
		factors[len(factors)-1] = wide.FromInt(1)

		if j != p.self {
			sums[j] = []wide.Element{wide.Dot(factors, o.key)}
			continue
		}
		sums[j] = []wide.Element{wide.Dot(factors, o.value)}
		for k, tags := range o.tags {
			if tags != nil {
				to[k] = wide.Append(nil, []wide.Element{sums[j][0], wide.Dot(factors, tags)})
			}
		}
	}

	from, err := p.exchange(to)
	if err != nil {
		return err
	}

	for j, o := range list {
		if o == nil {
			continue
		}
		sum := sums[j][0]
		if j != p.self {
			var received [2]wide.Element
			if err := wide.Decode(received[:], from[j]); err != nil {
				return cheat(j, "sent a malformed sum", err)
			}
			// received holds the combinations of the owner's values and of its tags, and sum that of this party's keys: tag + key =
			// Δ_j·x.
			if wide.Add(received[1], sum) != wide.Mul(p.delta, received[0]) {
				return cheat(j, "told different numbers", nil)
			}
			sum = received[0]
		}
		o.opened = sum
		p.absorb(wide.Append(nil, []wide.Element{sum})) // all parties must have received the same combination
	}
	return nil
}

// deal authenticates one list from every party and checks the tags.
func (p *party) deal(own []wide.Element, counts []int) ([]*authenticated, error) {
	list, err := p.authenticate(own, counts)
	if err != nil {
		return nil, err
	}
	if err := p.toss(); err != nil {
		return nil, err
	}
	return list, p.proveTags(list)
}

// equalCounts returns a list with the same count for every party.
func (p *party) equalCounts(count int) []int {
	return slices.Repeat([]int{count}, p.n+1)
}

// sharesOf converts the values [from, to) of an owner into this party's SPDZ shares. The owner's share is the value itself, and the
// shares of the MAC sum to Δ_owner·x + Σ (tags + keys) = Δ·x.
func (p *party) sharesOf(o *authenticated, from, to int) spdz.Shares {
	s := newShares(to - from)
	if o.owner != p.self {
		copy(s.MAC, o.key[from:to])
		return s
	}

	copy(s.Value, o.value[from:to])
	wide.Accumulate(s.MAC, p.delta, s.Value)
	for _, tags := range o.tags {
		if tags != nil {
			wide.AddTo(s.MAC, tags[from:to])
		}
	}
	return s
}

// sum returns shares of the elementwise sum of all parties' values [from, to).
func (p *party) sum(list []*authenticated, from, to int) spdz.Shares {
	s := newShares(to - from)
	for _, o := range list[1:] {
		addTo(s, p.sharesOf(o, from, to))
	}
	return s
}

// Draw returns shares of random values that no party knows, because each contributes a summand.
func (p *party) Draw(count int) (spdz.Shares, error) {
	own := make([]wide.Element, count)
	p.expander.Fill(own)
	list, err := p.deal(own, p.equalCounts(count))
	if err != nil {
		return spdz.Shares{}, err
	}
	return p.sum(list, 0, count), nil
}

// bytesOfProduct returns the bytes that a party sends to multiply that many values by another party's factor.
func bytesOfProduct(numbers int) int {
	return transfer.TreeSize + transfer.FactorTransfers*transfer.KeySize + numbers*transfer.ProductSize
}
