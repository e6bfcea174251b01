package analysis

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"consilium/model/table"
)

// closedRegression is a regression of which nothing opens but its end. Hospitals put their patients on shares, or of a
// linear model averages, and all steps are taken there. Before that, only hospitals and patients are counted.
type closedRegression struct {
	fit
	inputs *design // the centred columns, which are put on shares
}

// Patients are those of this hospital for a logistic regression.
type Patients struct {
	Columns  int         // the first is 1 in all patients
	Values   []float64   // of the columns, patient by patient, within ±1
	Outcomes []float64   // 0 or 1
	Offsets  []float64   // known parts of the scores, within ±20; nil: none
	Strata   bool        // each hospital has an intercept of its own: see Within
	Combine  [][]float64 // turns the coefficients of these columns into those of the formula; nil: they are the same
}

// Within gives each hospital but the first a column of its own, which is 1 in its patients. Nobody sees who has none. A hospital without
// patients shares a row that is none, in which the outcome is ½: it says nothing but that this column's coefficient is 0. And one whose
// patients have all the same outcome says that of all of them, because they tell nothing about the other coefficients.
func (p Patients) Within(hospital, hospitals int) Patients {
	own := p
	own.Columns, own.Values, own.Outcomes = p.Columns+hospitals-1, nil, slices.Clone(p.Outcomes)
	dummies := make([]float64, hospitals-1)
	if hospital > 0 {
		dummies[hospital-1] = 1
	}
	same := !slices.ContainsFunc(p.Outcomes, func(y float64) bool { return y != p.Outcomes[0] })
	for i := range p.Outcomes {
		x := slices.Clone(p.Values[i*p.Columns : (i+1)*p.Columns])
		if same {
			clear(x[1:])
			own.Outcomes[i] = 0.5
		}
		own.Values = append(append(own.Values, x...), dummies...)
	}
	if len(p.Outcomes) > 0 {
		return own
	}
	if hospital == 0 { // then all columns together would be the first one
		for i := range dummies {
			dummies[i] = 1
		}
	}
	own.Values, own.Outcomes = append(make([]float64, p.Columns), dummies...), []float64{0.5}
	if p.Offsets != nil {
		own.Offsets = []float64{0}
	}
	return own
}

// Moments are this hospital's part of a linear model.
type Moments struct {
	Size    int         // columns: the first is 1 in all patients, and the last the outcome
	Factor  []float64   // L of the products L·Lᵀ of these columns, the lower triangle row by row
	Sums    []int64     // of the products of the first column and each but the last; as integers with MomentBits behind the point
	Squares []int64     // and of the squares of these
	Strata  bool        // all columns but the first have a mean of 0 in each hospital, which has an intercept of its own
	Combine [][]float64 // as in Patients
}

// Fitted is what opens: of each column that is not the same in all patients its coefficient, and the square of its error. In a
// linear model the latter is per variance of the residuals, and these have a sum of squares.
type Fitted struct {
	Varying   []int
	Estimates []float64
	Variances []float64
	Residuals float64
}

// Closes tells whether the question waits for a fit that is computed on shares to its end.
func (q *Question) Closes(known Known) bool {
	return q.closed != nil && q.refused(known) == "" && known["rows"] != nil && known.part("model").one("outcome") == searching
}

// Linear tells whether the fit is one of a linear model, which takes Moments and not Patients.
func (q *Question) Linear() bool { return q.closed.linear }

// Moments are this hospital's part of a linear model, products times a scale.
func (q *Question) Moments(rows *table.Table, scale float64) Moments {
	return q.closed.moments(q.usable(q.brought(rows)), scale)
}

// Patients are those that this hospital contributes to the fit.
func (q *Question) Patients(rows *table.Table) Patients {
	return q.closed.patients(q.usable(q.brought(rows)))
}

// Fitted is what is known after the fit; nil: there is none.
func (q *Question) Fitted(known Known, f *Fitted) Known {
	own := Known{"outcome": {endless}}
	if f != nil && q.closed.linear && f.Residuals < minResidual*minResidual*known.one("rows") {
		own = Known{"outcome": {unfinished}}
	} else if f != nil {
		f = q.closed.inOwnUnit(*f)
		own = Known{"outcome": {found}, "estimates": f.Estimates, "variances": f.Variances, "residuals": {f.Residuals}}
		for _, j := range f.Varying {
			own["varying"] = append(own["varying"], float64(j))
		}
	}
	return known.join("model", own)
}

// minResidual is the smallest standard deviation of the residuals, as a share of the outcome's range, for which the fixed point
// gives standard errors to a hundredth.
const minResidual = 1e-3

// inOwnUnit converts a fit of the centred outcome into one of the outcome divided by unit.
func (r closedRegression) inOwnUnit(f Fitted) *Fitted {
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
func (r closedRegression) outcomeScale() scale {
	s := spanOf(r.outcome.Range[0], r.outcome.Range[1])
	if !r.linear || !farFromZero(s) {
		return scale{0, r.unit()}
	}

	return scale{s.middle, r.unit() - math.Abs(s.middle)}
}

// combine returns the matrix that turns the coefficients of the inputs into those of the formula's columns, both divided by their
// largest values. It is nil if no input is centred.
func (r closedRegression) combine() [][]float64 {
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

// mostClosed is how many values of patients are put on shares: then each hospital of four sends 250 MB.
const mostClosed = 250_000

// tooLarge tells whether a logistic regression of so many patients is refused.
func (q *Question) tooLarge(patients float64) bool {
	return q.closed != nil && !q.closed.linear && patients*float64(q.parameters) > mostClosed
}

// Closed tells whether there is a regression of which nothing opens but its end.
func (t Together) Closed() bool {
	return slices.ContainsFunc(t, func(q *Question) bool { return q.closed != nil || q.trainsOnShares() })
}

// SharesRecords tells whether patients' records leave the hospitals, split into secret shares. Linear models take averages.
func (t Together) SharesRecords() bool {
	return slices.ContainsFunc(t, func(q *Question) bool { return q.closed != nil && !q.closed.linear || q.trainsOnShares() })
}

// CheckClosed refuses it where there are only two to compute it.
func (t Together) CheckClosed() error {
	if !t.Closed() {
		return nil
	}
	return errors.New("reveal = \"answer\" takes three members: write reveal = \"coefficients\", or let a third one without patients help")
}

// close makes the question one of which nothing opens but its end.
func (q *Question) close(f fit) *Question {
	q.closed = &closedRegression{f, f.design.centred(false)}
	q.analysis = q.closed
	return q
}

// largest is the largest value that a column can have. Columns are divided by it.
func largest(s span) float64 {
	if top := math.Abs(s.middle) + s.half; top > 0 {
		return top
	}
	return 1
}

// unit is that of the outcome, less its offset.
func (r closedRegression) unit() float64 {
	if !r.linear {
		return 1
	}
	unit := largest(spanOf(r.outcome.Range[0], r.outcome.Range[1]))
	if o := r.design.offset; o != nil {
		unit += (o.high - o.low) / 2
	}
	return unit
}

func (r closedRegression) patients(rows *table.Table) Patients {
	p := Patients{
		Columns:  1 + len(r.design.columns),
		Values:   r.values(rows),
		Outcomes: rows.Columns[r.outcome.Name],
		Strata:   r.design.strata,
		Combine:  r.combine(),
	}
	if r.design.offset != nil {
		p.Offsets = r.design.offsets(rows)
	}
	return p
}

// values are those of the columns, patient by patient.
func (r closedRegression) values(rows *table.Table) (values []float64) {
	spans := r.inputs.spans()
	for _, row := range r.inputs.matrix(rows, len(spans)) {
		values = append(values, 1)
		for j, v := range row {
			values = append(values, within(v/largest(spans[j])))
		}
	}
	return values
}

// MomentBits are those of columns whose sums of squares are exact over 2²⁵ patients.
const MomentBits = 14

const momentUnit = 1 << MomentBits

// each calls do with the columns and the outcome of each patient.
func (r closedRegression) each(rows *table.Table, do func(x []float64)) {
	k, values, offsets := 1+len(r.design.columns), r.values(rows), r.design.offsets(rows)
	unit := r.outcomeScale()
	for i, y := range rows.Columns[r.outcome.Name] {
		do(append(values[i*k:(i+1)*k:(i+1)*k], within(unit.of(y-offsets[i]))))
	}
}

func (r closedRegression) moments(rows *table.Table, scale float64) Moments {
	k := 1 + len(r.design.columns)
	size := k + 1
	means := make([]float64, size)
	if r.design.strata && rows.Rows > 0 {
		means = inBlocks(rows.Rows, func(from, to int) []float64 {
			part := make([]float64, size)
			r.each(between(rows, from, to), func(x []float64) {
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
		r.each(between(rows, from, to), func(x []float64) {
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
	m := Moments{Size: size, Strata: r.design.strata, Combine: r.combine()}
	for i := range size * size {
		sums[i] *= scale
	}
	m.Factor = triangular(sums[:size*size], size)
	for j := range k {
		m.Sums, m.Squares = append(m.Sums, int64(sums[size*size+j])), append(m.Squares, int64(sums[size*size+k+j]))
	}
	return m
}

func within(v float64) float64 { return max(-1, min(1, v)) }

// Next is 0, Add and Take have nothing: patients are counted before.
func (r closedRegression) Next(Known) int { return 0 }

// Add is empty.
func (r closedRegression) Add(Known, *table.Table) []float64 { return nil }

// Take learns nothing.
func (r closedRegression) Take(known Known, _ []float64) (Known, error) { return known, nil }

// Opens names what opens.
func (r closedRegression) Opens() string {
	count := 2 * len(r.names())
	if r.linear {
		count++
	}
	text := fmt.Sprintf("%s, and how precise that is: %d numbers. No step opens that leads there.", strength, count)
	if !r.linear {
		text += " This takes seconds, and for 20,000 patients half a minute."
	}
	return text
}

// Answer is the coefficients, and of a linear model the spread of its residuals.
func (r closedRegression) Answer(known Known) []Answer {
	own, n := known.part("model"), known.one("rows")
	parameters, first := float64(len(own["estimates"])), 0
	if r.design.strata {
		parameters, first = parameters+known.one("strata"), 1
	}
	switch {
	case own.one("outcome") == unfinished:
		return []Answer{{Refused: fmt.Sprintf("the residuals of %s are less than a thousandth of its range in the dictionary, which is "+
			"below the precision of reveal = \"answer\": narrow the range, or take reveal = \"coefficients\"", r.outcome.Name)}}
	case own.one("outcome") != found:
		return []Answer{{Refused: "there is no unique fit, or a variable tells some patients' outcomes with near certainty: leave " +
			"variables out. With reveal = \"coefficients\" the answer names them" + r.design.imprecise()}}
	case r.linear && parameters >= n:
		return []Answer{{Refused: fmt.Sprintf("too few patients: %v, for %v coefficients", n, parameters)}}
	}
	a := Answer{Glance: map[string]Number{"nobs": Number(n), "df.residual": Number(n - parameters)}}
	df, variance, unit := 0.0, 1.0, r.unit()
	if r.linear {
		df = n - parameters
		variance = own.one("residuals") / df
		a.Glance["sigma"] = Number(math.Sqrt(variance) * unit)
	}
	spans, factors := r.design.spans(), r.design.factorsOf(1+len(r.design.columns))
	for i, name := range r.names() {
		j := first + i
		at, size := slices.Index(own["varying"], float64(j)), unit
		if at < 0 {
			a.noted(fmt.Sprintf("%s has no estimate: it is the same in all patients.", name))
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
	if !r.design.strata {
		a.Model = r.design.model(scaleOf[r.ratio], r.outcome, a.Terms)
	}
	return []Answer{a}
}
