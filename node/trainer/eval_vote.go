package trainer

import (
	"context"
	"fmt"
	"math"
	"slices"

	"consilium/model"
	"consilium/model/curve"
	"consilium/protocol"
)

// If a model was evaluated over another set of hospitals than the best one, its evaluation ends with a vote: see [curve.Search]. The
// figures that a hospital compares stay in its measurement, and never enter the shared state.

// ownFigure is the rule's metric of one round's model, on this hospital's test examples.
type ownFigure struct {
	Round int
	Value float64
}

func (set *metricSet) isVote() bool { return set.Against != "" }

// callVote adds a vote to an evaluation that has summed all its metrics, if it needs one and has not had it.
func (p *Plan) callVote(next state, e *evaluation) {
	hospitals := p.selectionSet(e)
	if hospitals == nil || e.Sets[len(e.Sets)-1].isVote() {
		return
	}

	value := next.sectionFloats(sectionMeasured)[1+slices.Index(p.Metrics, p.Rule.Metric)]
	if !math.IsNaN(value) && p.search(next).NeedsVote(curve.Evaluation{Set: numbersOf(hospitals)}) {
		e.Sets = append(e.Sets, metricSet{Hospitals: hospitals, Against: digest(next.section(sectionBestModel))})
	}
}

// voteBlock sums the ballots, and ends the evaluation.
func (p *Plan) voteBlock(e *evaluation) block {
	return block{
		length: curve.BallotLength,
		encode: func(t *update, v protocol.Vector) error {
			for i, x := range p.Rule.Ballot(p.ruleMetric(t.metrics), t.best.Value) {
				v[i] = int64(x)
			}
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			tally, err := curve.TallyOf([]float64{float64(sum[0]), float64(sum[1])}, len(e.set().Hospitals))
			if err != nil {
				return model.ErrFalseUpdate
			}
			p.publishEvaluation(next, e, tally)
			return nil
		},
	}
}

// ruleMetric picks the metric that chooses the model. It is NaN if a hospital lacks it.
func (p *Plan) ruleMetric(metrics []float64) float64 {
	if i := slices.Index(p.Metrics, p.Rule.Metric); i >= 0 && i < len(metrics) {
		return metrics[i]
	}
	return math.NaN()
}

// canVote reports whether a hospital has its own figures of both models, on enough test examples.
func (p *Plan) canVote(t *update) bool {
	return t.testExamples >= p.minExamples(t) && t.best != nil && !math.IsNaN(t.best.Value) && !math.IsNaN(p.ruleMetric(t.metrics))
}

// figureOf returns the figure that a measurement has of a round's model, or nil.
func (t *Trainer) figureOf(m *measurement, round int) *ownFigure {
	switch {
	case m != nil && m.Round == round:
		return &ownFigure{round, t.ruleMetric(m.Metrics)}
	case m != nil && m.Best != nil && m.Best.Round == round:
		return m.Best
	}
	return nil
}

// vote returns this hospital's ballot, or nil to abstain. A hospital that was offline when the best model was evaluated evaluates it
// now. It abstains instead if it has own tensors, which do not exist for that round, or if the program has its own training loop,
// which need not expect an earlier model.
func (t *Trainer) vote(s state, m *measurement) (protocol.Vector, error) {
	best := t.figureOf(m, s.sectionInt(sectionBest))
	if best == nil && t.Fit() && !slices.ContainsFunc(t.Local, Tensor.isOwn) {
		var err error
		if best, err = t.evaluateBest(s); err != nil {
			return nil, fmt.Errorf("evaluate the best model for a vote: %w%s", err, t.logHint())
		}
	}
	return t.encode(s, &update{testExamples: m.Tested, metrics: m.Metrics, best: best, hospital: t.cfg.Number})
}

// evaluateBest lets the program evaluate the best model, and adds the figure to the latest measurement.
func (t *Trainer) evaluateBest(s state) (*ownFigure, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.cfg.Limit, errRoundTimeout)
	defer cancel()

	best := s.sectionInt(sectionBest)
	// A frame is numbered by the round that would train from its model, which is one after the round that led to it.
	round := roundHeader{Type: "round", Round: best + 1, Evaluate: true, Joint: s.metrics(t.Metrics)}
	round.Seed, round.Entropy = t.secrets.roundSeeds(round.Round)
	answer, err := t.request(ctx, s, s.section(sectionBestModel), round)
	if err != nil {
		return nil, err
	}

	m := *t.readMeasurement()
	m.Best = &ownFigure{best, t.ruleMetric(answer.metrics)}
	t.storeMeasurement(&m)
	return m.Best, nil
}
