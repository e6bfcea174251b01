package nnet

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// Summary is the standardisation of one variable by itself, for a model that a program trains. A number takes the two sums of
// standardise.go, or its share of the noisy sum of private_setup.go. A category takes the counts of its levels.
type Summary struct{ *table.Variable }

const (
	keySummaryFirst  = "summary moments" // the count and design.Moments of a number, or the counts of a category's levels
	keySummarySecond = "summary squares" // the sum of a number's scaled values, and of their squares
)

func (s Summary) spans() []design.Span { return []design.Span{design.SpanOf(s.Range[0], s.Range[1])} }

func (s Summary) roughScale(state engine.State) design.Scale {
	return design.Scales(s.spans(), state[keySummaryFirst][1:], state.Scalar(keySummaryFirst))[0]
}

// Step returns the next sum, over rows that have a value.
func (s Summary) Step(state engine.State) engine.Step {
	switch isFirst := state[keySummaryFirst] == nil; {
	case isFirst && s.Levels != nil:
		return engine.StoreCounts(keySummaryFirst, len(s.Levels), func(rows *table.Table) []float64 {
			counts := make([]float64, len(s.Levels))
			for _, level := range rows.Columns[s.Name] {
				counts[int(level)]++
			}
			return counts
		})

	case isFirst:
		return engine.Step{
			Len: 3,
			Local: func(rows *table.Table) []float64 {
				return append([]float64{float64(rows.Rows)}, design.Moments(s.spans(), design.AsColumn(rows.Columns[s.Name]))...)
			},
			Apply: func(state engine.State, sum []float64) (engine.State, error) {
				if engine.CheckCounts(sum[:1]) != nil || sum[0] < 2 {
					return nil, engine.ErrBadSum
				}
				return state.With(keySummaryFirst, sum...), nil
			},
		}

	case s.Levels == nil && state[keySummarySecond] == nil:
		return engine.Store(keySummarySecond, 2, func(rows *table.Table) []float64 {
			sums := make([]float64, 2)
			scale := s.roughScale(state)
			for _, x := range rows.Columns[s.Name] {
				z := scale.Standardise(x)
				sums[0] += z
				sums[1] += z * z
			}
			return sums
		})
	}
	return engine.Step{}
}

// Result is empty, since no reader asks this question: see Figures.
func (Summary) Result(engine.State) result.Answer { return result.Answer{} }

// Reveals says what the sums show.
func (Summary) Reveals() string {
	return "The average and the spread, or how many patients have each level."
}

// Figures describe a variable over the rows that have a value. With differential privacy each patient counts as one row.
type Figures struct {
	Count  float64   `json:"count"`
	Mean   float64   `json:"mean"`
	SD     float64   `json:"sd"`               // with the divisor n − 1
	Counts []float64 `json:"counts,omitempty"` // of a category's levels, in place of Mean and SD

	// With differential privacy, SE is the standard error that the noise gives Mean, or each of Counts. IsRough says that the noise is
	// large beside a count, the standard deviation or the variance.
	SE      float64 `json:"se,omitempty"`
	IsRough bool    `json:"rough,omitempty"`
}

// Figures reads the state after the last step.
func (s Summary) Figures(state engine.State) Figures {
	if s.Levels != nil {
		return Figures{Count: num.Sum(state[keySummaryFirst]), Counts: state[keySummaryFirst]}
	}

	rows := state.Scalar(keySummaryFirst)
	scale := s.roughScale(state)
	sums := state[keySummarySecond]
	mean, sd := meanAndSD(sums[0], sums[1], rows)
	return Figures{Count: rows, Mean: scale.Center + float64(scale.Spread*mean), SD: scale.Spread * sd * math.Sqrt(rows/(rows-1))}
}

// NoisySize returns the length of a row's part in the noisy sum, and a bound on the square of its norm.
func (s Summary) NoisySize() (length int, square float64) {
	if s.Levels != nil {
		return len(s.Levels), 1
	}
	return 3, 3
}

// NoisyPart returns a row's part: an indicator of its level, or 1, u and 2u² − 1 for a number at the position u in its range. A missing
// value has zeros.
func (s Summary) NoisyPart(value float64) []float64 {
	length, _ := s.NoisySize()
	part := make([]float64, length)
	switch {
	case math.IsNaN(value):
	case s.Levels != nil:
		part[int(value)] = 1
	default:
		u := s.spans()[0].Position(value)
		part[0] = 1
		part[1] = u
		part[2] = 2*u*u - 1
	}
	return part
}

// NoisyFigures reads the sum of these parts, of which each value has noise with that standard deviation. Programs divide by counts and
// standard deviations, so all of them are positive. The figures are rough if a count or the variance is within minSignal standard errors
// of zero, or the standard deviation within as many standard errors of the mean.
func (s Summary) NoisyFigures(sum []float64, noise float64) (f Figures) {
	if s.Levels != nil {
		for _, count := range sum {
			f.Counts = append(f.Counts, max(count, noise, 1))
		}
		f.Count = num.Sum(f.Counts)
		f.SE = noise
		f.IsRough = slices.Min(f.Counts) < minSignal*noise
		return f
	}

	f.Count = max(sum[0], noise, 1)
	meanNoise := noise / f.Count
	mean, variance, isResolved := shrinkMoments(sum[1]/f.Count, sum[2]/f.Count, meanNoise)
	span := s.spans()[0]
	f.Mean = span.Middle + float64(span.Half*mean)
	f.SD = span.Half * math.Sqrt(variance)

	// The mean is a ratio of two noisy sums, and the delta method gives its standard error.
	f.SE = span.Half * meanNoise * math.Sqrt(1+float64(mean*mean))
	f.IsRough = !isResolved || variance < minSignal*noiseOfVariance(mean, meanNoise) || f.SD < minSignal*f.SE
	return f
}
