package trainer

import (
	"math"

	"consilium/model"
	"consilium/protocol"
)

// Adam divides a gradient by its own size, and so enlarges the rounding of a faint one, such as a LoRA adapter's. A faint tensor
// therefore takes two words a weight, and a finer unit. Whether it is faint follows from the latest joint gradient, which all hospitals
// know. Only the first step has none before it, so the count sums a flag for each tensor.
//
// Two words could be finer still. But a sum with more digits than a float32 would show which values are one hospital's alone.
const (
	sectionFaint = "faint" // a byte for each tensor: 1 if it is faint

	faintUnits = 1 << 10      // of the ordinary unit: the mean size below which a gradient is faint
	fineness   = wideHeadroom // by which the unit is finer; the range then still holds every change of the latest sum
)

// refines reports whether faint tensors get a finer unit. The methods with a second moment are those that divide by it.
func (p *Plan) refines() bool {
	return p.options.RefinesFaint && p.widens() && p.SumsGradients() && p.optimiserMethod().Moments > 1
}

// mayRefine reports whether the tensor can get a finer unit. Quantisation and compression have larger errors than the rounding.
func (p *Plan) mayRefine(t Tensor) bool {
	_, compressed := p.compressed[t.Name]
	return p.refines() && t.hasStudyRange() && !p.IsQuantised(t) && !compressed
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

func (m *magnitude) add(x float64) {
	if x != 0 {
		m.sum += math.Abs(x)
		m.count++
	}
}

// watching returns the same changes, and measures them as they are fetched.
func (m *magnitude) watching(mean changes) changes {
	return func(batch []float64, at int) {
		mean(batch, at)

		local := *m // stays in registers
		for _, x := range batch {
			local.add(x)
		}
		*m = local
	}
}

// isFaintAt reports whether a gradient is faint at a level of the range. One of zeros is: the layers below a new adapter, which starts
// at zero, have no gradient in the first step, and a tiny one in the second.
func (p *Plan) isFaintAt(level int, m magnitude) bool {
	unit := p.wideRange(max(level, 1)) / float64(p.Limit()<<lowBits)
	return m.sum <= faintUnits*unit*float64(m.count)
}

// setFaint notes which tensors are faint, by their joint gradients in the round from s to next.
func (p *Plan) setFaint(s, next state, joint []magnitude) {
	if !p.refines() {
		return
	}

	flags := make([]byte, len(p.Tensors))
	for i, tensor := range p.Tensors {
		if p.mayRefine(tensor) && p.isFaintAt(p.level(s), joint[i]) {
			flags[i] = 1
		}
	}
	next.setSection(sectionFaint, flags)
}

// firstFaintBlock counts, for each tensor, the hospitals whose first gradient is faint. One is enough for the finer unit.
func (p *Plan) firstFaintBlock(s state) block {
	if !p.refines() {
		return block{}
	}

	return block{
		length: len(p.Tensors),
		encode: func(t *update, v protocol.Vector) error {
			at := 0
			for i, tensor := range p.Tensors {
				if p.mayRefine(tensor) && p.isFaintAt(p.level(s), magnitudeOf(t.span(s, tensor, at))) {
					v[i] = 1
				}
				at += tensor.Size()
			}
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			flags := make([]byte, len(sum))
			for i, hospitals := range sum {
				if hospitals < 0 || hospitals > int64(p.Parties) {
					return model.ErrFalseUpdate
				}
				if hospitals > 0 && p.mayRefine(p.Tensors[i]) {
					flags[i] = 1
				}
			}
			next.setSection(sectionFaint, flags)
			return nil
		},
	}
}

func magnitudeOf(change delta) (m magnitude) {
	for i := range change.length() {
		m.add(change.at(i))
	}
	return m
}
