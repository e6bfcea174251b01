package spdz

import (
	"fmt"

	"consilium/sharing/wide"
)

// checker holds the state of the checks for malicious security.
type checker struct {
	view          transcript     // hash of all messages that every party should have received alike
	dealt         []transcript   // by dealer: the view before its last input, followed by that input's message
	openings      uint64         // number of openings so far, which separates their randomness
	proofResults  []wide.Element // by sender i: this party's share of Vᵢ, the combined result of i's proofs
	dealerResults []wide.Element // by dealer: the same for its range proofs, which must vanish at 0
	pending       bool           // there are unchecked messages or proofs
	violation     wide.Element   // share of B, which is zero unless a range check has failed
	violated      bool           // in the clear: a range check has failed
	running       bool           // a Check is in progress; two must never overlap

	// Test hooks: the size of the challenge space (0 for the whole field), and a function by which a malicious prover alters the
	// values that it publishes in a folding step.
	challenges uint64
	cheat      func(f *folding, parts, claimed int)
}

// active reports whether the engine runs the maliciously secure protocol on Shamir shares.
func (e *Engine) active() bool { return !e.Passive && !e.plain && e.backend == nil }

// Check verifies everything computed so far, in one round. Open, OpenTo and AnyBeyond call it first. In a passive engine it does
// nothing.
//
// A malicious party that deviates in an opening must give a false proof (see openProven). All proofs of a prover are combined into
// one polynomial of degree t, shared among the other parties, which vanishes at the prover's evaluation point if the proofs are
// valid. Check opens these polynomials and compares the parties' hashes of all messages. The shares of the honest parties alone
// determine each polynomial, so an accomplice cannot make a false proof pass.
//
// Each polynomial is first masked by a random one that vanishes at the same point and is derived from the hash of the messages.
// Otherwise two honest parties that had received different proofs would open shares for different challenges, which together would
// reveal a linear combination of secrets.
//
// A false value passes with probability below 2⁻¹²⁰ for each hash that its sender computes in search of suitable challenges.
func (e *Engine) Check() error {
	if !e.active() || e.checker.running || !e.checker.pending {
		return nil
	}

	e.checker.running = true
	defer func() { e.checker.running = false }()
	if err := e.openProofResults(); err != nil {
		return fmt.Errorf("check: %w", err)
	}
	e.checker.pending = false
	return nil
}

// openProofResults exchanges the hashes of the views and the masked shares of all proof results, and verifies both.
func (e *Engine) openProofResults() error {
	// Mask each sender's result with values of the PRSS sets that do not contain that sender, whose polynomials vanish at its point.
	senders := append([]wide.Element(nil), e.checker.proofResults...)
	dealers := e.checker.dealerResults
	for _, k := range e.ownSets {
		x := wide.NewExpander(deriveSeed("compared", k.seed[:], e.checker.view[:]), e.checker.openings)
		for _, i := range e.senders {
			if !k.has(i) {
				senders[i] = wide.Add(senders[i], wide.Mul(k.weight, x.Element()))
			}
		}
	}

	view := e.checker.view
	own := append(senders, dealers...)
	bodies, err := e.exchangeAll(wide.Append(append([]byte(nil), view[:]...), own))
	if err != nil {
		return err
	}

	points := make([][]wide.Element, e.n+1)
	for j := 1; j <= e.n; j++ {
		body := bodies[j]
		if len(body) < len(view) || transcript(body[:len(view)]) != view {
			return &CheatError{What: fmt.Sprintf("told party %d and this one different things, or party %d says so", j, j)}
		}

		points[j] = make([]wide.Element, len(own))
		if err := wide.Decode(points[j], body[len(view):]); err != nil {
			return &CheatError{Party: j, What: "sent a malformed list of elements"}
		}
		if !points[j][0].IsZero() || !points[j][len(senders)].IsZero() { // parties count from 1
			return &CheatError{Party: j, What: "told a point of nobody's proof"}
		}
	}

	for _, i := range e.senders {
		// A sender's proofs are about its own shares, so their result vanishes at its number.
		if err := e.checkVanishes(i, i, i, points); err != nil {
			return err
		}
	}
	for i := 1; i <= e.n; i++ {
		// A dealer's range proofs are about the secrets, so their result vanishes at 0. The dealers' results follow the senders'.
		if err := e.checkVanishes(i, 0, len(senders)+i, points); err != nil {
			return err
		}
	}
	return nil
}

// checkVanishes checks that the verifiers' shares of a prover's result lie on a polynomial of degree t that is zero at root. index
// is the position of that result in each party's list.
func (e *Engine) checkVanishes(prover, root, index int, points [][]wide.Element) error {
	xs := []int{root}
	values := []wide.Element{{}}
	for j := 1; j <= e.n; j++ {
		if j == prover {
			if !points[j][index].IsZero() {
				return &CheatError{Party: j, What: "told a point of its own proof"}
			}
			continue
		}

		if len(xs) <= e.Threshold {
			xs = append(xs, j)
			values = append(values, points[j][index])
			continue
		}

		row, err := wide.Lagrange(xs, j)
		if err != nil {
			return err
		}
		if wide.Dot(row, values) != points[j][index] {
			return &CheatError{What: "proved what is wrong"}
		}
	}
	return nil
}

// randomSecret returns a sharing of count uniform field elements that no party knows.
func (e *Engine) randomSecret(count int) (*Secret, error) {
	s := e.newSecret(count, 1, 0, 0)
	if e.backend != nil {
		drawn, err := e.backend.Draw(count)
		s.share = drawn.Value
		s.mac = drawn.MAC
		return s, err
	}

	for _, k := range e.ownSets {
		addDrawn(s.share, k.weight, k.uniform)
	}
	return s, nil
}

// tossChallenge opens a fresh random seed and returns its stream of public coins. The caller must ensure that all parties have
// already received everything that the coins will challenge.
func (e *Engine) tossChallenge() (*wide.Expander, error) {
	// Two field elements give a seed of 254 bits.
	coin, err := e.randomSecret(2)
	if err != nil {
		return nil, err
	}
	opened, err := e.openElements(coin)
	if err != nil {
		return nil, fmt.Errorf("toss a coin: %w", err)
	}
	return wide.NewExpander(deriveSeed("challenge", wide.Append(nil, opened)), 0), nil
}

// openElements opens s to all parties without a preceding Check.
func (e *Engine) openElements(s *Secret) ([]wide.Element, error) {
	if e.backend != nil {
		return e.backend.Open(s.Shares())
	}
	e.sendAll(wide.Append(nil, s.share))
	return e.collectElements(s)
}
