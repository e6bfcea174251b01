package model

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"consilium/model/privacy"
)

// Products that enter the shared state are wrapped in float64(…), which forbids fused multiply-add; see the package comment.

// Private makes a study (ε, δ)-differentially private for each patient. Every hospital adds noise from [privacy.AddNoise] to each sum.
type Private struct {
	Epsilon float64
	Delta   float64

	// Noises is the number of hospitals whose noise is in every opened sum, and cannot be subtracted. It is the smallest set
	// without the hospitals that are dishonest or collude.
	Noises int
}

// A private study takes few, large steps by default, since more would divide the budget among more sums.
const (
	privateRounds = 10
	privateRate   = 1.5
)

// scaleShare is the share of round 0 in a study's cost. The training rounds share the rest. Test rows belong to other patients,
// so the evaluation may cost them as much again.
const scaleShare = 0.2

// Cost returns ρ of the study for each patient, in the training or the test part.
func (p Private) Cost() float64 { return privacy.Rho(p.Epsilon, p.Delta) }

// Check refuses settings that give no useful guarantee.
func (p Private) Check() error {
	switch {
	case !(p.Epsilon >= 0.01 && p.Epsilon <= 100):
		return fmt.Errorf("privacy: epsilon = %v is out of range: it must be from 0.01 (strong protection) to 100 "+
			"(practically none)", p.Epsilon)
	case !(p.Delta > 0 && p.Delta <= 0.001):
		return fmt.Errorf("privacy: delta = %v is out of range: the probability that the guarantee fails must be above 0 and at most "+
			"0.001, such as 1e-5", p.Delta)
	case p.Noises < 1:
		return errors.New("privacy: no hospital's noise is sure to be in every sum: raise smallest_set, or tolerate fewer dishonest " +
			"hospitals")
	}
	return nil
}

// validate also refuses the trainers and models for which no bound on one patient's influence is implemented, or useful.
func (p Private) validate(settings Training, kind string) error {
	if err := p.Check(); err != nil {
		return err
	}
	switch {
	case settings.Trainer == "newton":
		return errors.New("privacy: trainer newton sums products of all columns, which would need too much noise: use fedsgd")
	case settings.Trainer != "fedsgd":
		return fmt.Errorf("privacy: one patient's effect on an update of trainer %s is unbounded: use fedsgd", settings.Trainer)
	case kind == "linear":
		return errors.New("privacy: model linear does not support differential privacy; logistic and mlp do")
	}
	return nil
}

// noisy holds the Gaussian mechanisms of a private program. The noise has a fixed width in integers, so a mechanism's cost is set by
// its sensitivity: the integer norm to which one patient's contribution is scaled.
type noisy struct {
	scale       int64 // sensitivity of round 0, which standardises the features
	gradient    int64 // of a step of training
	test        int64 // of the evaluation
	codec       Codec
	scaleLength int     // values in the sum of round 0
	longest     float64 // clipping norm of a patient's moments in round 0
	noise       float64 // standard deviation of the noise on their sum, in the same unit
}

// newNoisy divides the study's ρ among its sums, and turns each share into the sensitivity that the fixed noise allows.
func newNoisy(plan Plan) *noisy {
	cost := plan.Private.Cost()
	noises := plan.Private.Noises
	n := &noisy{
		scale:    privacy.Bound(float64(cost*scaleShare), noises),
		gradient: privacy.Bound(float64(cost*(1-scaleShare))/float64(plan.Rounds), noises),
		test:     privacy.Bound(cost, noises),
	}

	// The evaluation has the largest sensitivity. A hospital's word is at most that for each of its rows, plus the largest noise.
	n.codec = Codec{Range: float64(plan.Task.MaxRows)*float64(n.test) + privacy.Most, Parties: plan.Hospitals}

	// Round 0 sums a count, and x and x² of each numeric feature. All hospitals add noise, so the variances add up.
	numbers := len(slices.DeleteFunc(slices.Clone(plan.Task.Features), func(f Feature) bool { return f.Kind == Category }))
	n.scaleLength = 1 + 2*numbers
	// A patient's vector is 1 for the count, then x and x² in [−1, 1]. This norm leaves 1/10 of squared length for each feature, not the 2
	// of the worst case: unusual patients are clipped, and the noise, which is proportional to the norm, stays small.
	n.longest = math.Sqrt(1 + float64(numbers)/10)
	n.noise = math.Sqrt(float64(plan.Hospitals)) * privacy.Width / float64(n.scale) * n.longest
	return n
}

// step adapts a step to a private program, and returns it unchanged if n is nil. Round 0 sums the moments, training the clipped
// gradients, and the evaluation two values (see testContribution).
func (n *noisy) step(s Step, weights int) Step {
	if n == nil {
		return s
	}
	s.Noisy = true
	s.Codec = n.codec
	s.Length = map[string]int{StepStandardise: n.scaleLength, StepTrain: weights, StepEvaluate: 2}[s.Name]
	return s
}

// noisyUpdate returns this hospital's vector before its noise. It clips each row's contribution alone, so that it depends on no
// other patient.
func (p *Program) noisyUpdate(step Step, s State, rows *Dataset) []float64 {
	sum := make([]int64, step.Length)
	switch step.Name {
	case StepStandardise:
		for i := range rows.Rows() {
			privacy.Add(sum, p.moments(rows.Row(i)), p.noisy.longest, p.noisy.scale)
		}
	case StepTrain:
		design := s.Standardiser.Design(rows)
		gradient := make([]float64, step.Length)
		for i := range rows.Rows() {
			x := design.X
			x.Rows = 1
			x.Data = x.Data[i*x.Stride : (i+1)*x.Stride]
			p.model.Gradient(gradient, s.Weights, Design{X: x, Y: design.Y[i : i+1]})
			// Each patient's gradient is clipped to the norm 1.
			privacy.Add(sum, gradient, 1, p.noisy.gradient)
		}
	default:
		scores, labels := p.Predict(s, rows)
		for i, y := range labels {
			privacy.Add(sum, p.testContribution(scores[i], y), 1, p.noisy.test)
		}
	}

	vector := make([]float64, len(sum))
	for i, u := range sum {
		vector[i] = float64(u)
	}
	return vector
}

// testContribution returns a test patient's vector, of norm at most 1. For a binary label it marks the prediction as right or wrong.
// For a number it is (1, e²)/√2, where e is the error in units of the label's range, clipped to 1.
func (p *Program) testContribution(score, y float64) []float64 {
	switch {
	case !p.plan.Task.Label.Binary():
		e := min(1, math.Abs(score-y)/p.label.span)
		return []float64{math.Sqrt2 / 2, math.Sqrt2 / 2 * e * e}
	case (score >= 0) == (y == 1):
		return []float64{1, 0}
	}
	return []float64{0, 1}
}

// applyNoisy returns the state after a sum with noise. Like that of Apply, it has the same bits on every machine.
func (p *Program) applyNoisy(step Step, s State, sum []float64) (State, error) {
	switch step.Name {
	case StepStandardise:
		unit := p.noisy.longest / float64(p.noisy.scale)
		for i := range sum {
			sum[i] *= unit
		}
		s.Standardiser = p.noisyScale(sum)
		return s, nil
	case StepTrain:
		// The trainer expects the number of rows first. A private round does not sum it, and uses the noisy count of round 0.
		vector := append(make([]float64, 0, 1+len(sum)), float64(s.Standardiser.Rows))
		for _, x := range sum {
			vector = append(vector, x/float64(p.noisy.gradient))
		}
		return p.trainer.Apply(s, vector)
	}

	// The evaluation: undo the scaling of testContribution. Noise can make a count negative.
	first := max(0, sum[0]/float64(p.noisy.test))
	second := max(0, sum[1]/float64(p.noisy.test))
	if p.plan.Task.Label.Binary() {
		s.Metrics = &Metrics{Rows: int64(first + second)}
		if first+second > 0 {
			s.Metrics.Accuracy = new(first / (first + second))
		}
		return s, nil
	}

	s.Metrics = &Metrics{Rows: int64(first * math.Sqrt2)}
	if first > 0 {
		s.Metrics.MSE = new(second / first * p.label.span * p.label.span)
	}
	return s, nil
}

// moments returns a patient's part in round 0: 1, each number scaled from its declared range to −1 to 1, and the squares of
// these.
func (p *Program) moments(row []float64) []float64 {
	m := []float64{1}
	var squares []float64
	column := 0
	for _, f := range p.plan.Task.Features {
		if f.Kind == Category {
			column += len(f.Levels) - 1
			continue
		}
		x := (row[column] - f.Min - (f.Max-f.Min)/2) / ((f.Max - f.Min) / 2)
		m = append(m, x)
		squares = append(squares, x*x)
		column++
	}
	return append(m, squares...)
}

// noisyScale makes a standardiser from the noisy sum of moments. The more noise there is, the nearer a mean comes to the middle of the
// declared range, and a standard deviation to a twelfth of that range. One-hot columns are mapped to −1 and 1.
func (p *Program) noisyScale(sum []float64) *Standardiser {
	rows := max(sum[0], 3*p.noisy.noise) // a divisor: keep it clear of the noise
	z := &Standardiser{Rows: int64(rows)}
	numbers := sum[1 : 1+len(sum)/2]
	squares := sum[1+len(sum)/2:]
	for _, f := range p.plan.Task.Features {
		if f.Kind == Category {
			for range f.Levels[1:] {
				z.Mean = append(z.Mean, 0.5)
				z.SD = append(z.SD, 0.5)
			}
			continue
		}

		// On the scale from −1 to 1, the prior of the mean is 0 ± 1/4, and that of the variance (1/6)² ± 1/16. The floor on the
		// variance keeps noise from making a standard deviation tiny, which would inflate the feature.
		half := (f.Max - f.Min) / 2
		mean := PosteriorMean(numbers[0]/rows, p.noisy.noise/rows, 0, 1./4)
		variance := PosteriorMean(squares[0]/rows-float64(mean*mean), p.noisy.noise/rows, 1./36, 1./16)
		z.Mean = append(z.Mean, f.Min+half+float64(mean*half))
		z.SD = append(z.SD, half*math.Sqrt(max(1./256, variance)))
		numbers = numbers[1:]
		squares = squares[1:]
	}
	return z
}

// PosteriorMean shrinks a noisy measurement towards the mean of a normal prior.
func PosteriorMean(measured, noiseSD, priorMean, priorSD float64) float64 {
	a, b := float64(priorSD*priorSD), float64(noiseSD*noiseSD)
	return (float64(measured*a) + float64(priorMean*b)) / (a + b)
}
