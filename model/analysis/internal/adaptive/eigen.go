package adaptive

import "math"

const (
	maxSweeps = 30
	// negligible is the size of an entry off the diagonal that is left as it is. The moments are about 1, and have far more noise.
	negligible = 1e-10
)

func newMatrix(order int) [][]float64 {
	m := make([][]float64, order)
	for i := range m {
		m[i] = make([]float64, order)
	}
	return m
}

// eigen returns the eigenvalues and the eigenvectors of a symmetric matrix, which it overwrites. It uses the cyclic Jacobi method (Golub
// and Van Loan, Matrix Computations, 8.5), since LAPACK's results depend on the processor.
func eigen(a [][]float64) (values []float64, vectors [][]float64) {
	vectors = newMatrix(len(a))
	for i := range a {
		vectors[i][i] = 1
	}

	for range maxSweeps {
		if !sweep(a, vectors) {
			break
		}
	}

	for i := range a {
		values = append(values, a[i][i])
	}
	return values, vectors
}

// sweep rotates each entry off the diagonal to 0 in turn, and reports whether any needed that.
func sweep(a, vectors [][]float64) (rotated bool) {
	for p := range a {
		for q := p + 1; q < len(a); q++ {
			if !(math.Abs(a[p][q]) > negligible) {
				continue
			}
			rotated = true

			tau := (a[q][q] - a[p][p]) / (2 * a[p][q])
			tangent := math.Copysign(1, tau) / (math.Abs(tau) + math.Sqrt(1+square(tau)))
			cosine := 1 / math.Sqrt(1+square(tangent))
			rotate := func(x, y float64) (float64, float64) {
				return cosine * (x - float64(tangent*y)), cosine * (y + float64(tangent*x))
			}

			for _, m := range [...][][]float64{a, vectors} {
				first, second := m[p], m[q][:len(m[p])]
				for i := range first {
					first[i], second[i] = rotate(first[i], second[i])
				}
			}
			for _, row := range a {
				row[p], row[q] = rotate(row[p], row[q])
			}
		}
	}
	return rotated
}
