package docs

import (
	"encoding/csv"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/base/figure"
	"consilium/internal/test/golden"
	"consilium/internal/test/require"
)

// The learning curve of the example is drawn from the measurements beside it.
func TestTrainingCurve(t *testing.T) {
	file := filepath.Join(root, "docs", "figures", "training-curve")
	table := csv.NewReader(strings.NewReader(read(t, file+".csv")))
	table.Comment = '#'
	rows, err := table.ReadAll()
	require.NoError(t, err)

	column := func(i int, factor float64) (values []float64) {
		for _, row := range rows[1:] {
			x, err := strconv.ParseFloat(row[i], 64)
			require.NoError(t, err)
			values = append(values, factor*x)
		}
		return values
	}

	f := figure.Figure{Title: "A CNN on Fashion-MNIST at five hospitals with different classes", X: "round", Y: "test accuracy (%)"}
	for i, name := range rows[0][1:] {
		f.Curves = append(f.Curves, figure.Curve{Name: name, X: column(0, 1), Y: column(i+1, 100)})
	}
	svg, err := f.SVG()
	require.NoError(t, err)
	golden.Compare(t, file+".svg", string(svg))
}
