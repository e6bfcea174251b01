package report

import (
	"fmt"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
)

func TestAnyEstimatesFitAForestPlot(t *testing.T) {
	for name, values := range require.HardToDraw {
		var terms []analysis.Term
		for _, value := range values {
			x := analysis.Number(value)
			terms = append(terms, analysis.Term{Term: "age", Estimate: x, ConfLow: x, ConfHigh: x})
		}

		var view tableView
		view.Rows = slices.Grow(view.Rows, len(terms))[:len(terms)]
		view.addForest(terms)
		for _, row := range view.Rows {
			require.SoundDrawing(t, name, fmt.Sprint(view.Forest, row.Mark))
		}
	}
}
