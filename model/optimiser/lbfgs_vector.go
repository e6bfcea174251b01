package optimiser

import "math"

// gonum has these operations too, but the order of its sums and its use of fused multiply-add depend on the processor.

func dot(a, b []float64) (sum float64) {
	for i := range a {
		sum += float64(a[i] * b[i])
	}
	return sum
}

func norm(a []float64) float64 { return math.Sqrt(dot(a, a)) }

// addScaled returns a + factor·b.
func addScaled(a []float64, factor float64, b []float64) []float64 {
	sum := make([]float64, len(a))
	for i := range a {
		sum[i] = a[i] + float64(factor*b[i])
	}
	return sum
}

func subtract(a, b []float64) []float64 { return addScaled(a, -1, b) }

func scale(factor float64, a []float64) []float64 {
	return addScaled(make([]float64, len(a)), factor, a)
}
