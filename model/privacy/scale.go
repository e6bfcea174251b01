package privacy

import (
	"fmt"
	"math"
)

// This file has the fixed-point encodings of the sums of [SGD]. Products are wrapped in float64(…), which keeps them from being fused
// with an addition, so that all hospitals get the same bits.

// Scale is the fixed point of a sum of clipped vectors. A hospital adds its patients' vectors in floating point, encodes the sum,
// and adds the noise of [AddNoise]. With or without any one patient, its encoded sums are at most Sensitivity apart.
type Scale struct {
	Length      int     // of the vectors
	Norm        float64 // to which a patient's vector is clipped
	Sensitivity int64   // Euclidean, in integers

	unit float64 // integers for a value of 1
}

const (
	// floatSlack is the share of the sensitivity that is set aside for the errors of clipping and adding in floating point.
	floatSlack = 1.0 / 1024
	// maxAligned is the number of a hospital's patients who can add their whole norm to one coordinate before it saturates.
	maxAligned = 1 << 20
)

// newScale sets √length of the sensitivity aside for rounding, which moves each of two neighbouring sums by at most half of that.
func newScale(sensitivity int64, length int, norm float64) (Scale, error) {
	rounding := math.Ceil(math.Sqrt(float64(length)))
	if float64(sensitivity) < 2*rounding {
		return Scale{}, fmt.Errorf("privacy: with this much noise, rounding a sum of %d values would destroy most of its signal: "+
			"raise epsilon, lower rounds or sampling, or train fewer weights", length)
	}

	unit := float64((float64(sensitivity)-rounding)*(1-floatSlack)) / norm
	return Scale{Length: length, Norm: norm, Sensitivity: sensitivity, unit: unit}, nil
}

// Add adds one patient's vector to a sum, shortened to Norm if it is longer. A vector that is not finite counts as zero.
func (s Scale) Add(sum, vector []float64) {
	square := 0.0
	for _, x := range vector {
		square += x * x
	}
	if !(square <= math.MaxFloat64) {
		return
	}

	factor := s.Norm / max(s.Norm, math.Sqrt(square))
	for i, x := range vector {
		sum[i] += x * factor
	}
}

// Encode rounds a hospital's sum to integers. A coordinate saturates rather than overflows, which brings two sums no further apart.
func (s Scale) Encode(sum []float64) []int64 {
	// Limit includes the noise, which is added later and needs up to Most.
	words := make([]int64, len(sum))
	most := float64(s.Limit() - Most)
	for i, x := range sum {
		words[i] = int64(math.RoundToEven(max(-most, min(most, x*s.unit))))
	}
	return words
}

// Limit returns the largest magnitude of one hospital's word, with its noise.
func (s Scale) Limit() int64 { return s.Sensitivity*maxAligned + Most }

// Decode returns the value of a word of a revealed sum, with the same bits on every machine.
func (s Scale) Decode(word int64) float64 { return float64(word) / s.unit }

// Noise returns the standard deviation of a decoded value of a sum over so many hospitals.
func (s Scale) Noise(hospitals int) float64 { return Width * math.Sqrt(float64(hospitals)) / s.unit }

// Count decodes a word to which each patient has added 1. The result is a divisor, so it is at least 1 and at least the standard
// deviation of its noise.
func (s Scale) Count(word int64, hospitals int) float64 {
	return math.Round(max(s.Decode(word), s.Noise(hospitals), 1))
}

// Metrics averages bounded values over the test patients. A value at the fraction u of its range enters the sum as the pair
// (u, 1−u), so that each metric has a noisy count of the patients for whom it is defined.
type Metrics struct {
	Scale
	Ranges [][2]float64
}

// minSignal is how many standard deviations of its noise a count must reach for a mean to be stated.
const minSignal = 3

// AddPatient adds one patient's values to a sum of Length numbers. A value is clipped to its range, and NaN is left out.
func (m Metrics) AddPatient(sum, values []float64) {
	for i, r := range m.Ranges {
		if u := max(0, min(1, (values[i]-r[0])/(r[1]-r[0]))); !math.IsNaN(u) {
			sum[2*i] += u
			sum[2*i+1] += 1 - u
		}
	}
}

// Means decodes a sum over so many hospitals, with the same bits on every machine. A mean is NaN if the noise hides its patients.
// patients is the largest noisy count behind any other.
func (m Metrics) Means(sum []int64, hospitals int) (means []float64, patients int) {
	for i, r := range m.Ranges {
		mean := math.NaN()
		count := m.Decode(sum[2*i] + sum[2*i+1])

		// The count is the sum of two noisy words, hence √2.
		if count >= max(1, minSignal*math.Sqrt2*m.Noise(hospitals)) {
			mean = r[0] + float64((r[1]-r[0])*max(0, min(1, m.Decode(sum[2*i])/count)))
			patients = max(patients, int(math.Round(count)))
		}
		means = append(means, mean)
	}
	return means, patients
}

// StandardError returns that of the noise in mean i of [Metrics.Means], by the delta method, with the same bits on every machine. It has
// no meaning for a mean that is NaN.
func (m Metrics) StandardError(sum []int64, i, hospitals int) float64 {
	count := m.Decode(sum[2*i] + sum[2*i+1])
	u := max(0, min(1, m.Decode(sum[2*i])/count))
	return (m.Ranges[i][1] - m.Ranges[i][0]) * m.Noise(hospitals) * math.Sqrt(float64(u*u)+float64((1-u)*(1-u))) / count
}
