package mpc

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/glm"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// ClosedFit is a regression of which only the final result is revealed. Hospitals secret-share their rows, or for a linear model
// their cross-products, and all iterations run on the shares. Before that, only hospitals and patients are counted.
type ClosedFit struct {
	fit.Model
	inputs *design.Design // the centred columns, which are put on shares
}

// WithFit returns the state after the fit on shares. f is nil if no unique fit exists. The status Unfinished marks residuals that are
// too small for the fixed-point precision.
func (r ClosedFit) WithFit(state engine.State, f *Fitted) engine.State {
	own := engine.State{fit.KeyStatus: {fit.Diverged}}
	if f != nil && r.Linear && f.Residuals < minResidual*minResidual*state.Scalar(engine.KeyRows) {
		own = engine.State{fit.KeyStatus: {fit.Unfinished}}
	} else if f != nil {
		f = r.inOwnUnit(*f)
		own = engine.State{
			fit.KeyStatus:           {fit.Found},
			keyEstimates:            f.Estimates,
			keyCoefficientVariances: f.Variances,
			keyResiduals:            {f.Residuals},
		}
		for _, j := range f.Varying {
			own[keyVarying] = append(own[keyVarying], float64(j))
		}
	}

	return state.Join(fit.KeyModel, own)
}

// minResidual is the smallest standard deviation of the residuals, as a share of the outcome's range, for which the fixed point
// gives standard errors to a hundredth.
const minResidual = 1e-3

// inOwnUnit converts a fit of the centred outcome into one of the outcome divided by unit.
func (r ClosedFit) inOwnUnit(f Fitted) *Fitted {
	s := r.outcomeScale()
	if s.Center == 0 {
		return &f
	}

	times := s.Spread / r.unit()
	f.Estimates, f.Residuals = slices.Clone(f.Estimates), f.Residuals*times*times
	for i, j := range f.Varying {
		// Column 0 is the intercept, which takes the centre back.
		if f.Estimates[i] = float64(f.Estimates[i] * times); j == 0 {
			f.Estimates[i] += s.Center / r.unit()
		}
	}

	return &f
}

// outcomeScale brings the outcome of a linear model, less its offset, within ±1.
func (r ClosedFit) outcomeScale() design.Scale {
	s := design.SpanOf(r.Outcome.Range[0], r.Outcome.Range[1])
	// Only an outcome that is far from 0, such as a year, is centred. Its bound then shrinks by the centre.
	if !r.Linear || !design.FarFromZero(s) {
		return design.Scale{Center: 0, Spread: r.unit()}
	}

	return design.Scale{Center: s.Middle, Spread: r.unit() - math.Abs(s.Middle)}
}

// combine returns the matrix that turns the coefficients of the inputs into those of the formula's columns, both divided by their
// largest values. It is nil if no input is centred.
func (r ClosedFit) combine() [][]float64 {
	// Undo the scaling of the inputs, then their centring, and apply the scaling of the formula's columns.
	rows := make([][]float64, 1+len(r.Design.Columns))
	// The first span is the intercept's, whose column is 1.
	for j, s := range append([]design.Span{{Half: 1}}, r.inputs.Spans()...) {
		rows[j] = make([]float64, len(rows))
		rows[j][j] = 1 / largest(s)
	}
	if !r.inputs.Uncentre(rows) {
		return nil
	}

	for j, s := range r.Design.Spans() {
		for i := range rows {
			rows[1+j][i] *= largest(s)
		}
	}

	return rows
}

// MaxSharedValues is how many values of patients are put on shares: then each hospital of four sends 250 MB.
const MaxSharedValues = 250_000

// TooLarge reports whether a logistic regression of so many patients exceeds MaxSharedValues.
func (r ClosedFit) TooLarge(patients float64) bool {
	return !r.Linear && patients*float64(1+len(r.Design.Columns)) > MaxSharedValues
}

// OnShares returns the method that fits a regression on secret shares: all of it if closed, and else each Newton step. It returns
// any other method as it is.
func OnShares(m engine.Method, closed bool) engine.Method {
	r, ok := m.(glm.Regression)
	switch {
	case !ok:
		return m
	case closed:
		return &ClosedFit{r.Model, r.Design.Centred(false)}
	}

	shared := &StepwiseFit{Model: r.Model, formula: r.Design}
	shared.Design = r.Design.Centred(true)
	return shared
}

// IsSearching reports whether a fit on shares has not ended.
func IsSearching(state engine.State) bool {
	return state.Part(fit.KeyModel).Scalar(fit.KeyStatus) == fit.Searching
}

// largest is the largest value that a column can have. Columns are divided by it.
func largest(s design.Span) float64 {
	if top := math.Abs(s.Middle) + s.Half; top > 0 {
		return top
	}
	return 1
}

// unit returns the bound on the outcome minus its offset.
func (r ClosedFit) unit() float64 {
	if !r.Linear {
		return 1
	}
	unit := largest(design.SpanOf(r.Outcome.Range[0], r.Outcome.Range[1]))
	if o := r.Design.Offset; o != nil {
		unit += (o.High - o.Low) / 2
	}
	return unit
}

// Patients returns this hospital's input to a logistic regression.
func (r ClosedFit) Patients(rows *table.Table) Patients {
	p := Patients{
		Columns:  1 + len(r.Design.Columns),
		Values:   r.values(rows),
		Outcomes: rows.Columns[r.Outcome.Name],
		Strata:   r.Design.ByHospital,
		Combine:  r.combine(),
	}

	if r.Design.Offset != nil {
		p.Offsets = r.Design.Offsets(rows)
	}
	return p
}

// values returns the model matrix row by row, scaled to ±1.
func (r ClosedFit) values(rows *table.Table) (values []float64) {
	spans := r.inputs.Spans()
	for _, row := range r.inputs.Matrix(rows, len(spans)) {
		values = append(values, 1)
		for j, v := range row {
			values = append(values, clampUnit(v/largest(spans[j])))
		}
	}
	return values
}

// MomentBits is the number of fractional bits with which a column's sum of squares is exact over 2²⁵ patients.
const MomentBits = 14

const momentUnit = 1 << MomentBits

// eachPatient calls do with the columns and the outcome of each patient.
func (r ClosedFit) eachPatient(rows *table.Table, do func(x []float64)) {
	k, values, offsets := 1+len(r.Design.Columns), r.values(rows), r.Design.Offsets(rows)
	unit := r.outcomeScale()
	for i, y := range rows.Columns[r.Outcome.Name] {
		do(append(values[i*k:(i+1)*k:(i+1)*k], clampUnit(unit.Standardise(y-offsets[i]))))
	}
}

// Moments returns this hospital's input to a linear model, with the cross-products multiplied by scale.
func (r ClosedFit) Moments(rows *table.Table, scale float64) Moments {
	k := 1 + len(r.Design.Columns)
	size := k + 1

	// An intercept for each hospital is the same as centring the columns and the outcome within it.
	means := make([]float64, size)
	if r.Design.ByHospital && rows.Rows > 0 {
		means = num.InBlocks(rows.Rows, func(from, to int) []float64 {
			part := make([]float64, size)
			r.eachPatient(engine.RowRange(rows, from, to), func(x []float64) {
				for a, v := range x[1:] {
					part[1+a] += v / float64(rows.Rows)
				}
			})
			return part
		})
	}

	// Beside the cross-products, each column's sum and sum of squares are taken in whole numbers, in units of 2^(−2·MomentBits), so
	// that they are exact.
	sums := num.InBlocks(rows.Rows, func(from, to int) []float64 {
		part := make([]float64, size*size+2*k)
		products, whole := part[:size*size], part[size*size:]
		r.eachPatient(engine.RowRange(rows, from, to), func(x []float64) {
			for a := range x {
				x[a] -= means[a]
			}
			for a, v := range x {
				for b, w := range x {
					products[a*size+b] += v * w
				}
			}
			for j, v := range x[:k] {
				v = math.Round(v * momentUnit)
				whole[j], whole[k+j] = whole[j]+v*momentUnit, whole[k+j]+v*v
			}
		})

		return part
	})

	m := Moments{Size: size, Strata: r.Design.ByHospital, Combine: r.combine()}
	for i := range size * size {
		sums[i] *= scale
	}

	m.Factor = choleskyFactor(sums[:size*size], size)
	for j := range k {
		m.Sums, m.Squares = append(m.Sums, int64(sums[size*size+j])), append(m.Squares, int64(sums[size*size+k+j]))
	}
	return m
}

func clampUnit(v float64) float64 { return max(-1, min(1, v)) }

// Step sums nothing: the patients have been counted, and the fit runs on shares.
func (r ClosedFit) Step(engine.State) engine.Step { return engine.Step{} }

// Reveals counts the numbers in the result.
func (r ClosedFit) Reveals() string {
	count := 2 * len(r.Names())
	if r.Linear {
		count++
	}
	text := fmt.Sprintf("%s, and how precise that is: %d numbers. No step opens that leads there.", fit.RevealsCoefficients, count)
	if !r.Linear {
		text += " This takes seconds, and for 20,000 patients half a minute."
	}
	return text
}

// Result returns the coefficients, and for a linear model the residual standard deviation.
func (r ClosedFit) Result(state engine.State) result.Answer {
	own, n := state.Part(fit.KeyModel), state.Scalar(engine.KeyRows)
	parameters, first := float64(len(own[keyEstimates])), 0
	if r.Design.ByHospital {
		parameters, first = parameters+state.Scalar(engine.KeyStrata), 1
	}

	switch {
	case own.Scalar(fit.KeyStatus) == fit.Unfinished:
		return result.Answer{
			Refused: fmt.Sprintf("the residuals of %s are less than a thousandth of its range in the dictionary, which is "+
				"below the precision of reveal = \"answer\": narrow the range, or take reveal = \"coefficients\"", r.Outcome.Name),
		}
	case own.Scalar(fit.KeyStatus) != fit.Found:
		return result.Answer{Refused: "there is no unique fit, or a variable predicts some patients' outcomes almost perfectly: leave " +
			"variables out. With reveal = \"coefficients\" the answer names them" + r.Design.SingularityAdvice()}
	case r.Linear && parameters >= n:
		return result.Answer{Refused: fmt.Sprintf("too few patients: %v, for %v coefficients", n, parameters)}
	}

	a := result.Answer{Glance: map[string]result.Number{"nobs": result.Number(n), "df.residual": result.Number(n - parameters)}}
	df, variance, unit := 0.0, 1.0, r.unit()
	if r.Linear {
		df = n - parameters
		variance = own.Scalar(keyResiduals) / df
		a.Glance["sigma"] = result.Number(math.Sqrt(variance) * unit)
	}

	spans, factors := r.Design.Spans(), r.Design.FactorsOf(1+len(r.Design.Columns))
	for i, name := range r.Names() {
		// j counts the intercept as column 0, also where strata leave it out. size undoes the scaling of the outcome and of the
		// column.
		j := first + i
		at, size := slices.Index(own[keyVarying], float64(j)), unit
		if at < 0 {
			engine.AddNote(&a, fmt.Sprintf("%s has no estimate: it is the same in all patients.", name))
			a.Terms = append(a.Terms, fit.NewTerm(name, r.Ratio, math.NaN(), math.NaN(), 0))
			continue
		}

		if j > 0 {
			size /= largest(spans[j-1])
		}

		estimate := own[keyEstimates][at] * size
		if j == 0 {
			estimate -= r.Design.MiddleOffset()
		}
		a.Terms = append(a.Terms, fit.NewTerm(name, r.Ratio, estimate, math.Sqrt(own[keyCoefficientVariances][at]*variance)*size, df))
		a.Terms[i].Factors = factors[j]
	}

	if !r.Design.ByHospital {
		a.Model = r.Design.FittedModel(design.ScaleOf[r.Ratio], r.Outcome, a.Terms)
	}
	return a
}

// Patients is documented as analysis.Patients, which converts to it.
type Patients struct {
	Columns  int
	Values   []float64
	Outcomes []float64
	Offsets  []float64
	Strata   bool
	Combine  [][]float64
}

// Moments is documented as analysis.Moments, which converts to it.
type Moments struct {
	Size    int
	Factor  []float64
	Sums    []int64
	Squares []int64
	Strata  bool
	Combine [][]float64
}

// Fitted is documented as analysis.Fitted, which converts to it.
type Fitted struct {
	Varying   []int
	Estimates []float64
	Variances []float64
	Residuals float64
}
