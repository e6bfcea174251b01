package sweep

import (
	"testing"

	"consilium/internal/test/require"
)

func TestAnyMetricCanBeDrawn(t *testing.T) {
	run := finished(t, synthetic(t, 4, 1, "rounds = 3\n").trace(t, "north,0.5,3h\n"))
	for name, values := range require.HardToDraw {
		r := &Report{}
		for i, value := range values {
			metrics := Metrics{lossMetric: value}
			changed := *run
			changed.Away = float64(i) / 10
			changed.Scores = &Scores{All: metrics, Hospitals: []Metrics{metrics}, Tested: []int{100}}
			r.runs = append(r.runs, &changed)
		}

		drawings, err := r.drawings()
		require.NoError(t, err)
		for _, d := range drawings {
			require.SoundDrawing(t, name+", "+d.File, string(d.SVG))
		}
	}
}
