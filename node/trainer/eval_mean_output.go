package trainer

import (
	"encoding/json"
	"math"
	"slices"
)

// Which constant is best depends on the loss: the median under an absolute error, other frequencies under class weights. A model that
// has learned nothing has found that constant, so a result is compared with the loss of its own mean output.
//
// Evaluations sum the mean output, in which no outcome enters. One that may be the last sums instead the loss of predicting the best
// model's mean output for everybody. Both need the bundle's key mean_output, and neither is summed under differential privacy.

// maxMeanOutputs bounds that key, which is the number of the model's outputs.
const maxMeanOutputs = 1000

// sectionMeanOutputs holds a meanOutputs, as JSON.
const sectionMeanOutputs = "mean outputs"

// meanOutput is the mean of one model's outputs over the test examples.
type meanOutput struct {
	Round  int // of training, that led to the model
	Values []float64
}

// outputLoss is the loss of predicting the mean output of a round's model for each of so many test examples.
type outputLoss struct {
	Round, Tested int
	Loss          float64
}

// meanOutputs has those of the best model and of the latest one, and the latest loss. Each may be nil.
type meanOutputs struct {
	Best, Latest *meanOutput
	Judged       *outputLoss
}

func (s state) meanOutputs() (m meanOutputs) {
	_ = json.Unmarshal(s.section(sectionMeanOutputs), &m) // without the section it is empty
	if m.Latest != nil && (s.section(sectionBestModel) == nil || m.Latest.Round == s.sectionInt(sectionBest)) {
		m.Best = m.Latest
	}
	return m
}

// outputRequest asks a program for the mean of its outputs on the test examples or, given the joint mean, for the loss of that.
type outputRequest struct {
	Mean []float64 `json:"mean"`
}

// outputRequest returns nil unless the evaluation that follows a state sums such a figure.
func (p *Plan) outputRequest(s state) *outputRequest {
	if p.options.MeanOutput == 0 || p.dp != nil || p.Validate || !p.evaluates(s) {
		return nil
	}

	m := s.meanOutputs()
	mayBeLast := !p.trains(s) || p.Rule.Patience > 0 && p.search(s).Since+1 >= p.rule(s).Patience
	if mayBeLast && m.Best != nil && (m.Judged == nil || m.Judged.Round != m.Best.Round) {
		return &outputRequest{m.Best.Values}
	}
	return &outputRequest{}
}

// What a metricSet sums of the answers to an outputRequest.
const (
	sumsMeanOutput = "mean"
	sumsOutputLoss = "loss"
)

func (r *outputRequest) sums() string {
	if r.Mean == nil {
		return sumsMeanOutput
	}
	return sumsOutputLoss
}

// outputLength returns how many numbers an answer has.
func (o options) outputLength(sums string) int {
	if sums == sumsOutputLoss {
		return 1
	}
	return o.MeanOutput
}

// hasMeans reports whether a hospital has answered with so many means, on enough examples and with totals that fit the sum.
func (p *Plan) hasMeans(t *update, means []float64, length int) bool {
	isTooLarge := func(mean float64) bool { return !(math.Abs(mean*float64(t.testExamples)) < maxTotal) }
	return len(means) == length && t.testExamples >= p.minExamples(t) && !slices.ContainsFunc(means, isTooLarge)
}

// meanOutputBlock averages the answers over the test examples.
func (p *Plan) meanOutputBlock(e *evaluation) block {
	sums := e.set().Output
	if sums == "" {
		return block{}
	}

	part := func(t *update) []float64 {
		totals := []float64{float64(t.testExamples)}
		for _, mean := range t.meanOutput {
			totals = append(totals, float64(t.testExamples)*mean)
		}
		return totals
	}
	return realsBlock(1+p.options.outputLength(sums), part, func(next state, totals []float64) {
		tested := max(totals[0], 1)
		means := totals[1:]
		for i := range means {
			means[i] /= tested
		}

		m := next.meanOutputs()
		if sums == sumsMeanOutput {
			m.Latest = &meanOutput{Round: e.Round, Values: means}
		} else if m.Best != nil {
			m.Judged = &outputLoss{Round: m.Best.Round, Loss: means[0], Tested: int(min(tested, math.MaxInt32))}
		}
		encoded, _ := json.Marshal(m) // all its numbers are finite
		next.setSection(sectionMeanOutputs, encoded)
	})
}
