package dp

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// Noise is the same in every direction, so a noisy regression first standardises and whitens its columns. Errors in these scales
// cost precision and cause no bias.

const (
	maxScalings = 3 // sums of means and variances
	windowWidth = 4 // standard deviations on either side of the mean that the next of these sums resolves
)

// windows returns the interval to which each column is clipped in the coming sum of scales, with the outcome of a linear model
// last. The first time these are the declared ranges.
func (f Regression) windows(state engine.State) []design.Span {
	windows := f.Spans()
	if state[keyScalings] == nil {
		return windows
	}

	scales := scalesOf(state)
	for j, w := range windows {
		if half := windowWidth * scales[j].Spread; half < w.Half && !f.isLevel(j) {
			windows[j] = design.Span{Middle: scales[j].Center, Half: half}
		}
	}
	return windows
}

func (f Regression) isLevel(column int) bool {
	return column < len(f.Design.Columns) && f.Design.Columns[column].IsLevel()
}

// scalesSum adds up 1, each column's position u in its window, and 2u² − 1 for the columns that are no indicators. All entries lie
// within ±1, so the sensitivity is the root of their number.
func (f Regression) scalesSum(state engine.State) *BoundedSum {
	windows := f.windows(state)
	length := 1
	for j := range windows {
		length++
		if !f.isLevel(j) {
			length++
		}
	}

	each := func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, 0, length)
		for i, x := range f.Design.Matrix(rows, len(f.Design.Columns)) {
			vector = append(vector[:0], 1)
			for j, w := range windows {
				value := rows.Columns[f.Outcome.Name][i]
				if j < len(x) {
					value = x[j]
				}
				u := w.Position(value)
				vector = append(vector, u)
				if !f.isLevel(j) {
					vector = append(vector, 2*u*u-1)
				}
			}
			add(vector)
		}
	}
	return &BoundedSum{Length: length, Share: scalesShare, Sensitivity: math.Sqrt(float64(length)), Each: each}
}

// learnScales stores the mean and standard deviation of each column. A variance that noise hides is replaced by the size of that
// noise, and the sum is repeated with a narrower window.
func (f Regression) learnScales(state engine.State, values []float64, sd float64) engine.State {
	// Noise could make this sum's own count tiny or negative, so the earlier count bounds it from below.
	n := max(values[0], state.Scalar(keyCount)/2)
	meanNoise := sd / n
	rest := values[1:]
	resolved := true

	var scales []design.Scale
	for j, w := range f.windows(state) {
		mean := min(1, max(-1, rest[0]/n))

		// An indicator's position is ±1, so its variance follows from its mean.
		variance := max(1-float64(mean*mean), 2*meanNoise, 0.01)
		rest = rest[1:]
		if !f.isLevel(j) {
			variance = float64((rest[0]/n+1)/2) - float64(mean*mean)
			rest = rest[1:]

			// The noise of the mean enters its square, and that of n both.
			floor := float64(meanNoise * (1 + float64(2*math.Abs(mean))))
			variance = max(variance, floor)
			// A repetition is of no use if the variance stands out from its noise, or if windowWidth standard deviations fill the window
			// already.
			resolved = resolved && (variance > 2*floor || variance > 1.0/(windowWidth*windowWidth))
		}
		scales = append(scales, design.Scale{Center: w.Middle + float64(w.Half*mean), Spread: w.Half * math.Sqrt(variance)})
	}

	scalings := state.Scalar(keyScalings) + 1
	state = withScales(state, scales).With(keyScalings, scalings)
	if resolved || scalings == maxScalings {
		state = state.With(keyScaled, 1)
	}
	return state
}

// withScales stores the centre and the spread of each column.
func withScales(state engine.State, scales []design.Scale) engine.State {
	var values []float64
	for _, s := range scales {
		values = append(values, s.Center, s.Spread)
	}
	return state.With(keyScales, values...)
}

// scalesOf is the inverse of withScales.
func scalesOf(state engine.State) (scales []design.Scale) {
	for pair := range slices.Chunk(state[keyScales], 2) {
		scales = append(scales, design.Scale{Center: pair[0], Spread: pair[1]})
	}
	return scales
}

// scaledBy returns the model with the stored scales.
func (f Regression) scaledBy(state engine.State) fit.ScaledModel {
	return f.WithScales(scalesOf(state))
}

// centred returns an outcome minus its mean, within ±1, and the unit in which that is measured.
func (f Regression) centred(state engine.State, outcome float64) (value, unit float64) {
	if !f.Linear {
		return outcome - state.Scalar(keyRate), 1
	}
	return min(1, max(-1, outcome/usualClip)), usualClip
}

// momentsSum adds up the weighted products of the standardised columns with each other and with the outcome.
func (f Regression) momentsSum(state engine.State) *BoundedSum {
	k := f.size()
	bound := state.Scalar(keyRowBound)
	length := k + cholesky.TriangleLength(k)

	// weight·‖x‖² ≤ bound and |y| ≤ 1, so each of the two parts has a norm of at most bound.
	each := func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, 0, length)
		f.eachRow(state, rows, func(x []float64, weight, outcome float64) {
			y, _ := f.centred(state, outcome)
			add(appendOuter(num.AppendMultiple(vector, weight*y*math.Sqrt(bound), x), weight, x))
		})
	}
	return &BoundedSum{Length: length, Share: momentsShare, Sensitivity: math.Sqrt2 * bound, Each: each}
}

// learnMoments stores the matrix that whitens rows, and the starting weights: those of least squares, or one Newton step from
// the logistic model with an intercept alone.
func (f Regression) learnMoments(state engine.State, values []float64, sd float64) engine.State {
	k := f.size()
	moments := symmetric(values[k:], k, 1)
	// The first moment is the total of the Mallows weights. The earlier count keeps noise from making it tiny or negative.
	n := max(moments[0], state.Scalar(keyCount)/4)
	moments[0] = n

	// Shrinking towards the identity by the size of the noise keeps the matrix positive definite.
	whitening := make([]float64, len(moments))
	for ridge := math.Sqrt(float64(k)) * sd; ; ridge *= 2 {
		for i, m := range f.withRidge(moments, ridge) {
			whitening[i] = m / (n + ridge)
		}
		if c := f.factor(whitening); c.Dependent == nil {
			// A barely definite matrix would stretch some direction without bound. So its inverse has to be smaller than if all its
			// eigenvalues were half the ridge.
			if _, frobenius := inverseNorms(c); frobenius*ridge < 2*math.Sqrt(float64(k))*(n+ridge) {
				break
			}
		}
	}

	// In whitened columns the least squares solution is the mean of y·x. The factors of momentsSum are undone.
	_, unit := f.centred(state, 0)
	weights := num.Multiple(unit/math.Sqrt(state.Scalar(keyRowBound))/n, f.factor(whitening).Forward(values[:k]))
	rate := state.Scalar(keyRate)
	if !f.Linear {
		weights = damped(num.Multiple(1/(rate*(1-rate)), weights))
		weights[0] += num.RoughLog(rate) - num.RoughLog(1-rate)
	}
	return state.With(keyWhitening, whitening...).With(fit.KeyWeights, weights...)
}

// withRidge returns a symmetric matrix plus a multiple of the identity.
func (f Regression) withRidge(upper []float64, ridge float64) []float64 {
	upper = slices.Clone(upper)
	for i := range f.size() {
		upper[cholesky.Triangle(f.size(), i, i)] += ridge
	}
	return upper
}
