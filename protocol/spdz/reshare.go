package spdz

import (
	"fmt"
	"slices"

	"consilium/sharing/wide"
)

// Held is a party's share of a Secret, stored between two computations. The shares of t+1 parties reveal the secret.
type Held struct {
	Rows  int
	Cols  int
	Bits  int
	Reach float64
	Share []wide.Element
}

// Hold returns a copy of this party's share for storage.
func (s *Secret) Hold() Held {
	return Held{
		Rows:  s.Rows,
		Cols:  s.Cols,
		Bits:  s.Bits,
		Reach: s.Reach,
		Share: slices.Clone(s.share),
	}
}

// Resume imports the shares of an earlier computation, which must have had the same parties, numbering and threshold.
func (e *Engine) Resume(list ...Held) []*Secret {
	r := make([]*Secret, len(list))
	for i, h := range list {
		r[i] = e.newSecret(h.Rows, h.Cols, h.Bits, h.Reach)
		copy(r[i].share, h.Share)
	}
	return r
}

// Reshare imports the shares of an earlier computation with other parties or another threshold. before[j] is the earlier number of
// party j, indexed from 1, and threshold is the earlier t. Every party shares its old share, and the new shares are interpolated
// from the first t+1 of these sharings. Unless the engine is passive, the remaining sharings must be consistent with them.
//
// The caller must then erase the old shares. Otherwise an adversary that corrupts parties over time could collect more of them than
// the threshold allows (Herzberg et al. 1995, "Proactive secret sharing").
func (e *Engine) Reshare(before []int, threshold int, list ...Held) ([]*Secret, error) {
	if err := e.checkReshare(before, threshold); err != nil {
		return nil, err
	}

	var all []wide.Element
	for _, h := range list {
		all = append(all, h.Share...)
	}
	dealt := make([]*Secret, e.n+1)
	for party := 1; party <= e.n; party++ {
		dealt[party] = e.newSecret(len(all), 1, 0, 0)
	}
	if err := e.dealShares(all, dealt); err != nil {
		return nil, fmt.Errorf("share again: %w", err)
	}

	holders := before[1 : threshold+2]
	lambda, err := wide.Lagrange(holders, 0)
	if err != nil {
		return nil, fmt.Errorf("share again: %w", err)
	}
	sum := make([]wide.Element, len(all))
	for i, c := range lambda {
		wide.Accumulate(sum, c, dealt[i+1].share)
	}

	if e.active() {
		if err := e.checkDealers(before, threshold, dealt); err != nil {
			return nil, fmt.Errorf("share again: %w", err)
		}
	}

	var r []*Secret
	for _, h := range list {
		s := e.newSecret(h.Rows, h.Cols, h.Bits, h.Reach)
		copy(s.share, sum)
		sum = sum[len(s.share):]
		r = append(r, s)
	}
	return r, nil
}

func (e *Engine) checkReshare(before []int, threshold int) error {
	need := threshold + 1
	if e.active() {
		need += e.Threshold // enough redundancy to detect t wrong shares
	}
	switch {
	case len(before) != e.n+1 || !distinct(before[1:]):
		return fmt.Errorf("reshare: the earlier numbers %v must be distinct, with one for each of the %d parties", before, e.n)
	case e.n < need:
		return fmt.Errorf("share again: %d parties hold shares of threshold %d; %d are needed", e.n, threshold, need)
	}
	return nil
}

// distinct reports whether list holds different, positive party numbers.
func distinct(list []int) bool {
	sorted := slices.Clone(list)
	slices.Sort(sorted)
	return sorted[0] >= 1 && len(slices.Compact(sorted)) == len(list)
}

// checkDealers checks that the values that the parties have reshared lie on polynomials of the earlier degree t. The first t+1
// determine what every other party should have shared, and a random linear combination of the differences must be zero.
//
// Only the result of the zero test is revealed. Each party states its earlier number itself, so one that claimed another party's
// number could otherwise read that party's share from the difference.
func (e *Engine) checkDealers(before []int, threshold int, dealt []*Secret) error {
	if err := e.Check(); err != nil { // all parties must have received the same sharings
		return err
	}
	coins, err := e.tossChallenge()
	if err != nil {
		return err
	}

	count := len(dealt[1].share)
	factors := make([]wide.Element, count)
	for i := range factors {
		factors[i] = e.coefficient(coins.Element())
	}

	differences := e.newSecret(e.n-threshold-1, 1, 0, 0)
	for i := range differences.share {
		party := threshold + 2 + i
		row, err := wide.Lagrange(before[1:threshold+2], before[party])
		if err != nil {
			return err
		}
		differences.share[i] = wide.Dot(factors, dealt[party].share)
		for k, c := range row {
			differences.share[i] = wide.Sub(differences.share[i], wide.Mul(c, wide.Dot(factors, dealt[k+1].share)))
		}
	}

	wrong, err := e.openAnyNonZero(differences)
	if err != nil {
		return err
	}
	if wrong {
		return &CheatError{What: "shared another share again than it held"}
	}
	return nil
}
