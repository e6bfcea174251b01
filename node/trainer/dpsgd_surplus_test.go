package trainer

import (
	"errors"
	"math"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/privacy"
	"consilium/protocol"
)

func encodeWithSurplus(t *testing.T, p *Plan, encoded []byte, hospital, surplus int, sums clippedSums) protocol.Vector {
	t.Helper()
	s, err := p.decodeState(encoded)
	require.NoError(t, err)
	_, blocks := p.layout(s)
	v, err := encodeBlocks(blocks, &update{hospital: hospital, surplus: surplus, examples: 10_000, clippedSums: &sums})
	require.NoError(t, err)
	return v
}

// At every surplus one patient costs what was charged and hardly less, no word overflows, and the sum decodes to the same step.
func TestTheScaleOfARoundFitsItsSurplus(t *testing.T) {
	const parties = 100
	p := privatePlan(t, func(p *Plan) {
		p.Parties = parties
		p.Clip = 1
		p.EvaluateEvery = 1
	})
	state := p.initialState(make([]byte, 4*p.Size()))
	for range 2 {
		state = privateRound(t, p, state, 1.5, 1, 2, 3)
	}
	before, err := p.Result(state)
	require.NoError(t, err)

	for _, surplus := range []int{0, 1, 2, 10, parties - 3} {
		noise := privacy.Width * math.Sqrt(float64(p.dp.Noises+surplus))
		one := encodeWithSurplus(t, p, state, 1, surplus, clippedSums{[]float64{0.6, 0.8}, []float64{1, 0}})[parties:]
		z := noise / math.Hypot(float64(one[0]), float64(one[1]))
		charged := p.dp.Charge.Multiplier
		if !(z >= charged && z <= 1.01*charged) {
			t.Errorf("surplus %d: the noise is %v times a patient's gradient, and %v is charged", surplus, z, charged)
		}
		atFloor := float64(p.dp.metrics.Sensitivity+1) / (privacy.Width * math.Sqrt(float64(p.dp.Noises)))
		if share := float64(one[2]) / noise / atFloor; !(share <= 1 && share >= 0.99) {
			t.Errorf("surplus %d: a test patient has %v times the weight that is charged", surplus, share)
		}

		huge := clippedSums{[]float64{1e30, -1e30}, []float64{1e30, 0}}
		if v := encodeWithSurplus(t, p, state, 1, surplus, huge); max(slices.Max(v), -slices.Min(v))+privacy.Most > p.Limit() {
			t.Errorf("surplus %d: a word exceeds the limit", surplus)
		}

		var sum protocol.Vector
		n := 3 + surplus
		for hospital := 1; hospital <= n; hospital++ {
			share := clippedSums{[]float64{9000 / float64(n), 0}, []float64{3000, 7000}}
			sum = addWithNoise(t, p, sum, encodeWithSurplus(t, p, state, hospital, surplus, share), [32]byte{byte(hospital)})
		}
		next, err := p.Apply(state, sum)
		require.NoError(t, err)
		after, err := p.Result(next)
		require.NoError(t, err)
		number, lastSet, err := p.PrivateStep(next)
		require.NoError(t, err)

		step := float32At(after.Model, 0) - float32At(before.Model, 0)
		if !(math.Abs(step+0.6) <= 0.01) || !(math.Abs(after.Metrics["loss"]-1.5) <= 0.01) || number != 4 || lastSet != n {
			t.Errorf("surplus %d: a step of %v, the metrics %v, and sum %d after %d hospitals", surplus, step, after.Metrics, number, lastSet)
		}
	}
}

func TestSumsOfRelease040StayAtTheFloor(t *testing.T) {
	p := privatePlan(t, nil)
	unit := p.presenceUnit()
	start := p.initialState(nil)
	next, err := p.Apply(start, protocol.Vector{unit, firstLevel * unit, unit, 0, 1e6})
	require.NoError(t, err)
	if _, lastSet, err := p.PrivateStep(next); lastSet != 0 || err != nil {
		t.Errorf("the last set is %d (%v)", lastSet, err)
	}

	if _, err := p.Apply(start, protocol.Vector{unit, 3 * unit, 3 * unit, 0, 1e6}); !errors.Is(err, model.ErrFalseUpdate) {
		t.Errorf("a sum of different scales: %v", err)
	}
}

func TestAForgedStepOutsideThePrivateTrainingIsRefused(t *testing.T) {
	p := privatePlan(t, nil)
	encoded := p.initialState(nil)
	state{head: encoded}.setHead(headStep, math.MaxUint64)
	if _, _, err := p.PrivateStep(encoded); err == nil {
		t.Error("step −1 is accepted")
	}
}
