package figure

import (
	"bytes"
	"math"
	"testing"
)

func TestABandEndsWhereItDoesNotExist(t *testing.T) {
	nan := math.NaN()
	for name, c := range map[string]struct {
		low, high []float64
		log       bool
	}{
		"at the end":      {low: []float64{1, 1, nan}, high: []float64{3, 3, nan}},
		"one end":         {low: []float64{1, 1, 1}, high: []float64{3, 3, math.Inf(1)}},
		"everywhere":      {low: []float64{nan, nan, nan}, high: []float64{nan, nan, nan}},
		"0 on a log axis": {low: []float64{1, 1, 0}, high: []float64{3, 3, 3}, log: true},
	} {
		f := Figure{LogY: c.log, Curves: []Curve{{X: []float64{0, 1, 2}, Y: []float64{2, 2.5, 2}, Low: c.low, High: c.high}}}
		if svg, err := f.SVG(); err != nil || bytes.Contains(svg, []byte("NaN")) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
