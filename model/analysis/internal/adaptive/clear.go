package adaptive

import (
	"context"
	"math"

	"gonum.org/v1/gonum/blas/blas64"
	"gonum.org/v1/gonum/floats"

	"consilium/model"
	"consilium/model/table"
)

// clearRho stands for the budget of a fit without noise. The method sets its thresholds and its penalty by the noise, and divides by it.
const clearRho = 1e4

// FitInTheClear takes all sums over some tables, with their clipping but without noise. It reports false if ctx has ended.
func (p Problem) FitInTheClear(ctx context.Context, tables ...*table.Table) (Fit, bool) {
	f := Fit{Problem: p, Number: 1, isClear: true, Cache: &RowCache{}}
	for !f.Done() && ctx.Err() == nil {
		if f.Nominates() {
			var lists [][]Nomination
			for _, t := range tables {
				lists = append(lists, p.nominateInTheClear(t))
			}
			f = f.WithLevels(lists)
		}

		sum := f.Next()
		total := make([]float64, sum.Length)
		for _, t := range tables {
			sum.EachPatient(t, func(vector []float64) { floats.Add(total, vector) })
		}
		f = sum.Learn(total, 1/math.Sqrt(2*clearRho*p.Share(f.Number)), Attendance{Hospitals: 1, IsWhole: true})
	}
	return f, f.Done()
}

// ConstantScores returns, for so many rows, the scores of a classifier that knows only the count of its classes.
func (f Fit) ConstantScores(rows int) blas64.General {
	scores := model.NewMatrix(rows, f.outputs())
	for row := range rows {
		copy(scores.Data[row*scores.Stride:], f.constantScores())
	}
	return scores
}
