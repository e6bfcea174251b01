package localfit

import (
	"fmt"
	"math"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/table"
)

const (
	minRatio    = 3  // between the median here and the model's centre
	minDistinct = 10 // values of a measurement, as opposed to a score or a count
)

// Scales finds the measurements whose values nearly all lie to one side of the model's centre, and far from it. It needs no outcome.
func Scales(m *fitted.Model, t *table.Table) (findings []Finding) {
	t = thin(t)
	for _, c := range m.Network.Columns {
		v := m.Dictionary.Find(c.Factors[0].Variable)
		if len(c.Factors) > 1 || c.Factors[0] != (fitted.Factor{Variable: v.Name}) {
			continue
		}

		values := recorded(t.Columns[v.Name])
		if !hasOtherScale(v, values, c) || !isMeasurement(v, t) {
			continue
		}
		median := quantile(values, 0.5)
		sign := fmt.Sprintf("is typically %s here, but %s in the model", twoDigits(median), withUnit(c.Mean, v.Unit))
		f := newFinding(v.Name, label(v)+" "+sign+". Check its unit.", math.Log(median/c.Mean))
		f.Sign = words.Printable(sign)
		findings = append(findings, f)
	}

	sortByStrength(findings)
	return findings
}

func hasOtherScale(v *table.Variable, sorted []float64, c fitted.Standardised) bool {
	centre := c.Mean
	if len(sorted) < minValues || centre <= 0 {
		return false
	}

	low, median, high := quantile(sorted, 0.05), quantile(sorted, 0.5), quantile(sorted, 0.95)
	if low > 0 && countDistinct(sorted) >= minDistinct {
		return high < centre && minRatio*median < centre && hasLowerMean(sorted, c) || low > centre && median > minRatio*centre
	}

	// Rounding to the dictionary's step leaves few values of a larger unit: creatinine in mg/dl becomes 0, 1 or 2 µmol/l. The step then
	// has to show that the input is a measurement, and no value at all may reach the centre.
	isFine := v.Range != table.NoRange && centre >= minDistinct*v.Step
	largest := sorted[len(sorted)-1]
	return isFine && low >= 0 && sorted[0] < largest && largest < centre && minRatio*median < centre && hasLowerMean(sorted, c)
}

// hasLowerMean reports whether the mean of some values lies far below a column's centre, and by more than chance explains. A few large
// values put nearly all of a skewed marker's below its centre at every hospital, and a small hospital may have none of them. The
// standard error of such a marker can exceed any difference, so a hundredfold one counts regardless.
func hasLowerMean(values []float64, c fitted.Standardised) bool {
	const (
		minStandardErrors = 3
		sureRatio         = 100
	)

	n := float64(len(values))
	mean := floats.Sum(values) / n
	isBeyondChance := c.Mean-mean > minStandardErrors*c.SD/math.Sqrt(n)
	return minRatio*mean < c.Mean && isBeyondChance || sureRatio*mean < c.Mean
}

// quantile interpolates as R does by default. p is less than 1.
func quantile(sorted []float64, p float64) float64 {
	whole, fraction := math.Modf(p * float64(len(sorted)-1))
	at := int(whole)
	return sorted[at] + fraction*(sorted[at+1]-sorted[at])
}
