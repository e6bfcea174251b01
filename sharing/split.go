package sharing

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"consilium/internal/base/fixedpoint"
)

// Share is one party's Shamir share of a vector of secrets. It can be saved by encoding/json or encoding/gob, and is as secret as
// a key. A struct that embeds a Share inherits [Share.MarshalJSON], which leaves out the struct's other fields, so give the field
// a name.
type Share struct {
	Party     int       // from 1; the point at which the polynomials are evaluated
	Threshold int       // how many shares determine the secrets
	Values    []Element // one for each secret
}

// Split shares a vector of secrets among n parties, so that any k shares determine it and fewer reveal nothing but its length.
// Each secret must lie within ±[MaxInt]. Split reads [SeedSize] bytes from random, which should be crypto/rand.Reader, and expands them
// into the random shares that fix the polynomials, so secrecy rests on that expansion (see [Expander]).
func Split(random io.Reader, secrets []int64, n, k int) ([]Share, error) {
	if k < 2 {
		return nil, fmt.Errorf("split: a threshold of %d would make every share the secret itself; it is at least 2", k)
	}
	// One secret for each polynomial. The parties that follow party n, cyclically, are 1 to k−1, and get the random shares.
	dealer, err := NewDealer(n, k, 1, n)
	if err != nil {
		return nil, fmt.Errorf("split: %w", err)
	}

	elements := make([]Element, len(secrets))
	for i, secret := range secrets {
		if elements[i], err = FromInt(secret); err != nil {
			return nil, fmt.Errorf("split: secret %d is beyond ±MaxInt", i)
		}
	}

	var seed [SeedSize]byte
	if _, err := io.ReadFull(random, seed[:]); err != nil {
		return nil, fmt.Errorf("split: read randomness: %w", err)
	}

	// Parties 1 to k−1 get uniform shares, which together with the secrets determine all others.
	blocks := make([][]Element, n)
	shares := make([]Share, n)
	for i := range blocks {
		blocks[i] = make([]Element, len(secrets))
		if i < k-1 {
			NewExpander(seed, uint64(i)).Fill(blocks[i])
		}
		shares[i] = Share{Party: i + 1, Threshold: k, Values: blocks[i]}
	}
	dealer.Extend(blocks, [][]Element{elements})
	return shares, nil
}

// SplitFloats is Split for fixed-point numbers: it multiplies each secret by 2^fractionalBits, and rounds it to the nearest integer.
// That integer must lie within ±[MaxInt]/[MaxParties], about 2⁵⁰, so that a sum of MaxParties vectors cannot wrap around. With 20
// fractional bits, secrets may thus reach ±10⁹.
func SplitFloats(random io.Reader, secrets []float64, fractionalBits, n, k int) ([]Share, error) {
	integers, err := fixedpoint.Encode(secrets, fractionalBits, MaxInt/MaxParties)
	if err != nil {
		return nil, fmt.Errorf("split: %w", err)
	}
	return Split(random, integers, n, k)
}

// Add returns the same party's share of the element-wise sum of two secret vectors. The sum must lie within ±[MaxInt], or it
// wraps around. If s is the zero value, Add returns a copy of other, so a sum can start from it.
func (s Share) Add(other Share) (Share, error) {
	if s.Party == 0 && s.Threshold == 0 && s.Values == nil {
		other.Values = slices.Clone(other.Values)
		return other, nil
	}
	if s.Party != other.Party {
		return Share{}, fmt.Errorf("add shares: they belong to parties %d and %d", s.Party, other.Party)
	}
	if err := s.matches(other); err != nil {
		return Share{}, fmt.Errorf("add shares: %w", err)
	}

	s.Values = slices.Clone(s.Values)
	AddTo(s.Values, other.Values)
	return s, nil
}

func (s Share) matches(other Share) error {
	if s.Threshold != other.Threshold || len(s.Values) != len(other.Values) {
		return fmt.Errorf("one has %d values at threshold %d, another %d at threshold %d",
			len(s.Values), s.Threshold, len(other.Values), other.Threshold)
	}

	// A share may come from a file, and the field's arithmetic is wrong for values that are not reduced.
	for _, share := range []Share{s, other} {
		if slices.ContainsFunc(share.Values, func(v Element) bool { return v >= Prime }) {
			return fmt.Errorf("the share of party %d is damaged: a value lies outside the field", share.Party)
		}
	}
	return nil
}

// Combine reconstructs the secrets from the shares of different parties, and refuses fewer than their threshold. Shares beyond
// the threshold are checked against the others. With exactly the threshold, a wrong share goes unnoticed. With at least two more,
// [Correct] can locate it.
func Combine(shares []Share) ([]int64, error) {
	if len(shares) == 0 || shares[0].Threshold < 2 {
		return nil, errors.New("combine: there is no share that Split has made")
	}
	k := shares[0].Threshold
	if len(shares) < k {
		return nil, fmt.Errorf("combine: %d of the %d shares that are needed", len(shares), k)
	}

	parties := make([]int, len(shares))
	rows := make([][]Element, len(shares))
	for i, s := range shares {
		if err := shares[0].matches(s); err != nil {
			return nil, fmt.Errorf("combine: %w", err)
		}
		if s.Party < 1 || s.Party > MaxParties || slices.Contains(parties[:i], s.Party) {
			return nil, fmt.Errorf("combine: party %d is repeated, or not from 1 to %d", s.Party, MaxParties)
		}
		parties[i] = s.Party
		rows[i] = s.Values
	}

	values := make([]Element, len(rows[0]))
	interpolate := func(at int) error {
		weights, err := Lagrange(parties[:k], at)
		if err != nil {
			return fmt.Errorf("combine: %w", err)
		}
		Weigh(values, weights, rows[:k])
		return nil
	}

	// The first k shares determine the polynomials. Every further share must lie on them.
	for _, extra := range shares[k:] {
		if err := interpolate(extra.Party); err != nil {
			return nil, err
		}
		if !slices.Equal(values, extra.Values) {
			return nil, errors.New("combine: the shares lie on no common polynomial: one is damaged, or of another secret")
		}
	}

	if err := interpolate(0); err != nil {
		return nil, err
	}
	secrets := make([]int64, len(values))
	for i, v := range values {
		secrets[i] = v.Int()
	}
	return secrets, nil
}

// CombineFloats is Combine for the shares of [SplitFloats], with the same fractionalBits. Each vector in a sum adds a rounding error of
// at most 2^−(fractionalBits+1).
func CombineFloats(shares []Share, fractionalBits int) ([]float64, error) {
	integers, err := Combine(shares)
	if err != nil {
		return nil, err
	}

	secrets, err := fixedpoint.Decode(integers, fractionalBits)
	if err != nil {
		return nil, fmt.Errorf("combine: %w", err)
	}
	return secrets, nil
}
