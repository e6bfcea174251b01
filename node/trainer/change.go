package trainer

import (
	"fmt"
	"math"

	"consilium/node/internal/quantise"
	"consilium/protocol"
)

// A running statistic has the scale of the data, which no range of a study foresees: a variance may be 10⁻⁴ or 10⁶. Its change
// takes two words, the low one with lowBits bits, and has fineBits fractional bits.
const (
	lowBits  = 22
	fineBits = 24
)

// isWide reports whether a value of the tensor takes two words.
func (t Tensor) isWide() bool { return !t.IsWeight() && t.DType == "F32" && t.Range == 0 }

// words returns how many words the change of a tensor takes in the sum.
func (p *Plan) words(t Tensor) int {
	switch {
	case p.isQuantised(t):
		return quantise.Words(t.Size())
	case t.isWide():
		return 2 * t.Size()
	}
	return t.Size()
}

// limitOf returns the largest integer that encodes a change in the tensor, and stands for rangeOf.
func (p *Plan) limitOf(t Tensor) float64 {
	if t.isWide() {
		return float64(p.Limit() << lowBits)
	}
	return float64(p.Limit())
}

// rangeOf returns the largest weighted change of a value in the tensor.
func (p *Plan) rangeOf(t Tensor) float64 {
	switch {
	case t.Range > 0:
		return t.Range
	case t.DType == "I64":
		return 1 << 20
	case t.isWide():
		return math.Ldexp(p.limitOf(t), -fineBits)
	}
	return p.Range
}

// changeBlock sums the changes of the shared tensors, each weighted by its hospital's examples, and takes the joint step.
func (p *Plan) changeBlock(s state) block {
	length := 0
	for _, tensor := range p.Tensors {
		length += p.words(tensor)
	}

	return block{
		length: length,
		encode: func(t *trained, v protocol.Vector) error {
			at := 0
			for i, tensor := range p.Tensors {
				if err := p.encodeTensor(s, t, i, at, v[:p.words(tensor)]); err != nil {
					return err
				}
				at, v = at+tensor.Size(), v[p.words(tensor):]
			}
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			if p.mayOverflow(s, next) {
				return nil
			}

			at, o := 0, p.jointStep(s)
			for i, tensor := range p.Tensors {
				o.update(s, next, tensor, at, overDenominator(next, tensor, p.meanChange(s, next, i, at, sum[:p.words(tensor)])))
				at, sum = at+tensor.Size(), sum[p.words(tensor):]
			}
			o.countIdle(next)
			return nil
		},
	}
}

// factor returns what a hospital's change of a tensor is multiplied by: its share of the examples of the last round, and less if
// the change of the weights is longer than the bound.
func (p *Plan) factor(s state, t *trained, tensor Tensor) (factor float64, shortened bool) {
	factor = float64(t.examples) / float64(s.examples())
	if tensor.IsWeight() && t.length > p.bound(s) {
		return factor * p.shrink(s, t), true
	}
	return factor, false
}

// encodeTensor writes the weighted change of the tensor with that index, which begins at value at.
func (p *Plan) encodeTensor(s state, t *trained, index, at int, out protocol.Vector) error {
	tensor := p.Tensors[index]
	factor, shortened := p.factor(s, t, tensor)
	scale, shrink := factor*p.limitOf(tensor)/p.rangeOf(tensor), p.shrink(s, t)
	before, after := t.span(s, tensor, at)
	if most := largest(before, after); most*factor > p.rangeOf(tensor) {
		if p.Overflow == "refuse" {
			return fmt.Errorf("tensor %q changes by more than the study's range of %v", tensor.Name, p.rangeOf(tensor))
		}
		scale, shrink, shortened = p.limitOf(tensor)/most, shrink*p.rangeOf(tensor)/(most*factor), true
	}
	t.shortened = t.shortened || shortened

	if p.isQuantised(tensor) {
		p.encodeQuantised(s, t, index, at, shrink, out)
		return nil
	}

	wide := tensor.isWide()
	for i := range tensor.Size() {
		change := int64(math.RoundToEven((float(after, i) - float(before, i)) * scale))
		if wide {
			out[2*i], out[2*i+1] = change%(1<<lowBits), change/(1<<lowBits)
		} else {
			out[i] = change
		}
	}
	return nil
}

// meanChange decodes the sum of a tensor. The function returns the hospitals' weighted mean change of value i.
func (p *Plan) meanChange(s, next state, index, at int, sum protocol.Vector) func(i int) float64 {
	tensor := p.Tensors[index]
	if p.isQuantised(tensor) {
		return p.quantisedMean(s, next, index, at, sum)
	}

	unit := p.rangeOf(tensor) / p.limitOf(tensor) * (float64(s.examples()) / float64(next.examples()))
	if tensor.isWide() {
		return func(i int) float64 { return float64(float64(sum[2*i]+sum[2*i+1]<<lowBits) * unit) }
	}
	return func(i int) float64 { return float64(float64(sum[i]) * unit) }
}

// largest returns the largest change of a value.
func largest(before, after []byte) (most float64) {
	for ; len(before) >= 4 && len(after) >= 4; before, after = before[4:], after[4:] {
		if d := math.Abs(float(after, 0) - float(before, 0)); d > most { // faster than max, which looks for NaN
			most = d
		}
	}
	return most
}

// beyondRange names the tensors whose changes exceed their range, each with the range that it needs.
func (p *Plan) beyondRange(s state, t *trained) (list []string) {
	at := 0
	for _, tensor := range p.Tensors {
		factor, _ := p.factor(s, t, tensor)
		if most := factor * largest(t.span(s, tensor, at)); most > p.rangeOf(tensor) {
			list = append(list, fmt.Sprintf("%s changes by %.3g, and its range is %g", tensor.Name, most, p.rangeOf(tensor)))
		}
		at += tensor.Size()
	}
	return list
}

// WeightChange measures how two models differ in their weights: the largest difference of a value, which a study's range bounds,
// and the Euclidean length, which its norm bounds.
func (b *Bundle) WeightChange(before, after []byte) (most, length float64) {
	at, squares := 0, 0.0
	for _, t := range b.Tensors {
		end := at + 4*t.Size()
		if t.IsWeight() {
			most, squares = max(most, largest(before[at:end], after[at:end])), squares+squaredDistance(before[at:end], after[at:end])
		}
		at = end
	}
	return most, math.Sqrt(squares)
}

// changeLength returns the Euclidean length of a hospital's change of the weights.
func (p *Plan) changeLength(s state, t *trained) float64 {
	at, squares := 0, 0.0
	for _, tensor := range p.Tensors {
		if tensor.IsWeight() {
			squares += squaredDistance(t.span(s, tensor, at))
		}
		at += tensor.Size()
	}
	return math.Sqrt(squares)
}

func squaredDistance(before, after []byte) (sum float64) {
	for i := range len(after) / 4 {
		d := float(after, i) - float(before, i)
		sum += d * d
	}
	return sum
}
