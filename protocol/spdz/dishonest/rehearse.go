package dishonest

import (
	"bytes"

	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// Rehearse preprocesses the triples and masks for times runs of a program. It counts them in a dry run on zeros, which sends
// nothing and lasts until the program ends or fails. One batch takes about twenty rounds, which the program would otherwise spend
// every time that its stock runs out.
func (p *party) Rehearse(times int, program func(e *spdz.Engine) error) error {
	r := &rehearsal{party: p, need: newDemand()}
	e, err := spdz.NewOn(p.channel, p.Config.Config, r)
	if err != nil {
		return err
	}

	_ = program(e) // on zeros it may stop early
	for s, count := range r.need.triples {
		r.need.triples[s] = times*count - len(p.stock.triples[s])
	}
	for shift, count := range r.need.masks {
		r.need.masks[shift] = times*count - len(p.stock.masks[shift])
	}
	return p.preprocess(r.need)
}

// Forecast estimates the bytes that each party sends and the rounds that a program takes among that many parties, up to its end or
// first error. It sends nothing.
func Forecast(parties int, cfg spdz.Config, program func(e *spdz.Engine) error) (cost spdz.Cost, err error) {
	m, err := interactive.New(1, parties, func(c *interactive.Channel) error {
		p, err := newParty(c, Config{Config: cfg, Random: bytes.NewReader(make([]byte, wide.SeedSize))})
		if err != nil {
			return err
		}

		r := &rehearsal{party: p, need: newDemand()}
		e, err := spdz.NewOn(c, p.Config.Config, r)
		if err != nil {
			return err
		}

		err = program(e)
		r.sent += r.need.bytes()
		// Preprocessing takes at least two batches, of triples and of masks, and a further one for each maxBatch bytes.
		cost = spdz.Cost{Bytes: r.sent * int64(parties-1), Rounds: r.rounds + batchRounds*(2+int(r.need.bytes()/int64(p.maxBatch)))}
		return err
	})
	if err != nil {
		return cost, err
	}

	defer m.Stop()
	return cost, m.Start().Err
}

// batchRounds is the number of rounds for one batch of triples or masks.
const batchRounds = 8

// rehearsal is a Backend for dry runs: it computes on zeros and counts the cost.
type rehearsal struct {
	*party
	need   demand
	sent   int64 // bytes to each other party, excluding the preprocessing for need
	rounds int
}

// Rehearse does nothing, since a rehearsal needs no preparation.
func (r *rehearsal) Rehearse(int, func(*spdz.Engine) error) error { return nil }

func (r *rehearsal) countOpening(numbers int) {
	r.sent += int64(wide.Size * numbers)
	r.rounds++
}

func (r *rehearsal) One() spdz.Shares { return newShares(1) }

func (r *rehearsal) Input(counts []int, _ []wide.Element, width int) ([]spdz.Shares, error) {
	out := make([]spdz.Shares, len(counts))
	for j, count := range counts {
		out[j] = newShares(count)
		// Parties may input different numbers of values, so the average is counted.
		r.sent += int64(count * bytesOfNumber(width+1) / r.n)
	}
	r.rounds += batchRounds
	return out, nil
}

func (r *rehearsal) Reduce(sums []spdz.Sum) ([]spdz.Shares, error) {
	pieces, n, err := r.demandOf(sums)
	if err != nil {
		return nil, err
	}

	if len(pieces) > 0 {
		r.countOpening(n.opened())
	}
	if len(n.masks) > 0 {
		r.countOpening(n.truncated())
	}

	for s, count := range n.triples {
		r.need.triples[s] += count
	}
	for shift, count := range n.masks {
		r.need.masks[shift] += count
	}

	out := make([]spdz.Shares, len(sums))
	for i, s := range sums {
		out[i] = newShares(s.Rows * s.Cols)
	}
	return out, nil
}

func (r *rehearsal) Draw(count int) (spdz.Shares, error) {
	// The three rounds of party.deal: authenticate, toss a coin, prove the tags.
	r.sent += int64(count * bytesOfNumber(0))
	r.rounds += 3
	return newShares(count), nil
}

func (r *rehearsal) Open(s spdz.Shares) ([]wide.Element, error) {
	r.countOpening(s.Len())
	return make([]wide.Element, s.Len()), nil
}

func (r *rehearsal) OpenTo(party int, s spdz.Shares) ([]wide.Element, error) {
	if party != r.self {
		return nil, nil
	}
	return make([]wide.Element, s.Len()), nil
}
