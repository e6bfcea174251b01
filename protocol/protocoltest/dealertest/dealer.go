package dealertest

import (
	"fmt"

	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// New returns one party's engine. All parties must pass the same seed, from which each simulates the trusted dealer locally.
func New(c *interactive.Channel, seed [wide.SeedSize]byte) (*spdz.Engine, error) {
	p := &party{
		channel: c,
		self:    c.Self(),
		n:       c.Parties(),
		run:     seed,
		dealer:  wide.NewExpander(seed, 1),
		ideal:   wide.NewExpander(seed, 2),
	}
	p.delta = p.dealer.Element()
	return spdz.NewOn(c, spdz.Config{Dishonest: true, Seed: seed}, p)
}

// party implements spdz.Backend for one party.
type party struct {
	channel  *interactive.Channel
	self     int
	n        int
	run      [wide.SeedSize]byte
	dealer   *wide.Expander // draws shares
	ideal    *wide.Expander // draws the dealer's secret values
	delta    wide.Element   // the global MAC key
	bytes    int64
	messages int64
}

func (p *party) Run() [32]byte                 { return p.run }
func (p *party) Sent() (bytes, messages int64) { return p.bytes, p.messages }

// One returns a sharing of 1 in which party 1 holds the value and its whole MAC.
func (p *party) One() spdz.Shares {
	one := spdz.Shares{Value: make([]wide.Element, 1), MAC: make([]wide.Element, 1)}
	if p.self == 1 {
		one.Value[0], one.MAC[0] = wide.FromInt(1), p.delta
	}
	return one
}

// deal returns this party's authenticated shares of values that the dealer knows.
func (p *party) deal(numbers []wide.Element) spdz.Shares {
	own := spdz.Shares{Value: make([]wide.Element, len(numbers)), MAC: make([]wide.Element, len(numbers))}
	for i, v := range numbers {
		own.Value[i], own.MAC[i] = p.additiveShare(v), p.additiveShare(wide.Mul(p.delta, v))
	}
	return own
}

// additiveShare splits v into n random summands and returns this party's.
func (p *party) additiveShare(v wide.Element) (own wide.Element) {
	for j := 1; j <= p.n; j++ {
		share := v
		// v is what remains to be shared, and the last party gets all of it. Every party draws all summands, so that their streams stay in
		// step.
		if j < p.n {
			share = p.dealer.Element()
		}
		v = wide.Sub(v, share)
		if j == p.self {
			own = share
		}
	}
	return own
}

func (p *party) random(count int) []wide.Element {
	list := make([]wide.Element, count)
	p.ideal.Fill(list)
	return list
}

// Draw returns shares of random values that only the dealer knows.
func (p *party) Draw(count int) (spdz.Shares, error) { return p.deal(p.random(count)), nil }

// exchange sends this party's list to all others, and returns every party's list. counts gives their lengths.
func (p *party) exchange(own []wide.Element, counts []int) ([][]wide.Element, error) {
	body := wide.Append(nil, own)
	lists := make([][]wide.Element, p.n+1)
	for j := 1; j <= p.n; j++ {
		if j != p.self {
			p.channel.Send(j, body)
			p.bytes += int64(len(body))
			p.messages++
		}
	}

	for j := 1; j <= p.n; j++ {
		lists[j] = own
		if j == p.self {
			continue
		}
		body, err := p.channel.Receive(j)
		if err != nil {
			return nil, err
		}
		lists[j] = make([]wide.Element, counts[j])
		if err := wide.Decode(lists[j], body); err != nil {
			return nil, &spdz.CheatError{Party: j, What: "sent garbage"}
		}
	}
	return lists, nil
}

// Input shares each party's own values. The dealer gives the owner a random mask, and the owner broadcasts its value minus the
// mask.
func (p *party) Input(counts []int, own []wide.Element, width int) ([]spdz.Shares, error) {
	masks := make([][]wide.Element, p.n+1)
	for j := 1; j <= p.n; j++ {
		masks[j] = p.random(counts[j])
	}

	masked := append([]wide.Element(nil), own...)
	wide.SubTo(masked, masks[p.self])
	received, err := p.exchange(masked, counts)
	if err != nil {
		return nil, err
	}

	list := make([]spdz.Shares, p.n+1)
	for j := 1; j <= p.n; j++ {
		numbers := append([]wide.Element(nil), received[j]...)
		wide.AddTo(numbers, masks[j])
		for _, v := range numbers {
			// v lies in [−2^width, 2^width) if v + 2^width has at most width+1 bits. Width 0 asks for no check.
			if up := wide.Add(v, wide.PowerOfTwo(width)); width > 0 && !up.Shift(uint(width+1)).IsZero() {
				return nil, &spdz.CheatError{Party: j, What: "shared a number that is out of range"}
			}
		}
		list[j] = p.deal(numbers)
	}
	return list, nil
}

// Open reveals shared values to all parties, and checks their MACs.
func (p *party) Open(s spdz.Shares) ([]wide.Element, error) {
	counts := make([]int, p.n+1)
	for j := range counts {
		counts[j] = 2 * s.Len()
	}
	lists, err := p.exchange(append(append([]wide.Element(nil), s.Value...), s.MAC...), counts)
	if err != nil {
		return nil, err
	}

	sum := make([]wide.Element, 2*s.Len())
	for _, list := range lists[1:] {
		wide.AddTo(sum, list)
	}

	for i, v := range sum[:s.Len()] {
		if wide.Mul(p.delta, v) != sum[s.Len()+i] {
			return nil, &spdz.CheatError{What: "opened a wrong share"}
		}
	}
	return sum[:s.Len()], nil
}

// OpenTo returns an error, because this backend only reveals values to all parties.
func (p *party) OpenTo(int, spdz.Shares) ([]wide.Element, error) {
	return nil, fmt.Errorf("open to one party: not with this dealer")
}
