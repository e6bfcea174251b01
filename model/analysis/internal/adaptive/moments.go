package adaptive

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"

	"consilium/model/cholesky"
)

// minRidge is added to the ridge that the noise sets.
const minRidge = 0.02

// secondMoments sums the upper triangle of xxᵀ. Entries off the diagonal count √2 times, which makes the vector's norm ‖x‖².
func (f Fit) secondMoments() Sum {
	k := f.columns()
	usual := 1.0 // the expected ‖x‖²
	for j, variance := range f.variances() {
		usual += float64(variance * square(f.widths[j]))
	}
	for _, s := range f.shapes {
		usual += square(shapeSD * s.width)
	}

	vector := func(row, v []float64) {
		x := f.design(row)
		for i := range k {
			v[0] = x[i] * x[i]
			floats.ScaleTo(v[1:k-i], math.Sqrt2*x[i], x[i+1:])
			v = v[k-i:]
		}
	}
	return Sum{Length: cholesky.TriangleLength(k), bound: usual, vector: vector, learn: (*Fit).takeMoments}
}

// takeMoments stores the moments with a ridge of the size of their noise, and starts the descent.
func (f *Fit) takeMoments(r revealed) {
	k := f.columns()
	noisy := newMatrix(k)
	for i := range k {
		noisy[i][i] = r.values[cholesky.Triangle(k, i, i)] / r.patients
		for j := i + 1; j < k; j++ {
			noisy[i][j] = r.values[cholesky.Triangle(k, i, j)] / math.Sqrt2 / r.patients
			noisy[j][i] = noisy[i][j]
		}
	}

	// Noise makes some eigenvalues negative, and these become 0.
	values, vectors := eigen(noisy)
	f.ridge = math.Sqrt(float64(k))*r.noise/r.patients + minRidge
	f.moments = make([]float64, cholesky.TriangleLength(k))
	whitened := 0.0 // the expected squared norm of a whitened row
	for e, value := range values {
		value = max(value, 0)
		whitened += value / (value + f.ridge)
		for i, x := range vectors[e] {
			for j := i; j < k; j++ {
				f.moments[cholesky.Triangle(k, i, j)] += float64(value * x * vectors[e][j])
			}
		}
	}
	f.usualNorm = math.Sqrt(max(whitened, 0.3/(1+f.ridge)))

	f.iterate = make([]float64, f.outputs()*k)
	f.velocity = f.iterate
	f.average = f.iterate
}

// whitening returns the Cholesky factor of the moments with their ridge. Its Forward whitens a row, whose first value stays a constant, and
// its Solve turns the weights of whitened rows into those of the features.
func (f Fit) whitening() *cholesky.Factors {
	k := f.columns()
	ridged := slices.Clone(f.moments)
	for i := range k {
		ridged[cholesky.Triangle(k, i, i)] += f.ridge
	}
	return cholesky.Factor(ridged, k, 0, func(float64) float64 { return 0 })
}
