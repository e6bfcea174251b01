package analysis

import (
	"math"

	"gonum.org/v1/gonum/mathext"
	"gonum.org/v1/gonum/stat/distuv"
)

// z95 is the 97.5 % quantile of the normal distribution.
var z95 = math.Sqrt2 * math.Erfinv(0.95)

// Probabilities are computed from their own tail, so that small ones keep their digits.

func normalTwoSided(z float64) float64 { return math.Erfc(math.Abs(z) / math.Sqrt2) }

func chiSquaredTail(x float64, df int) Number {
	if df < 1 || math.IsNaN(x) {
		return notDefined
	}
	return Number(distuv.ChiSquared{K: float64(df)}.Survival(x))
}

func fTail(x, df1, df2 float64) Number {
	if !(df1 > 0 && df2 > 0) || !(x >= 0) || math.IsInf(x, 0) {
		return notDefined
	}
	return Number(mathext.RegIncBeta(df2/2, df1/2, df2/(df2+df1*x)))
}

func tTwoSided(t, df float64) float64 { return mathext.RegIncBeta(df/2, 0.5, df/(df+t*t)) }

// t95 returns the 97.5 % quantile of the t distribution.
func t95(df float64) float64 { return distuv.StudentsT{Sigma: 1, Nu: df}.Quantile(0.975) }

func chiSquared(statistic float64, df int) *Test {
	return &Test{Number(statistic), df, chiSquaredTail(statistic, df)}
}
