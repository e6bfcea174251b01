package describe

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// SampleMoments are the size, the mean and the unbiased variance of a sample.
type SampleMoments struct{ N, Mean, Variance float64 }

// pooledMoments returns the sample of all groups together.
func pooledMoments(samples []SampleMoments) (all SampleMoments) {
	squares := 0.0
	for _, s := range samples {
		all.N += s.N
		all.Mean += s.N * s.Mean
	}

	all.Mean /= all.N
	for _, s := range samples {
		if s.N > 1 {
			squares += (s.N - 1) * s.Variance
		}
		squares += s.N * (s.Mean - all.Mean) * (s.Mean - all.Mean)
	}
	all.Variance = squares / (all.N - 1)
	return all
}

// anova returns the p values of the one-way analysis of variance, with equal and with unequal variances (Welch 1951, Biometrika 38,
// 330; R's oneway.test). Both are undefined if a group has fewer than two patients.
func anova(samples []SampleMoments) (equal, welch result.Number) {
	var between, within, weights, mean float64
	all := pooledMoments(samples)
	k := float64(len(samples))
	for _, s := range samples {
		if s.N < 2 {
			return engine.Undefined, engine.Undefined
		}
		between += s.N * (s.Mean - all.Mean) * (s.Mean - all.Mean)
		within += (s.N - 1) * s.Variance
		weights += s.N / s.Variance
		mean += s.N / s.Variance * s.Mean
	}

	equal = fit.FTail(between/(k-1)/(within/(all.N-k)), k-1, all.N-k)

	// Welch's test weights each group by n/variance. correction is his Λ/(k² − 1), with Λ = Σ (1 − w/Σw)²/(n − 1).
	mean /= weights
	var f, correction float64
	for _, s := range samples {
		w := s.N / s.Variance
		f += w * (s.Mean - mean) * (s.Mean - mean) / (k - 1)
		correction += (1 - w/weights) * (1 - w/weights) / (s.N - 1) / (k*k - 1)
	}

	return equal, fit.FTail(f/(1+2*(k-2)*correction), k-1, 1/(3*correction))
}

// StandardisedMeanDifference returns the difference of two means, b minus a, in units of the root of their average variance.
func StandardisedMeanDifference(a, b SampleMoments) result.Number {
	return result.Number((b.Mean - a.Mean) / math.Sqrt((a.Variance+b.Variance)/2))
}

// StandardisedDifference returns the standardised difference of a category between two groups with the counts a and b: the Mahalanobis
// distance between their proportions, without the first level, under the mean of their multinomial covariances (Yang, Dalton 2012, SAS
// Global Forum 335).
func StandardisedDifference(a, b []float64, v *table.Variable) result.Number {
	k := len(v.Levels) - 1
	shares := make([]float64, k)
	var covariance []float64
	for i := range k {
		p, q := a[i+1]/num.Sum(a), b[i+1]/num.Sum(b)
		shares[i] = q - p
		covariance = append(covariance, (p*(1-p)+q*(1-q))/2)
		for j := i + 1; j < k; j++ {
			covariance = append(covariance, -(p*a[j+1]/num.Sum(a)+q*b[j+1]/num.Sum(b))/2)
		}
	}
	u := fit.Factorise(covariance, k).Forward(shares)
	return result.Number(math.Sqrt(cholesky.Dot(u, u)))
}

// withPatients leaves out empty groups.
func withPatients(samples []SampleMoments) []SampleMoments {
	return slices.DeleteFunc(slices.Clone(samples), func(s SampleMoments) bool { return s.N == 0 })
}
