package model

import (
	"fmt"
	"math"
)

// A sum over two hospitals shows each the other's part. So in round 0 of such a training, each hospital rounds its means and variances
// coarsely before it adds them: standardising needs no more precision, and exact moments would reveal more about its patients. No groups
// are counted, and each hospital checks only its own patients.

// UpdateOfTwo returns a hospital's Update in round 0 if two hospitals train. Apply takes the sum of both, in the Unlimited
// program. If this hospital's own patients are too few, it returns an error, and the hospital contributes nothing. That error is
// for its own people. It is no [RareError], which all hospitals receive.
func (p *Program) UpdateOfTwo(train *Dataset) ([]float64, error) {
	update, err := p.Update(p.Start(), train, nil)
	if err != nil {
		return nil, err
	}
	for _, g := range p.groups {
		if n := g.count(train.column); n > 0 && n < p.plan.SmallestGroup {
			return nil, fmt.Errorf("%s %v of this hospital's own patients: at least %d are needed", g.name, n, p.plan.SmallestGroup)
		}
	}
	d := len(p.features)
	clear(update[1+2*d:]) // the sizes of groups

	// Rebuild Σx and Σx² from the rounded mean and variance (spread). Values lie in [0, 1], so mean² + variance must not exceed 1.
	rows := max(1, update[0])
	for j := range d {
		mean := update[1+j] / rows
		square := update[1+d+j] / rows
		spread := RoundedSpread(max(0, square-mean*mean))
		mean = min(RoundedMean(mean, square-mean*mean), math.Sqrt(1-spread))
		update[1+j] = mean * rows
		update[1+d+j] = (mean*mean + spread) * rows
	}
	return update, nil
}

// RoundedMean rounds a mean to a multiple of 2ᵉ/4, where 2ᵉ is the least power of two above the standard deviation. That moves it by at
// most a quarter of a standard deviation.
func RoundedMean(mean, variance float64) float64 {
	_, exponent := math.Frexp(math.Sqrt(variance))
	if !(variance >= 1e-12) {
		exponent = -4 // a constant column: round to 1/64
	}
	return math.Ldexp(math.RoundToEven(math.Ldexp(mean, 2-exponent)), exponent-2)
}

// RoundedSpread rounds a variance or a standard deviation up to three significant bits.
func RoundedSpread(x float64) float64 {
	fraction, exponent := math.Frexp(x)
	return math.Ldexp(math.Ceil(fraction*8), exponent-3)
}
