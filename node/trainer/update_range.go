package trainer

import (
	"bytes"
	"math"
	"slices"

	"consilium/model"
	"consilium/protocol"
)

// A gradient has the scale of the data, which no default foresees. So each tensor takes one word a weight while that has room for its
// changes and resolves its gradient, and otherwise two. The latest sum decides, because a step cannot be repeated with a wider range:
// its clipped and its whole sum would differ by one hospital's excess.
//
// For the room, every sum counts the hospitals whose change of a tensor has come near its range, which raises the tensor's level. Level
// 0 is one word. The second word of level 1 makes the range 2²² times as wide, and each further level trades precision for range. A level
// never falls, because the hospital that has needed it may only be absent.
//
// The resolution matters to Adam, which divides a gradient by its own size, and so enlarges the rounding of a faint one, such as a LoRA
// adapter's. A faint tensor spends the headroom of its two words on a finer unit.
const (
	sectionLevel = "range level" // of each of the levelGroups
	// These have a byte for each tensor, which is 1 or 0. Zeros at the end are left out.
	sectionFaint = "faint"
	sectionStill = "still" // its latest joint change was zero

	maxLevel  = 6
	levelBits = 8 // by which each level above 1 widens the range

	// A change asks for the next level if it is within this factor of the range. Level 1 doubles the traffic, so it is asked for late.
	plainHeadroom, wideHeadroom = 1 << 4, 1 << 12

	// A model with fewer values begins at level 1, since its traffic is negligible. A single outlier can multiply its gradient.
	minPlainSize = 4096

	faintUnits = 1 << 10 // the mean size, in ordinary units, below which a gradient is faint

	// The first step has no gradient before it, and is the most sensitive: it moves each weight by little more than the gradient's sign.
	// So it takes all tensors for faint, but for larger ones than this, which would double the memory that a large model needs.
	maxFirstFaint = 1 << 18
)

// widens reports whether the range follows the changes. One that the study states is a bound.
func (p *Plan) widens() bool { return p.options.WidensRange && p.statedRange == 0 && p.dp == nil }

// hasStudyRange reports whether the study's range bounds the tensor.
func (t Tensor) hasStudyRange() bool { return t.IsWeight() && t.Range == 0 }

// levelGroups returns the number of levels, and for each tensor the index of its level, or −1 if it has none. The tensors of a pack
// without tensor_levels share one.
func (p *Plan) levelGroups() (count int, of []int) {
	for _, t := range p.Tensors {
		switch {
		case !p.widens() || !t.hasStudyRange():
			of = append(of, -1)
		case p.options.TensorLevels:
			of = append(of, count)
			count++
		default:
			of = append(of, 0)
		}
	}
	if p.widens() && !p.options.TensorLevels {
		count = 1
	}
	return count, of
}

// levels returns those of the round after a state, and the indices of levelGroups.
func (p *Plan) levels(s state) (levels []float64, of []int) {
	count, of := p.levelGroups()
	levels = make([]float64, count)
	copy(levels, s.sectionFloats(sectionLevel))
	if p.Size() < minPlainSize {
		for i := range levels {
			levels[i] = max(levels[i], 1)
		}
	}
	return levels, of
}

// wideRange returns the range of two words at a level.
func (p *Plan) wideRange(level int) float64 {
	return math.Ldexp(p.Range, lowBits+levelBits*max(level-1, 0))
}

// outgrows reports whether a weighted change is too near the range of a level.
func (p *Plan) outgrows(change float64, level int) bool {
	if level == 0 {
		return change > p.Range/plainHeadroom
	}
	return change > p.wideRange(level)/wideHeadroom
}

// summedTensors returns the shared tensors with the ranges that they have in the round after a state.
func (p *Plan) summedTensors(s state) []Tensor {
	levels, of := p.levels(s)
	tensors := slices.Clone(p.Tensors)
	for i, group := range of {
		if group < 0 {
			continue
		}

		t := &tensors[i]
		t.level = int(levels[group])
		if s.marks(sectionStill, i) { // it may thaw, with a gradient as large as any other's
			t.level = int(slices.Max(levels))
		}
		if t.isFaint = s.marks(sectionFaint, i); t.isFaint {
			t.Range = p.wideRange(t.level) / wideHeadroom
		} else if t.level > 0 {
			t.Range = p.wideRange(t.level)
		}
	}
	return tensors
}

// levelBlock counts, for each tensor and each level from its present one on, the hospitals whose change outgrows it. That sets the
// levels of the next step.
func (p *Plan) levelBlock(s state) block {
	levels, of := p.levels(s)
	starts := make([]int, len(levels)+1) // of each group's counts
	for group, level := range levels {
		starts[group+1] = starts[group] + maxLevel - int(level)
	}

	return block{
		length: starts[len(levels)],
		encode: func(t *update, v protocol.Vector) error {
			at := 0
			for i, tensor := range p.Tensors {
				if group := of[i]; group >= 0 {
					change, factor, _ := p.summand(s, t, tensor, at)
					most := factor * change.largest()
					for k := 0; starts[group]+k < starts[group+1] && p.outgrows(most, int(levels[group])+k); k++ {
						v[starts[group]+k] = 1
					}
				}
				at += tensor.Size()
			}
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			raised := slices.Clone(levels)
			for group, level := range levels {
				for k, hospitals := range sum[starts[group]:starts[group+1]] {
					if hospitals < 0 || hospitals > int64(p.Parties) {
						return model.ErrFalseUpdate
					}
					if hospitals > 0 {
						raised[group] = level + float64(k+1)
					}
				}
			}

			if !slices.Equal(raised, levels) {
				next.setSectionFloats(sectionLevel, raised...)
			}
			if s.step() == 0 {
				p.mark(next, sectionFaint, func(i int) bool { return p.mayRefine(p.Tensors[i]) && p.Tensors[i].Size() <= maxFirstFaint })
			}
			return nil
		},
	}
}

// mayRefine reports whether a tensor can get the finer unit. The methods with a second moment are those that divide by it, and
// quantisation and compression have larger errors than the rounding.
func (p *Plan) mayRefine(t Tensor) bool {
	_, compressed := p.compressed[t.Name]
	return p.options.RefinesFaint && p.widens() && p.SumsGradients() && t.hasStudyRange() && !compressed && !p.IsQuantised(t) &&
		p.optimiserMethod().Moments > 1
}

// magnitude measures the values of a joint change that are not zero, so that an embedding's unused rows do not make it faint.
type magnitude struct {
	faint float64 // the mean size up to which it is faint; 0 unless it is watched
	sum   float64
	count int

	isZero bool
}

// watching returns the same changes of a summed tensor, and measures them as they are fetched.
func (p *Plan) watching(m *magnitude, t Tensor, mean changes) changes {
	m.faint = faintUnits * (p.wideRange(t.level) / float64(p.Limit()<<lowBits))
	enough := m.faint * float64(t.Size())

	return func(batch []float64, at int) {
		mean(batch, at)
		if m.sum > enough { // it is not faint, whatever follows
			return
		}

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

// followMagnitudes marks the faint and the still tensors. One of zeros is faint: half of a new adapter has no gradient in the first step,
// and a tiny one in the second.
func (p *Plan) followMagnitudes(next state, joint []magnitude) {
	p.mark(next, sectionFaint, func(i int) bool { return joint[i].faint > 0 && joint[i].sum <= joint[i].faint*float64(joint[i].count) })
	p.mark(next, sectionStill, func(i int) bool { return p.widens() && p.options.TensorLevels && joint[i].isZero })
}

// mark notes, in a section, the tensors for whose index a condition holds.
func (p *Plan) mark(next state, section string, holds func(index int) bool) {
	flags := make([]byte, len(p.Tensors))
	for i := range flags {
		if holds(i) {
			flags[i] = 1
		}
	}
	next.setSection(section, bytes.TrimRight(flags, "\x00"))
}

// marks reports whether Plan.mark has noted the tensor with that index.
func (s state) marks(section string, index int) bool {
	flags := s.section(section)
	return index < len(flags) && flags[index] == 1
}
