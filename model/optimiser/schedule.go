package optimiser

import "math"

// Schedule varies the learning rate over a training. The zero value keeps it constant.
type Schedule struct {
	Steps  int  // of the whole training
	Warmup int  // the first steps, over which the rate rises linearly to its full value
	Cosine bool // after them it falls along half a cosine wave (Loshchilov and Hutter, 2017)
}

// Factor returns the multiplier of the rate in step n, from 1 to Steps. It is never 0, so no step is wasted: the cosine would reach 0
// one step after the last, like PyTorch's CosineAnnealingLR.
func (s Schedule) Factor(n int) float64 {
	switch {
	case n <= s.Warmup:
		return float64(n) / float64(s.Warmup)
	case !s.Cosine:
		return 1
	}

	// (1 + cos πt) / 2 = sin²(π(1 − t)/2), which keeps its relative precision as it approaches 0.
	remaining := float64(s.Steps-n+1) / float64(s.Steps-s.Warmup)
	root := sin(float64(math.Pi / 2 * remaining))
	return float64(root * root)
}

// sin sums the Taylor series by Horner's rule. For |x| ≤ π/2 the first omitted term is below 10⁻²⁰.
func sin(x float64) float64 {
	sum := 1.0
	for k := 22.0; k > 0; k -= 2 {
		sum = 1 - float64(sum*x*x)/(k*(k+1))
	}
	return float64(x * sum)
}
