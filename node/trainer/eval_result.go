package trainer

import (
	"context"
	"maps"
	"math"
	"slices"

	"consilium/model/curve"
)

// EvaluateResult lets the program evaluate the model that a state keeps as its result, on this hospital's test examples. The point
// has no metrics if the hospital has no such examples. It enters no sum.
func (t *Trainer) EvaluateResult(encoded []byte) (curve.Point, error) {
	course, err := t.Course(encoded)
	if err != nil {
		return curve.Point{}, err
	}
	s, _ := t.decodeState(encoded) // Course has decoded it
	if t.Rule == (curve.Rule{}) {  // a plan that chooses no model keeps the latest
		return t.evaluateModel(s, course.Round(), course.Last)
	}
	return t.evaluateModel(s, course.Chosen, course.Best)
}

// EvaluateKept is EvaluateResult for both models of a state that keeps two, by ascending round. It returns none where a hospital would
// abstain from a vote on a model that it has missed: with own tensors, a training loop of the program's own, or differential privacy.
func (t *Trainer) EvaluateKept(encoded []byte) (points []curve.Point, err error) {
	course, err := t.Course(encoded)
	if err != nil || course.Other == nil || !t.Fit() || t.dp != nil || slices.ContainsFunc(t.Local, Tensor.isOwn) {
		return nil, err
	}
	s, _ := t.decodeState(encoded) // Course has decoded it

	models := map[int][]byte{course.Chosen: course.Best, course.OtherRound: course.Other}
	for _, round := range slices.Sorted(maps.Keys(models)) {
		point, err := t.evaluateModel(s, round, models[round])
		if err != nil {
			return nil, err
		}
		points = append(points, point)
	}
	return points, nil
}

// ownAUCs returns the AUC of each binary outcome on this hospital's test examples.
func (t *Trainer) ownAUCs(answer *update) (all []curve.OwnAUC) {
	for outcome, metric := range t.AUCMetrics() {
		scores, labels := t.labelled(answer, outcome)
		all = append(all, curve.MeasureAUC(t.Metrics[metric], scores, labels, t.cfg.countTestPatients())...)
	}
	return all
}

func (t *Trainer) evaluateModel(s state, modelRound int, model []byte) (curve.Point, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.cfg.Limit, errRoundTimeout)
	defer cancel()

	// A frame is numbered by the round that would train from its model, which is one after the round that led to it.
	round := roundHeader{Type: "round", Round: modelRound + 1, Evaluate: true, Joint: s.metrics(t.Metrics)}
	round.Seed, round.Entropy = t.secrets.roundSeeds(round.Round)
	answer, err := t.request(ctx, s, model, round)
	if err != nil {
		return curve.Point{}, err
	}

	point := curve.Point{Round: modelRound, Tested: int(answer.testExamples), Metrics: map[string]float64{}, AUC: t.ownAUCs(answer)}
	for i, value := range answer.metrics {
		if point.Tested > 0 && !math.IsNaN(value) && !math.IsInf(value, 0) {
			point.Metrics[t.Metrics[i]] = value
		}
	}

	point.Weights = map[string]float64{}
	for i, weight := range answer.metricWeights {
		if weight != 1 {
			point.Weights[t.Metrics[i]] = weight
		}
	}
	return point, nil
}
