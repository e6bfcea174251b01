package privacy

import (
	"math"
	"slices"
)

// The accountant evaluates Rényi differential privacy at the integer orders from minOrder to maxOrder.
const (
	minOrder = 2
	maxOrder = 256
)

// Charge is what a study costs each patient, as a curve of Rényi differential privacy: the line αρ of the sums over all patients,
// plus the curve of Steps Gaussian sums over Poisson samples. The curves of several charges add up.
type Charge struct {
	Rho float64

	Steps      int
	Sampling   float64 // the probability q that a patient is in a sample
	Multiplier float64 // the standard deviation of the noise, in units of the sensitivity
}

// renyi returns the charge's Rényi divergence of an order.
func (c Charge) renyi(order int) float64 {
	divergence := float64(order) * c.Rho
	if c.Steps > 0 {
		divergence += float64(c.Steps) * sampledGaussian(c.Sampling, c.Multiplier, order)
	}
	return divergence
}

// sampledGaussian returns the Rényi divergence of one Gaussian sum with noise multiplier z over a Poisson sample of rate q,
//
//	ln Σₖ C(α, k) qᵏ (1−q)^(α−k) exp((k²−k)/2z²) / (α−1)
//
// (Mironov, Talwar, Zhang 2019, section 3.3). It holds for the discrete Gaussian as well: under a shift by integers its likelihood
// ratio has the same integer moments, and it has the symmetry that their Theorem 5 requires.
func sampledGaussian(q, z float64, order int) float64 {
	alpha := float64(order)
	if q == 1 {
		return alpha / (2 * z * z)
	}

	// The terms overflow, so they are summed by log-sum-exp. logBinomial is ln(C(α, k) qᵏ (1−q)^(α−k)), updated from k to k+1.
	logTerms := make([]float64, order+1)
	logBinomial := alpha * math.Log1p(-q)
	logOdds := math.Log(q / (1 - q))
	for i := range logTerms {
		k := float64(i)
		logTerms[i] = logBinomial + (k*k-k)/(2*z*z)
		logBinomial += logOdds + math.Log((alpha-k)/(k+1))
	}

	largest := slices.Max(logTerms)
	sum := 0.0
	for _, t := range logTerms {
		sum += math.Exp(t - largest)
	}
	return max(0, largest+math.Log(sum)) / (alpha - 1)
}

// Compose returns the ε of (ε, δ)-differential privacy that the charges come to together. It uses the conversion of [Epsilon], at
// every order if no charge has sampled steps, and at the integer orders from 2 to 256 otherwise.
func Compose(delta float64, charges ...Charge) float64 {
	rho := 0.0
	sampled := false
	for _, c := range charges {
		rho += c.Rho
		sampled = sampled || c.Steps > 0
	}
	if !sampled {
		return Epsilon(rho, delta)
	}

	epsilon := math.Inf(1)
	for order := minOrder; order <= maxOrder; order++ {
		alpha := float64(order)
		divergence := 0.0
		for _, c := range charges {
			divergence += c.renyi(order)
		}
		if divergence > epsilon { // it grows with the order
			break
		}
		epsilon = min(epsilon, divergence+math.Log1p(-1/alpha)-(math.Log(delta)+math.Log(alpha))/(alpha-1))
	}
	return max(0, epsilon)
}
