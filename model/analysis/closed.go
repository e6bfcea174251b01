package analysis

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/table"
)

// closedFit is a regression of which nothing opens but its end. Hospitals put their patients on shares, or of a
// linear model averages, and all steps are taken there. Before that, only hospitals and patients are counted.
type closedFit struct {
	linearPredictor
	inputs *design // the centred columns, which are put on shares
}

// withFit returns the state after the fit; nil: there is none.
func (r closedFit) withFit(state State, f *fitOutput) State {
	own := State{"outcome": {diverged}}
	if f != nil && r.linear && f.Residuals < minResidual*minResidual*state.scalar("rows") {
		own = State{"outcome": {unfinished}}
	} else if f != nil {
		f = r.inOwnUnit(*f)
		own = State{"outcome": {found}, "estimates": f.Estimates, "variances": f.Variances, "residuals": {f.Residuals}}
		for _, j := range f.Varying {
			own["varying"] = append(own["varying"], float64(j))
		}
	}
	return state.join("model", own)
}

// minResidual is the smallest standard deviation of the residuals, as a share of the outcome's range, for which the fixed point
// gives standard errors to a hundredth.
const minResidual = 1e-3

// inOwnUnit converts a fit of the centred outcome into one of the outcome divided by unit.
func (r closedFit) inOwnUnit(f fitOutput) *fitOutput {
	s := r.outcomeScale()
	if s.center == 0 {
		return &f
	}

	times := s.spread / r.unit()
	f.Estimates, f.Residuals = slices.Clone(f.Estimates), f.Residuals*times*times
	for i, j := range f.Varying {
		if f.Estimates[i] = float64(f.Estimates[i] * times); j == 0 {
			f.Estimates[i] += s.center / r.unit()
		}
	}

	return &f
}

// outcomeScale brings the outcome of a linear model, less its offset, within ±1.
func (r closedFit) outcomeScale() scale {
	s := spanOf(r.outcome.Range[0], r.outcome.Range[1])
	if !r.linear || !farFromZero(s) {
		return scale{0, r.unit()}
	}

	return scale{s.middle, r.unit() - math.Abs(s.middle)}
}

// combine returns the matrix that turns the coefficients of the inputs into those of the formula's columns, both divided by their
// largest values. It is nil if no input is centred.
func (r closedFit) combine() [][]float64 {
	rows := make([][]float64, 1+len(r.design.columns))
	for j, s := range append([]span{{half: 1}}, r.inputs.spans()...) {
		rows[j] = make([]float64, len(rows))
		rows[j][j] = 1 / largest(s)
	}
	if !r.inputs.uncentre(rows) {
		return nil
	}

	for j, s := range r.design.spans() {
		for i := range rows {
			rows[1+j][i] *= largest(s)
		}
	}

	return rows
}

// maxSharedValues is how many values of patients are put on shares: then each hospital of four sends 250 MB.
const maxSharedValues = 250_000

// tooLarge tells whether a logistic regression of so many patients is refused.
func (r closedFit) tooLarge(patients float64) bool {
	return !r.linear && patients*float64(1+len(r.design.columns)) > maxSharedValues
}

// onShares returns the method that fits a regression on secret shares: all of it if closed, and else each Newton step. It returns
// any other method as it is.
func onShares(m Method, closed bool) Method {
	r, ok := m.(regression)
	switch {
	case !ok:
		return m
	case closed:
		return &closedFit{r.linearPredictor, r.design.centred(false)}
	}

	shared := &stepwiseFit{linearPredictor: r.linearPredictor, formula: r.design}
	shared.design = r.design.centred(true)
	return shared
}

// isSearching reports whether a fit on shares has not ended.
func isSearching(state State) bool { return state.part("model").scalar("outcome") == searching }

// largest is the largest value that a column can have. Columns are divided by it.
func largest(s span) float64 {
	if top := math.Abs(s.middle) + s.half; top > 0 {
		return top
	}
	return 1
}

// unit is that of the outcome, less its offset.
func (r closedFit) unit() float64 {
	if !r.linear {
		return 1
	}
	unit := largest(spanOf(r.outcome.Range[0], r.outcome.Range[1]))
	if o := r.design.offset; o != nil {
		unit += (o.high - o.low) / 2
	}
	return unit
}

func (r closedFit) patients(rows *table.Table) patientInput {
	p := patientInput{
		Columns:  1 + len(r.design.columns),
		Values:   r.values(rows),
		Outcomes: rows.Columns[r.outcome.Name],
		Strata:   r.design.byHospital,
		Combine:  r.combine(),
	}
	if r.design.offset != nil {
		p.Offsets = r.design.offsets(rows)
	}
	return p
}

// values are those of the columns, patient by patient.
func (r closedFit) values(rows *table.Table) (values []float64) {
	spans := r.inputs.spans()
	for _, row := range r.inputs.matrix(rows, len(spans)) {
		values = append(values, 1)
		for j, v := range row {
			values = append(values, clampUnit(v/largest(spans[j])))
		}
	}
	return values
}

// momentBits are those of columns whose sums of squares are exact over 2²⁵ patients.
const momentBits = 14

const momentUnit = 1 << momentBits

// eachPatient calls do with the columns and the outcome of each patient.
func (r closedFit) eachPatient(rows *table.Table, do func(x []float64)) {
	k, values, offsets := 1+len(r.design.columns), r.values(rows), r.design.offsets(rows)
	unit := r.outcomeScale()
	for i, y := range rows.Columns[r.outcome.Name] {
		do(append(values[i*k:(i+1)*k:(i+1)*k], clampUnit(unit.standardise(y-offsets[i]))))
	}
}

func (r closedFit) moments(rows *table.Table, scale float64) momentInput {
	k := 1 + len(r.design.columns)
	size := k + 1
	means := make([]float64, size)
	if r.design.byHospital && rows.Rows > 0 {
		means = inBlocks(rows.Rows, func(from, to int) []float64 {
			part := make([]float64, size)
			r.eachPatient(rowRange(rows, from, to), func(x []float64) {
				for a, v := range x[1:] {
					part[1+a] += v / float64(rows.Rows)
				}
			})
			return part
		})
	}
	sums := inBlocks(rows.Rows, func(from, to int) []float64 {
		part := make([]float64, size*size+2*k)
		products, whole := part[:size*size], part[size*size:]
		r.eachPatient(rowRange(rows, from, to), func(x []float64) {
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
	m := momentInput{Size: size, Strata: r.design.byHospital, Combine: r.combine()}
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
func (r closedFit) Step(State) Step { return Step{} }

// Reveals names what opens.
func (r closedFit) Reveals() string {
	count := 2 * len(r.names())
	if r.linear {
		count++
	}
	text := fmt.Sprintf("%s, and how precise that is: %d numbers. No step opens that leads there.", revealsCoefficients, count)
	if !r.linear {
		text += " This takes seconds, and for 20,000 patients half a minute."
	}
	return text
}

// Result is the coefficients, and of a linear model the spread of its residuals.
func (r closedFit) Result(state State) Answer {
	own, n := state.part("model"), state.scalar("rows")
	parameters, first := float64(len(own["estimates"])), 0
	if r.design.byHospital {
		parameters, first = parameters+state.scalar("strata"), 1
	}
	switch {
	case own.scalar("outcome") == unfinished:
		return Answer{Refused: fmt.Sprintf("the residuals of %s are less than a thousandth of its range in the dictionary, which is "+
			"below the precision of reveal = \"answer\": narrow the range, or take reveal = \"coefficients\"", r.outcome.Name)}
	case own.scalar("outcome") != found:
		return Answer{Refused: "there is no unique fit, or a variable tells some patients' outcomes with near certainty: leave " +
			"variables out. With reveal = \"coefficients\" the answer names them" + r.design.singularityAdvice()}
	case r.linear && parameters >= n:
		return Answer{Refused: fmt.Sprintf("too few patients: %v, for %v coefficients", n, parameters)}
	}
	a := Answer{Glance: map[string]Number{"nobs": Number(n), "df.residual": Number(n - parameters)}}
	df, variance, unit := 0.0, 1.0, r.unit()
	if r.linear {
		df = n - parameters
		variance = own.scalar("residuals") / df
		a.Glance["sigma"] = Number(math.Sqrt(variance) * unit)
	}
	spans, factors := r.design.spans(), r.design.factorsOf(1+len(r.design.columns))
	for i, name := range r.names() {
		j := first + i
		at, size := slices.Index(own["varying"], float64(j)), unit
		if at < 0 {
			addNote(&a, fmt.Sprintf("%s has no estimate: it is the same in all patients.", name))
			a.Terms = append(a.Terms, newTerm(name, r.ratio, math.NaN(), math.NaN(), 0))
			continue
		}
		if j > 0 {
			size /= largest(spans[j-1])
		}
		estimate := own["estimates"][at] * size
		if j == 0 {
			estimate -= r.design.middleOffset()
		}
		a.Terms = append(a.Terms, newTerm(name, r.ratio, estimate, math.Sqrt(own["variances"][at]*variance)*size, df))
		a.Terms[i].Factors = factors[j]
	}
	if !r.design.byHospital {
		a.Model = r.design.fittedModel(scaleOf[r.ratio], r.outcome, a.Terms)
	}
	return a
}

// patientInput is documented as analysis.Patients, which converts to it.
type patientInput struct {
	Columns  int
	Values   []float64
	Outcomes []float64
	Offsets  []float64
	Strata   bool
	Combine  [][]float64
}

// momentInput is documented as analysis.Moments, which converts to it.
type momentInput struct {
	Size    int
	Factor  []float64
	Sums    []int64
	Squares []int64
	Strata  bool
	Combine [][]float64
}

// fitOutput is documented as analysis.Fitted, which converts to it.
type fitOutput struct {
	Varying   []int
	Estimates []float64
	Variances []float64
	Residuals float64
}
