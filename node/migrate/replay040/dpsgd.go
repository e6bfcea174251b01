package replay040

import (
	"math"
	"slices"

	"consilium/model/privacy"
)

// This file is release 0.4.0's form of dpsgd_sum.go in package trainer.

// maxNoise is the largest absolute value that the sampler of release 0.4.0 could draw. It combined samples up to 427 in two steps
// x₁ + m·x₂, with m = 15 and m = 200 (see gaussian.go in package privacy).
const maxNoise = 427 * 16 * 201

// calibrate returns the noise of release 0.4.0, which set no part of δ aside for the error of the sampler. With a large ε and a small
// δ its multiplier is lower than today's.
func calibrate(s privacy.Settings) (*privacy.SGD, error) {
	sgd, err := privacy.Calibrate(s)
	if err != nil {
		return nil, err
	}

	const grid = 1000 // the multiplier is a multiple of 1/grid
	for lower, steps := sgd.Charge, math.Round(sgd.Charge.Multiplier*grid)-1; steps > 0; steps-- {
		if lower.Multiplier = steps / grid; privacy.Compose(s.Delta, lower) > s.Epsilon {
			break
		}
		sgd.Charge = lower
	}
	return sgd, nil
}

// privateStep applies a round under differential privacy: who is present, and then the count, or the gradient and the metrics.
func (r *round) privateStep() error {
	sgd, err := calibrate(*r.Privacy)
	if err != nil {
		return err
	}
	present := r.takeHospitals(maxNoise*int64(r.Parties) + 1) // a present hospital's word exceeds any sum of noise
	r.next.setFloats("hospitals", float64(len(present)))

	if r.s.step() == 0 {
		// The count is a vector of one value, to which a patient adds 1.
		scale, err := sgd.SetupScale(1, 1)
		r.next.setWord(headExamples, uint64(scale.Count(r.take(1)[0], len(present))))
		return err
	}
	if r.trains() {
		if err := r.noisyGradient(sgd); err != nil {
			return err
		}
		r.addPoint()
	}
	if r.evaluates() {
		return r.noisyMetrics(sgd, present)
	}
	return nil
}

// noisyGradient reads the noisy sum of the clipped gradients, divides it by the expected size of the batch, and takes the joint step
// against it. Tied weights share their words.
func (r *round) noisyGradient(sgd *privacy.SGD) error {
	sums, length := map[string][]int64{}, 0
	for _, t := range r.Tensors {
		if t.TiedTo != "" {
			sums[t.Name] = sums[t.TiedTo]
		} else if t.Weight {
			sums[t.Name], length = r.take(t.Size), length+t.Size
		}
	}
	scale, err := sgd.GradientScale(length)
	if err != nil {
		return err
	}

	at, step, batch := 0, r.jointStep(), float64(sgd.Sampling*float64(r.s.examples()))
	for _, t := range r.Tensors {
		for i, word := range sums[t.Name] {
			step(at+i, -scale.Decode(word)/batch)
		}
		at += t.Size
	}
	return nil
}

// noisyMetrics reads the noisy means of the metrics that have a range. Their budget is divided among ⌈Rounds/EvaluateEvery⌉
// evaluations.
func (r *round) noisyMetrics(sgd *privacy.SGD, present []int) (err error) {
	var bounded privacy.Metrics
	if r.MetricRanges != nil {
		if bounded, err = sgd.Metrics(r.MetricRanges, (r.Rounds+r.EvaluateEvery-1)/r.EvaluateEvery); err != nil {
			return err
		}
	}
	means, patients := bounded.Means(r.take(bounded.Length), len(present))

	metrics := slices.Repeat([]float64{math.NaN()}, len(r.Metrics))
	for i, name := range r.Metrics {
		if k := slices.Index(r.Bounded, name); k >= 0 {
			metrics[i] = means[k]
		}
	}
	if exhausted := r.record(r.s.modelRound(), r.s.model, patients, metrics, present); exhausted && r.trains() {
		r.stopAt(r.s.modelRound(), r.s.model)
	}
	return nil
}
