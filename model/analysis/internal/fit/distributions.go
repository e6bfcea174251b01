package fit

import (
	"math"

	"gonum.org/v1/gonum/mathext"
	"gonum.org/v1/gonum/stat/distuv"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/result"
)

// NormalTwoSided returns the two-sided p value of z. Like all p values here it is computed from the tail, so that small ones keep
// their digits.
func NormalTwoSided(z float64) float64 { return math.Erfc(math.Abs(z) / math.Sqrt2) }

// ChiSquaredTail returns the upper tail probability of the χ² distribution.
func ChiSquaredTail(x float64, df int) result.Number {
	if df < 1 || math.IsNaN(x) {
		return engine.Undefined
	}
	return result.Number(distuv.ChiSquared{K: float64(df)}.Survival(x))
}

// FTail returns the upper tail probability of the F distribution.
func FTail(x, df1, df2 float64) result.Number {
	if !(df1 > 0 && df2 > 0) || !(x >= 0) || math.IsInf(x, 0) {
		return engine.Undefined
	}
	return result.Number(mathext.RegIncBeta(df2/2, df1/2, df2/(df2+df1*x)))
}

// TTwoSided returns the two-sided p value of the t distribution.
func TTwoSided(t, df float64) float64 { return mathext.RegIncBeta(df/2, 0.5, df/(df+t*t)) }

// T95 returns the 97.5 % quantile of the t distribution.
func T95(df float64) float64 { return distuv.StudentsT{Sigma: 1, Nu: df}.Quantile(0.975) }

// ChiSquared returns the test of a χ² statistic.
func ChiSquared(statistic float64, df int) *result.Test {
	return &result.Test{Statistic: result.Number(statistic), DF: df, PValue: ChiSquaredTail(statistic, df)}
}
