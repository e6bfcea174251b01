package trainer

import (
	"math"

	"consilium/model/curve"
)

// roundsPerEpoch returns the rounds in which consilium.fit passes once over the examples of all hospitals.
func (p *Plan) roundsPerEpoch(s state) int {
	if p.dp != nil {
		return int(min(math.Ceil(1/p.dp.Sampling), maxRounds))
	}
	return p.batchesIn(s.sectionInt(sectionPass), p.Batch)
}

// rule returns the plan's rule with its patience in evaluations. A script's is in epochs, which differ from evaluations with
// evaluate_every or differential privacy.
func (p *Plan) rule(s state) curve.Rule {
	rule := p.Rule
	if rule.InEpochs {
		every := p.evaluationInterval(s.sectionInt(sectionPass))
		epoch := p.roundsPerEpoch(s)
		if p.dp != nil && p.Sampling == 0 && !p.Loop.PrivatePatience {
			epoch = maxRounds
		}
		rule.Patience = (rule.Patience*epoch-1)/every + 1
		rule.InEpochs = false
	}
	return rule
}

// history is what consilium.fit returns: the learning curve of the results, by epoch.
type history struct {
	Epochs  int                        `json:"epochs"`  // that were begun
	Kept    int                        `json:"kept"`    // the epoch of the result, from 1; 0 is the untrained model
	Metrics map[int]map[string]float64 `json:"metrics"` // of the epochs that have an evaluation
}

// historyOf gives each epoch the figures of its last evaluation, or those of the result if that is of this epoch.
func (p *Plan) historyOf(s state, c *Course) *history {
	length := p.roundsPerEpoch(s)
	epochOf := func(round int) int { return (round + length - 1) / length }

	h := &history{Epochs: epochOf(c.Round()), Kept: epochOf(c.Chosen), Metrics: map[int]map[string]float64{}}
	for _, point := range c.Points {
		epoch := epochOf(point.Round)
		followsResult := epoch == h.Kept && point.Round > c.Chosen
		if epoch > 0 && len(point.Metrics) > 0 && !followsResult {
			h.Metrics[epoch] = point.Metrics
		}
	}
	return h
}
