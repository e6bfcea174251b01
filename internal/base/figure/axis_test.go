package figure

import (
	"fmt"
	"testing"

	"gonum.org/v1/plot"

	"consilium/internal/test/require"
)

func TestAnyValuesCanBeDrawn(t *testing.T) {
	for name, values := range require.HardToDraw {
		v := values[:]
		curves := []Curve{{X: v, Y: v, Low: v, High: v, Ended: true}, {X: v, Y: v, Dots: true}}
		for i, f := range []Figure{
			{Levels: []Level{{Y: v[2]}}},
			{LogX: true, LogY: true},
			{OnPage: true, YMin: v[0], YMax: v[2]},
		} {
			f.Curves = curves
			svg, err := f.SVG()
			require.NoError(t, err)
			require.SoundDrawing(t, fmt.Sprint(name, ", figure ", i), string(svg))
		}
	}
}

func TestAnAxisHasAFewDistinctLabels(t *testing.T) {
	for _, low := range []float64{-1e9, -0.7, 0, 0.7, 1, 99999, 1e40} {
		for span := 1e-17; span < 1e3; span *= 3 {
			a := plot.Axis{Min: low, Max: low + span*max(low, -low, 1)}
			widen(&a)

			ticks := roundTicks(a.Min, a.Max)
			labels := map[string]bool{}
			for _, tick := range ticks {
				labels[tick.Label] = true
			}
			if len(ticks) < 4 || len(ticks) > 11 || len(labels) != len(ticks) {
				t.Fatalf("from %v to %v there are %d ticks with %d labels", a.Min, a.Max, len(ticks), len(labels))
			}
		}
	}
}
