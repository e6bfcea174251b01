package questions

import (
	"errors"
	"fmt"
	"slices"

	"consilium/model"
	"consilium/model/analysis"
	"consilium/protocol/spdz"
)

// This file fits the regressions of a study with reveal = "answer". Unlike in solve.go, no Newton step is revealed: the hospitals share
// their data once, as second moments for a linear regression and as rows for a logistic one, and only the final fit is opened.

// StepFit is the step that fits a whole model on shared rows, without revealing any iterate.
const StepFit = "fit"

// fit fits the regression of question i entirely on shares.
func (r *run) fit(i int, q *analysis.Question) error {
	known := r.known(i)
	fits := r.logistic
	if q.Linear() {
		fits = r.linear
	}
	varying, found, err := fits(q, int(known["rows"][0]))
	switch {
	case errors.Is(err, spdz.ErrOtherRows):
		return r.abort(fmt.Errorf("%w: %w", err, model.ErrFalseUpdate))
	case errors.Is(err, spdz.ErrNoFit):
		r.setKnown(i, q.Fitted(known, nil))
		return nil
	case err != nil:
		return err
	}

	r.result.Solved += len(found.Estimates) + len(found.Variances)
	if q.Linear() {
		// A linear regression also reveals its residual sum of squares.
		r.result.Solved++
	}

	r.setKnown(i, q.Fitted(known, &analysis.Fitted{
		Varying:   varying,
		Estimates: found.Estimates,
		Variances: found.Variances,
		Residuals: found.Residuals,
	}))
	return nil
}

// linear fits a linear regression from the shared second moments of each hospital's patients. It also returns the columns whose
// coefficients were revealed.
func (r *run) linear(q *analysis.Question, patients int) (varying []int, fit *spdz.Fit, err error) {
	e := r.engine
	own := q.Moments(r.Rows, e.MomentScale(patients))
	// Exact sums and sums of squares show which columns are constant. A helper's shape has no rows, so the slicing leaves it no input.
	shapes := r.shapes(2 * len(own.Sums))
	list, err := e.Integers(shapes, slices.Concat(own.Sums, own.Squares)[:shapes[e.Self()].Rows])
	if err != nil {
		return nil, nil, err
	}

	all := e.Total(list)
	k := len(own.Sums)
	if varying, err = e.VaryingSums(all.Part(0, k), all.Part(k, 2*k), patients, analysis.MomentBits); err != nil {
		return nil, nil, err
	}

	shapes = r.shapes(len(own.Factor))
	r.report(StepSolve, shapes[e.Self()].Rows)
	e.SetFraction(e.NormalFraction())
	if list, err = e.Input(shapes, own.Factor[:shapes[e.Self()].Rows], 1); err != nil {
		return nil, nil, err
	}

	for party, s := range list {
		if party > 0 && s.Len() == 0 {
			// spdz.Moments marks a party without patients by a nil factor.
			list[party] = nil
		}
	}

	moments := spdz.Moments{Size: own.Size, Factors: list, Own: own.Factor, Patients: patients}
	revealed := varying
	moments.Combine = submatrix(own.Combine, varying)
	if own.Strata {
		moments.Told = slopes(len(varying))
		revealed = varying[1:]
	}
	fit, err = e.Linear(moments, varying)
	return revealed, fit, err
}

// logistic fits a logistic regression on the shared rows of all hospitals. It also returns the columns whose coefficients were
// revealed.
func (r *run) logistic(q *analysis.Question, patients int) (varying []int, fit *spdz.Fit, err error) {
	own := q.Patients(r.Rows)
	if r.tamperPatients != nil {
		r.tamperPatients(&own)
	}

	columns := own.Columns
	if own.Strata {
		// A fit stratified by hospital appends columns for the hospitals' own intercepts. Below, these and the common intercept are
		// removed from the revealed coefficients.
		own = own.Within(r.hospitalIndex())
	}

	rows, err := r.shareRows(own, patients)
	if err != nil {
		return nil, nil, err
	}
	if varying, err = r.engine.Varying(rows); err != nil {
		return nil, nil, err
	}

	rows.X = r.engine.Columns(rows.X, varying)
	rows.Combine = submatrix(own.Combine, varying)
	if own.Strata {
		varying = slices.DeleteFunc(varying[1:], func(j int) bool { return j >= columns })
		rows.Told = slopes(1 + len(varying))
	}
	fit, err = r.engine.Logistic(rows)
	return varying, fit, err
}

// submatrix restricts a square matrix to the given rows and columns. For indexes beyond the matrix, which are the hospitals' own
// intercepts, it is extended by the identity.
func submatrix(matrix [][]float64, columns []int) [][]float64 {
	if matrix == nil {
		return nil
	}

	part := make([][]float64, len(columns))
	for i, row := range columns {
		part[i] = make([]float64, len(columns))
		part[i][i] = 1
		for j, column := range columns {
			if row < len(matrix) && column < len(matrix) {
				part[i][j] = matrix[row][column]
			}
		}
	}

	return part
}

// slopes returns the indexes of all columns but the intercept, which stays secret in a stratified fit. The list is never nil, which
// would mean all columns.
func slopes(columns int) []int {
	list := []int{}
	for j := 1; j < columns; j++ {
		list = append(list, j)
	}
	return list
}

// hospitalIndex returns this hospital's index among the hospitals with patients, and their number. A helper gets index 0, which
// gives its rows the right width; it shares none.
func (r *run) hospitalIndex() (at, of int) {
	for party := 1; party <= r.engine.Parties(); party++ {
		if party == r.engine.Self() && !r.isHelper(party) {
			at = of
		}
		if !r.isHelper(party) {
			of++
		}
	}
	return at, of
}

// shareRows secret-shares the patients of all hospitals. Every hospital pads its rows with zeros to the same number.
func (r *run) shareRows(own analysis.Patients, patients int) (spdz.Rows, error) {
	e := r.engine
	count := len(own.Outcomes)
	padded, err := r.paddedRows(count)
	if err != nil {
		return spdz.Rows{}, err
	}

	width := own.Columns + 1
	if own.Offsets != nil {
		width++
	}
	values := make([]float64, 0, padded*width)
	for row := range count {
		values = append(append(values, own.Values[row*own.Columns:(row+1)*own.Columns]...), own.Outcomes[row])
		if own.Offsets != nil {
			values = append(values, own.Offsets[row]/spdz.OffsetUnit)
		}
	}

	shapes := r.shapes(padded)
	for party := range shapes {
		shapes[party].Cols = width
	}
	mine := shapes[e.Self()]
	r.report(StepFit, mine.Rows*mine.Cols)
	e.SetFraction(e.RowFraction(patients, own.Columns))
	list, err := e.Input(shapes, append(values, make([]float64, padded*width-len(values))...)[:mine.Rows*mine.Cols], 1)
	if err != nil {
		return spdz.Rows{}, err
	}

	var shared []*spdz.Secret
	for _, s := range list[1:] {
		if s.Len() > 0 {
			shared = append(shared, s)
		}
	}
	all := e.Stack(shared...)
	if err := e.PromiseRows(all); err != nil {
		return spdz.Rows{}, err
	}

	rows := spdz.Rows{X: e.FirstColumns(all, own.Columns), Y: e.Columns(all, []int{own.Columns}), Patients: patients}
	if own.Offsets != nil {
		rows.Offsets = e.Columns(all, []int{own.Columns + 1})
	}
	return rows, nil
}

// paddedSizes returns the numbers of rows to which hospitals may pad: four in every doubling.
func paddedSizes() (list []int) {
	for n := 16; n <= 1<<18; n *= 2 {
		list = append(list, 4*n, 5*n, 6*n, 7*n)
	}
	return list
}

// paddedRows returns the smallest of these sizes that holds every hospital's patients. It reveals nothing else about their numbers.
func (r *run) paddedRows(count int) (int, error) {
	all := paddedSizes()
	// Each hospital shares a 1 for every size that it exceeds. A size is enough if their total is zero, and only that is revealed.
	larger := make([]int64, len(all))
	for i, size := range all {
		if count > size {
			larger[i] = 1
		}
	}

	shapes := r.shapes(len(all))
	list, err := r.engine.Integers(shapes, larger[:shapes[r.engine.Self()].Rows])
	if err != nil {
		return 0, err
	}
	enough, err := r.engine.Zero([]*spdz.Secret{r.engine.Total(list)})
	if err != nil {
		return 0, err
	}

	for i, yes := range enough {
		// A malicious party could cancel this hospital's 1 with a −1, so the size is also checked locally.
		if yes && count <= all[i] {
			return all[i], nil
		}
	}
	return 0, fmt.Errorf("no hospital may share more than %d patients with reveal = \"answer\"", all[len(all)-1])
}
