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

		sections, err := r.sections()
		require.NoError(t, err)
		for _, s := range sections {
			for _, d := range s.Drawings {
				require.SoundDrawing(t, name+", "+d.File, string(d.SVG))
			}
		}
	}
}

func TestAnyMetricFitsIntoTheTable(t *testing.T) {
	for want, values := range map[string]sample{
		"–":               nil,
		"0.500 ± 0.141":   {0.4, 0.6},
		"1e+300":          {1e300},
		"2e-30 ± 1.4e-30": {1e-30, 3e-30},
	} {
		if got := formatMetric(values); got != want {
			t.Errorf("%v is written as %q, want %q", values, got, want)
		}
	}
}
