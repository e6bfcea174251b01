package trainer

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"consilium/model"
	"consilium/node/internal/gate"
	"consilium/protocol"
)

// Totals behind a gate are fixed-point numbers. Those of one hospital are below maxTotal, so that the sum of 256 fits 63 bits.
const (
	fraction = 20 // fractional bits
	maxTotal = 1 << (63 - 8 - fraction)
)

// readMetrics returns a program's metrics in the order of the bundle. One that is missing or null is NaN: an AUC, for example, is
// undefined where all test examples have one class.
func (p *Plan) readMetrics(text json.RawMessage, tested int64) ([]float64, error) {
	given := map[string]*float64{}
	if len(text) > 0 && json.Unmarshal(text, &given) != nil {
		return nil, errors.New("metrics are names with numbers")
	}

	all := make([]float64, len(p.Metrics))
	for i, name := range p.Metrics {
		if all[i] = math.NaN(); given[name] != nil && tested > 0 {
			all[i] = *given[name]
		}
	}
	return all, nil
}

// fewest returns how many examples an update or a metric must rest on. A program that counts steps does not say, and needs one.
func (p *Plan) fewest(t *trained) int64 {
	if t.steps {
		return 1
	}
	return int64(max(p.Smallest, 1))
}

// evaluates reports whether the step after a state evaluates the model that it begins with.
func (p *Plan) evaluates(s state) bool {
	every := p.evaluationInterval(s.count(sectionPass))
	return len(p.Metrics) > 0 && (s.modelRound()%every == 0 || !p.trains(s))
}

// evaluationInterval returns after how many rounds of training a model is evaluated, if all hospitals have so many examples.
func (p *Plan) evaluationInterval(examples int) int {
	if p.EvaluateEvery == 0 && p.Fit() { // once a pass
		round := p.Batch * p.LocalSteps
		return max((examples+round-1)/round, 1)
	}
	return max(p.EvaluateEvery, 1)
}

// metricBlocks returns a block for each metric, or none in a step that does not evaluate.
func (p *Plan) metricBlocks(s state) []block {
	if !p.evaluates(s) {
		return nil
	}

	blocks := []block{{apply: func(next state, _ protocol.Vector) error {
		next.put(2, 0)
		next.setNumbers(sectionEvaluated, 1)
		next.set(sectionGroups, nil)
		for i := range p.Metrics {
			next.putMetric(i, math.NaN())
		}
		return nil
	}}}
	for i, name := range p.Metrics {
		if p.Scores && name == metricAUC {
			blocks = append(blocks, p.aucBlock(s, i))
		} else {
			blocks = append(blocks, p.meanBlock(s, i))
		}
	}
	if p.Classes > 0 {
		blocks = append(blocks, p.confusionBlock(s))
	}
	return blocks
}

// meanBlock averages metric i over the test examples of the hospitals that have it.
func (p *Plan) meanBlock(s state, i int) block {
	g := gate.Gate{Parties: p.Parties, Threshold: p.SmallestSet, Values: 2}
	part := func(t *trained) []float64 {
		if t.tested < p.fewest(t) {
			return nil
		}
		return []float64{float64(t.tested), t.metrics[i] * float64(t.tested)}
	}

	return gatedBlock(s, g, fmt.Sprint("metric ", i), part, func(next state, totals []float64, contributors []int) {
		if totals != nil && totals[0] >= 1 {
			p.reveal(next, i, totals[1]/totals[0], totals[0], contributors)
		}
	})
}

// reveal sets metric i, which rests on so many test examples of these hospitals.
func (p *Plan) reveal(next state, i int, value, tested float64, contributors []int) {
	next.putMetric(i, value)
	next.put(2, max(next.word(2), uint64(min(tested, math.MaxInt32))))

	if p.Metrics[i] == p.Rule.Metric {
		p.noteTestSet(next, contributors)
	}
}

// gatedBlock sums values that not every hospital has, and reveals their totals only if the gate's threshold of hospitals in the
// sum have them. part returns nil for a hospital without values, and take gets nil totals from a gate that stays closed.
func gatedBlock(s state, g gate.Gate, name string, part func(*trained) []float64, take func(state, []float64, []int)) block {
	return block{
		length: g.Length(),
		encode: func(t *trained, v protocol.Vector) error {
			if values := fixedPoint(part(t)); values != nil && (t.keys != nil || g.Threshold < 2) {
				g.Seal(v, t.keys, fmt.Sprintf("step %d, %s", s.step(), name), values)
			}
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			opened, contributors, err := g.Open(sum)
			if err != nil {
				return model.ErrFalseUpdate
			}

			var totals []float64
			for _, x := range opened {
				totals = append(totals, math.Ldexp(float64(x), -fraction))
			}
			take(next, totals, contributors)
			return nil
		},
	}
}

// fixedPoint encodes values. It returns nil if one is NaN, or too large.
func fixedPoint(values []float64) (encoded []int64) {
	for _, x := range values {
		if !(math.Abs(x) < maxTotal) {
			return nil
		}
		encoded = append(encoded, int64(math.RoundToEven(x*(1<<fraction))))
	}
	return encoded
}
