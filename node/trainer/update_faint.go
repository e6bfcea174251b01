package trainer

import (
	"bytes"
	"math"

	"consilium/protocol"
)

// Adam divides a gradient by its own size, and so enlarges the rounding of a faint one, such as a LoRA adapter's. A faint tensor
// therefore takes two words a weight, and a finer unit. Whether it is faint follows from the latest joint gradient, which all hospitals
// know.
//
// The first step has no gradient before it, and is the most sensitive: it moves each weight by little more than the gradient's sign. So
// in it all tensors count as faint, but for the large ones, which would double the memory that a large model needs.
const (
	sectionFaint = "faint" // a byte for each tensor: 1 if it is faint; zeros at the end are left out

	faintUnits    = 1 << 10      // of the ordinary unit: the mean size below which a gradient is faint
	fineness      = wideHeadroom // by which the unit is finer; the range then still holds every change of the latest sum
	maxFirstFaint = 1 << 18      // values of a tensor that is faint in the first step
)

// mayRefine reports whether a tensor can get the finer unit. The methods with a second moment are those that divide by it, and
// quantisation and compression have larger errors than the rounding.
func (p *Plan) mayRefine(t Tensor) bool {
	_, compressed := p.compressed[t.Name]
	return p.options.RefinesFaint && p.widens() && p.SumsGradients() && t.hasStudyRange() && !compressed && !p.IsQuantised(t) &&
		p.optimiserMethod().Moments > 1
}

// isFaint reports whether the tensor with that index has the finer unit in the round after a state.
func (s state) isFaint(index int) bool {
	flags := s.section(sectionFaint)
	return index < len(flags) && flags[index] == 1
}

// magnitude measures the values of a gradient that are not zero, so that an embedding's unused rows do not make it faint.
type magnitude struct {
	sum   float64
	count int
}

// watching returns the same changes, and measures them as they are fetched.
func (m *magnitude) watching(mean changes) changes {
	return func(batch []float64, at int) {
		mean(batch, at)

		sum, count := m.sum, m.count
		for _, x := range batch {
			if x != 0 {
				sum += math.Abs(x)
				count++
			}
		}
		m.sum, m.count = sum, count
	}
}

// setFaint notes the tensors that may get the finer unit, and for whose index isFaint holds.
func (p *Plan) setFaint(next state, isFaint func(index int) bool) {
	flags := make([]byte, len(p.Tensors))
	for i, t := range p.Tensors {
		if p.mayRefine(t) && isFaint(i) {
			flags[i] = 1
		}
	}
	next.setSection(sectionFaint, bytes.TrimRight(flags, "\x00"))
}

// firstFaintBlock ends the count. It sums nothing.
func (p *Plan) firstFaintBlock() block {
	return block{apply: func(next state, _ protocol.Vector) error {
		p.setFaint(next, func(i int) bool { return p.Tensors[i].Size() <= maxFirstFaint })
		return nil
	}}
}

// followFaint chooses the faint tensors by their joint gradients in the round from s to next. One of zeros is faint: half of a new
// adapter has no gradient in the first step, and a tiny one in the second.
func (p *Plan) followFaint(s, next state, joint []magnitude) {
	unit := p.wideRange(max(p.level(s), 1)) / float64(p.Limit()<<lowBits)
	p.setFaint(next, func(i int) bool { return joint[i].sum <= faintUnits*unit*float64(joint[i].count) })
}

// dequantised spreads a float32 evenly over the numbers that round to it, given a number that is uniform in [0, 1). Otherwise the
// digits of a finer sum would show which values are one hospital's alone: they would be a float32 times its share of the examples.
func dequantised(x, uniform float64) float64 {
	if x == 0 {
		return 0
	}
	_, exponent := math.Frexp(x)
	return x + math.Ldexp(uniform-0.5, exponent-24)
}
