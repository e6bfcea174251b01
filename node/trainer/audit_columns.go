package trainer

import (
	"fmt"
	"math"
)

// A script that chooses its columns by its own hospital's data gives one input another meaning at each hospital. Names would show
// that, but an array has none. A rehearsal has every hospital's figures, and can compare the means instead.
//
// Gaps are in units of the larger of two hospitals' standard deviations. A children's hospital lies three or four from the others in
// age, weight and height, and a laboratory may have its own unit for a marker or two. So it takes many such columns, or wider gaps in
// all of a few.
const (
	manyColumns = 5 // and at least a fifth of the scaler's
	farGap      = 3
	farGapOfFew = 5

	fewestValues = 10 // for a standard deviation to count
)

// findUnlikeColumns returns a fault if the hospitals seem to pass a scaler different columns, or else noFinding.
func findUnlikeColumns(hospitals []scalerInputs) Finding {
	for fit, scaler := range hospitals[0] {
		columns := len(scaler.Columns)
		gap, needed := farGap, max(manyColumns, columns/5)
		if columns < manyColumns {
			gap, needed = farGapOfFew, max(columns, 2)
		}

		far := 0
		for i, column := range scaler.Columns {
			if column.Name == "" && widestGap(hospitals, fit, i) > float64(gap) {
				far++
			}
		}
		if far >= needed {
			return warning(fmt.Sprintf("The columns of consilium.StandardScaler seem to differ between the hospitals: in %d of %d, their means lie "+
				"over %d standard deviations apart. If the script selects or orders columns by its own data, as by their variance, "+
				"name them in a fixed list instead. Otherwise compare the units.", far, columns, gap))
		}
	}
	return noFinding
}

// widestGap returns the largest distance between two hospitals' means of one column of a scaler.
func widestGap(hospitals []scalerInputs, fit, column int) (widest float64) {
	var seen []ownColumn
	for _, in := range hospitals {
		if fit >= len(in) || column >= len(in[fit].Columns) || in[fit].Columns[column].Count < fewestValues {
			continue
		}

		c := in[fit].Columns[column]
		for _, other := range seen {
			if variance := max(c.Variance, other.Variance); variance > 0 { // constants, such as a code for the site, say nothing
				widest = max(widest, math.Abs(c.Mean-other.Mean)/math.Sqrt(variance))
			}
		}
		seen = append(seen, c)
	}
	return widest
}
