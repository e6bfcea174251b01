package trainer

import (
	"context"
	"math"

	"consilium/internal/base/curve"
)

// EvaluateResult lets the program evaluate the model that a state keeps as its result, on this hospital's test examples. The point
// has no metrics if the hospital has no such examples. It enters no sum.
func (t *Trainer) EvaluateResult(encoded []byte) (curve.Point, error) {
	course, err := t.Course(encoded)
	if err != nil {
		return curve.Point{}, err
	}
	s, _ := t.decodeState(encoded) // Course has decoded it

	t.mu.Lock()
	defer t.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.cfg.Limit, errRoundTimeout)
	defer cancel()

	// A frame is numbered by the round that would train from its model, which is one after the round that led to it.
	round := roundHeader{Type: "round", Round: course.Chosen + 1, Evaluate: true, Joint: s.metrics(t.Metrics)}
	round.Seed, round.Entropy = t.secrets.roundSeeds(round.Round)
	answer, err := t.request(ctx, s, course.Best, round)
	if err != nil {
		return curve.Point{}, err
	}

	point := curve.Point{Round: course.Chosen, Tested: int(answer.testExamples), Metrics: map[string]float64{}}
	for i, value := range answer.metrics {
		if point.Tested > 0 && !math.IsNaN(value) && !math.IsInf(value, 0) {
			point.Metrics[t.Metrics[i]] = value
		}
	}
	return point, nil
}
