package trainer

import (
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
)

// absoluteError is a training under that loss. The mean outcome has a loss of 5, and a constant c one of 4 + |c − 3|.
type absoluteError struct {
	losses, outputs []float64 // by round: of the model, and its mean
	patience        int
	answering       int // hospitals that answer the requests
}

// play returns the report, and the constants whose loss was asked for.
func (a absoluteError) play(t *testing.T) (r curve.Report, asked []float64) {
	f := newJudged(t, constantMeasured, "loss")
	f.plan.options.MeanOutput = 1
	f.plan.Rule = curve.Rule{Metric: "loss", Least: true, Patience: a.patience}
	f.plan.Rounds = len(a.losses) - 1

	for f.report().End == curve.Running {
		s, _ := f.plan.decodeState(f.state)
		request := f.plan.outputRequest(s)
		f.round(func(k int, model []byte) *update {
			round := min(s.modelRound(), f.plan.Rounds)
			answer := &update{examples: 100, values: floats(float32At(model, 0) + 1), testExamples: int64(100 * k),
				metrics: []float64{a.losses[round]}, constant: []float64{5}}
			switch {
			case request == nil || k > a.answering:
			case request.Mean == nil:
				answer.meanOutput = []float64{a.outputs[round] + float64(k-3)} // the weighted mean of k is 3
			default:
				answer.meanOutput = []float64{4 + math.Abs(request.Mean[0]-3)}
				asked = append(asked, request.Mean[0])
			}
			return answer
		})
	}
	return f.report(), slices.Compact(asked)
}

func TestAResultIsComparedWithItsMeanOutput(t *testing.T) {
	for name, c := range map[string]struct {
		absoluteError
		asked []float64
		want  string
	}{
		"sound":             {absoluteError{[]float64{7, 3.9, 3.8, 3.7}, []float64{0, 3, 3, 3}, 0, 4}, []float64{3}, ""},
		"the median":        {absoluteError{[]float64{7, 3.98, 4.5, 5}, []float64{0, 3, 3.5, 4}, 0, 4}, []float64{3}, "gives 4.000"},
		"stopped early":     {absoluteError{[]float64{7, 4, 5, 5, 5, 5}, []float64{0, 3, 4, 4, 4, 4}, 2, 4}, []float64{3}, "no better"},
		"a wrong offset":    {absoluteError{[]float64{7, 6, 5.5, 5.4}, []float64{0, 0, 0, 0}, 0, 4}, []float64{0}, "gives 5.000"},
		"two evaluations":   {absoluteError{[]float64{7, 4}, []float64{0, 3}, 0, 4}, []float64{0}, unjudged},
		"too few hospitals": {absoluteError{[]float64{7, 3.9, 3.8}, []float64{0, 3, 3}, 0, 2}, nil, unjudged},
	} {
		r, asked := c.play(t)
		wantFlaw(t, name, r, c.want)
		if !slices.Equal(asked, c.asked) {
			t.Errorf("%s: the loss of %v is summed, want that of %v", name, asked, c.asked)
		}
	}
}

func TestAPrivateTrainingSumsNoMeanOutput(t *testing.T) {
	p := privatePlan(t, func(p *Plan) { p.options.MeanOutput = 1 })
	s, err := p.decodeState(p.initialState(nil))
	require.NoError(t, err)
	s.setHead(headStep, uint64(p.Rounds+1))
	if !p.evaluates(s) || p.outputRequest(s) != nil {
		t.Error("a private training asks for an exact figure, or does not evaluate its last model")
	}
}

// With counts near 100, the Poisson loss is about −360, and a good model gains a thousandth of that.
func TestAPoissonLossIsJudgedByItsDeviance(t *testing.T) {
	for loss, want := range map[float64]string{-360.3: "", -360.003: "hardly better"} {
		f := newJudged(t, constantMeasured, "loss")
		f.plan.options.Corrections = []string{rawOutcome}
		wantFlaw(t, "Poisson", f.finish(func(state, int) *update {
			return &update{testExamples: 100, metrics: []float64{loss}, constant: []float64{-360}}
		}), want)
	}
}

func TestAProgramWithoutScoresIsToldWhatToReturn(t *testing.T) {
	r := newJudged(t, "", "loss", "dice").finish(func(state, int) *update { return &update{testExamples: 50, metrics: []float64{0.2, 1e-6}} })
	wantFlaw(t, "segmentation", r, unjudged)
	if !strings.Contains(r.Text(), `returns "scores" and "labels"`) {
		t.Error(r.Text())
	}
}
