package trainer

import (
	"math"
	"slices"

	"consilium/model"
	"consilium/protocol"
)

// A gradient has the scale of the data, which no default range foresees. A step cannot be repeated with a wider one, since its clipped
// and its whole sum would differ by one hospital's excess. So the range widens in advance: every sum, beginning with the count, says
// whether a hospital's change has come near it, and the next step then has a higher level. The level is part of the state, so restarts
// and schemes do not matter. It never falls, because the hospital that has needed it may only be absent.
//
// Level 0 is the plain range. At level 1 a weight takes two words, which makes the range 2²² times as wide at the same precision. Each
// further level trades precision for range.
const (
	sectionLevel = "range level"

	maxLevel  = 6
	levelBits = 8 // by which each level above 1 widens the range

	// A change asks for the next level if it is within this factor of the range. Level 1 doubles the traffic, so it is asked for late.
	plainHeadroom, wideHeadroom = 1 << 4, 1 << 12

	// A model with fewer values begins at level 1, since its traffic is negligible. A single outlier can multiply its gradient.
	minPlainSize = 4096
)

// widens reports whether the range follows the changes. One that the study states is a bound.
func (p *Plan) widens() bool { return p.options.WidensRange && p.statedRange == 0 && p.dp == nil }

// level returns the level of the range in the round after a state.
func (p *Plan) level(s state) int {
	if p.widens() && p.Size() < minPlainSize {
		return max(s.sectionInt(sectionLevel), 1)
	}
	return s.sectionInt(sectionLevel)
}

// wideRange returns the range at a level above 0.
func (p *Plan) wideRange(level int) float64 { return math.Ldexp(p.Range, lowBits+levelBits*(level-1)) }

// outgrows reports whether a weighted change is too near the range of a level.
func (p *Plan) outgrows(change float64, level int) bool {
	if level == 0 {
		return change > p.Range/plainHeadroom
	}
	return change > p.wideRange(level)/wideHeadroom
}

// hasStudyRange reports whether the study's range bounds the tensor.
func (t Tensor) hasStudyRange() bool { return t.IsWeight() && t.Range == 0 }

// summedTensors returns the shared tensors with the ranges that they have in the round after a state.
func (p *Plan) summedTensors(s state) []Tensor {
	level := p.level(s)
	tensors := slices.Clone(p.Tensors)
	for i, t := range tensors {
		switch {
		case s.isFaint(i):
			tensors[i].Range, tensors[i].isWidened, tensors[i].isFaint = p.wideRange(max(level, 1))/fineness, true, true
		case level > 0 && t.hasStudyRange():
			tensors[i].Range, tensors[i].isWidened = p.wideRange(level), true
		}
	}
	return tensors
}

// levelBlock counts the hospitals whose change outgrows each level from the present one on, and so sets the level of the next step.
func (p *Plan) levelBlock(s state) block {
	if !p.widens() {
		return block{}
	}

	level := p.level(s)
	return block{
		length: maxLevel - level,
		encode: func(t *update, v protocol.Vector) error {
			change := p.largestChange(s, t)
			for i := range v {
				if p.outgrows(change, level+i) {
					v[i] = 1
				}
			}
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			for i, hospitals := range sum {
				if hospitals < 0 || hospitals > int64(p.Parties) {
					return model.ErrFalseUpdate
				}
				if hospitals > 0 {
					next.setSectionFloats(sectionLevel, float64(level+i+1))
				}
			}
			return nil
		},
	}
}

// largestChange returns a hospital's largest weighted change among the values that the study's range bounds.
func (p *Plan) largestChange(s state, t *update) (most float64) {
	at := 0
	for _, tensor := range p.Tensors {
		if tensor.hasStudyRange() {
			change, factor, _ := p.summand(s, t, tensor, at)
			most = max(most, factor*change.largest())
		}
		at += tensor.Size()
	}
	return most
}
