package spdz

import (
	"fmt"
	"slices"

	"consilium/sharing/wide"
)

// Held is a share that a party keeps between two computations. Whoever reads t+1 of them can read the secret.
type Held struct {
	Rows  int
	Cols  int
	Bits  int
	Reach float64
	Share []wide.Element
}

// Hold takes a secret out of its computation.
func (s *Secret) Hold() Held {
	return Held{
		Rows:  s.Rows,
		Cols:  s.Cols,
		Bits:  s.Bits,
		Reach: s.Reach,
		Share: slices.Clone(s.share),
	}
}

// Resume takes shares of an earlier computation into this one. It had the same parties, with the same numbers and threshold.
func (e *Engine) Resume(list ...Held) []*Secret {
	r := make([]*Secret, len(list))
	for i, h := range list {
		r[i] = e.secret(h.Rows, h.Cols, h.Bits, h.Reach)
		copy(r[i].share, h.Share)
	}
	return r
}

// Reshare takes shares of an earlier computation among more parties into this one. before[j] is the earlier number of party j,
// with 0 unused, and threshold is the earlier t. Each party reshares its share. t+1 of them determine the secret's new shares.
// Unless the engine is passive, the others must agree with them.
//
// The caller must then erase the old shares. Old and new ones together could be more than the threshold assumes (Herzberg and
// others 1995, "Proactive secret sharing").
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
		dealt[party] = e.secret(len(all), 1, 0, 0)
	}
	if err := e.shareOut(all, dealt); err != nil {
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
		s := e.secret(h.Rows, h.Cols, h.Bits, h.Reach)
		copy(s.share, sum)
		sum = sum[len(s.share):]
		r = append(r, s)
	}
	return r, nil
}

func (e *Engine) checkReshare(before []int, threshold int) error {
	need := threshold + 1
	if e.active() {
		need += e.Threshold // with this many shares, no t parties can lie unnoticed
	}
	switch {
	case len(before) != e.n+1 || !distinct(before[1:]):
		return fmt.Errorf("share again: parties %v of before for %d of now", before, e.n)
	case e.n < need:
		return fmt.Errorf("share again: %d parties hold shares of threshold %d; %d are needed", e.n, threshold, need)
	}
	return nil
}

func distinct(list []int) bool {
	sorted := slices.Clone(list)
	slices.Sort(sorted)
	return sorted[0] >= 1 && len(slices.Compact(sorted)) == len(list)
}

// checkDealers makes sure that the parties have dealt shares of one polynomial each. t+1 parties' shares determine what each
// further party should have dealt. A random combination of the differences has to be zero. Only whether it is opens. A party says
// itself which number it had earlier, and one that names another number could read the share of that number from the difference.
func (e *Engine) checkDealers(before []int, threshold int, dealt []*Secret) error {
	if err := e.Check(); err != nil { // all have received the same
		return err
	}
	coins, err := e.toss()
	if err != nil {
		return err
	}
	count := len(dealt[1].share)
	factors := make([]wide.Element, count)
	for i := range factors {
		factors[i] = e.coefficient(coins.Element())
	}
	off := e.secret(e.n-threshold-1, 1, 0, 0)
	for i := range off.share {
		party := threshold + 2 + i
		row, err := wide.Lagrange(before[1:threshold+2], before[party])
		if err != nil {
			return err
		}
		off.share[i] = wide.Dot(factors, dealt[party].share)
		for k, c := range row {
			off.share[i] = wide.Sub(off.share[i], wide.Mul(c, wide.Dot(factors, dealt[k+1].share)))
		}
	}
	wrong, err := e.anyNumber(off)
	if err != nil {
		return err
	}
	if wrong {
		return &CheatError{What: "shared another share again than it held"}
	}
	return nil
}
