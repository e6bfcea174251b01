package poster

import (
	"fmt"
	"math"

	"consilium/model"
)

// continued is the training of the poster's tables 1.0 and 2.0 (docs/design/poster.md). Every hospital first takes gradient steps of
// linear regression on its own rows. It continues from its own weights with as many more steps. In these, all hospitals subtract
// rate/hospitals times the summed gradient, and each computes its part at its own weights. Gradients are Xᵀ(Xw − y), not divided
// by the rows.
//
// The hospitals' weights always differ by what each learned alone. They share the total of the opened sums: a hospital's weights
// are its own, less rate/hospitals times that total. So a state holds the total in Weights. The round binds that total and the
// configuration, but no hospital's own weights.
//
// Products are written float64(x*y) in this file. The conversion forbids a fused multiply-add, so all processors round alike.
type continued struct {
	features int     // d; there are d+1 weights
	rate     float64 // η
	steps    int     // N, of each part
}

func (c continued) validate() error {
	switch {
	case !(c.rate > 0) || math.IsInf(c.rate, 0):
		return fmt.Errorf("the rate is %v; it must be above 0", c.rate)
	case c.steps < 1 || c.steps > 100_000:
		return fmt.Errorf("there are %d iterations, and there must be from 1 to 100000", c.steps)
	}
	return nil
}

// codec returns the fixed-point encoding of gradients. Their entries reach about 10⁴·√130, with 130 rows at each hospital, which is
// within 2²⁰. A resolution of 2⁻³² leaves the two printed decimals of the error unchanged.
func (c continued) codec() model.Codec {
	return model.Codec{FractionBits: 32, Range: 1 << 20, Parties: parties}
}

func (c continued) model() model.Linear { return model.Linear{Features: c.features} }

// start returns the state before any sum.
func (c continued) start() model.State { return model.State{Weights: c.model().Start()} }

// over reports whether all steps are taken.
func (c continued) over(s model.State) bool { return s.Round >= c.steps }

// learnAlone returns what a hospital learns on its own rows.
func (c continued) learnAlone(rows model.Design) []float64 {
	weights := c.model().Start()
	gradient := c.model().Start()
	for range c.steps {
		c.model().Gradient(gradient, weights, rows)
		for i, g := range gradient {
			weights[i] -= float64(c.rate * g) // not fused: see the comment of continued
		}
	}
	return weights
}

// weights returns a hospital's own weights in a state. alone has what it learned before.
func (c continued) weights(alone []float64, s model.State) []float64 {
	weights := make([]float64, len(alone))
	for i, total := range s.Weights {
		weights[i] = alone[i] - float64(c.rate/parties*total)
	}
	return weights
}

// gradient returns a hospital's contribution to the next sum.
func (c continued) gradient(alone []float64, s model.State, rows model.Design) []float64 {
	gradient := c.model().Start()
	c.model().Gradient(gradient, c.weights(alone, s), rows)
	return gradient
}

// inTheClear runs the whole training in plain arithmetic. It returns what every hospital learns alone, and the last state. With
// twice, hospital 1 enters each sum twice, as in the authors' code.
func (c continued) inTheClear(hospitals []model.Design, twice bool) (alone [][]float64, s model.State, err error) {
	for _, rows := range hospitals {
		alone = append(alone, c.learnAlone(rows))
	}
	for s = c.start(); !c.over(s) && err == nil; {
		sum := c.model().Start()
		for i, rows := range hospitals {
			for j, g := range c.gradient(alone[i], s, rows) {
				sum[j] += g
				if i == 0 && twice {
					sum[j] += g
				}
			}
		}
		s, err = c.apply(s, sum)
	}
	return alone, s, err
}

// apply adds an opened sum.
func (c continued) apply(s model.State, sum []float64) (model.State, error) {
	if len(sum) != len(s.Weights) || len(sum) != c.features+1 {
		return model.State{}, fmt.Errorf("the sum has %d values, and the model has %d weights", len(sum), c.features+1)
	}
	total := make([]float64, len(sum))
	for i, x := range sum {
		total[i] = s.Weights[i] + x
	}
	return model.State{Round: s.Round + 1, Weights: total}, nil
}

// errorOf returns the mean squared error of weights on rows.
func (c continued) errorOf(weights []float64, rows model.Design) float64 {
	scores := make([]float64, rows.Rows())
	c.model().Score(scores, weights, rows)
	sum := 0.0
	for i, y := range rows.Y {
		sum += float64((scores[i] - y) * (scores[i] - y))
	}
	return sum / float64(rows.Rows())
}

// unitScales returns scales that give every column mean 0 and Σx² = 1 over all rows, as in the published copy of the diabetes
// data. They depend on all rows, because the poster's data do.
func unitScales(d *model.Dataset) (z model.Standardiser) {
	for j := range d.Features {
		var mean, square float64
		for i := range d.Rows() {
			mean += d.Row(i)[j] / float64(d.Rows())
		}
		for i := range d.Rows() {
			square += float64((d.Row(i)[j] - mean) * (d.Row(i)[j] - mean))
		}
		z.Mean = append(z.Mean, mean)
		z.SD = append(z.SD, math.Sqrt(square))
	}
	return z
}
