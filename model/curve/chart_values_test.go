package curve

import (
	"fmt"
	"testing"

	"consilium/internal/test/require"
)

func TestAnyMetricCanBeCharted(t *testing.T) {
	for name, values := range require.HardToDraw {
		r := Report{Metrics: []string{"loss"}}
		for round, value := range append(values[:], values[:]...) {
			r.Points = append(r.Points, Point{Round: round, Metrics: map[string]float64{"loss": value}})
		}
		r.Own = []Own{{Hospital: "bern", Points: r.Points, Alone: r.Points[0].Metrics}}

		charts := r.charts()
		if len(charts) == 0 && name != "missing" {
			t.Errorf("%s: there is no chart", name)
		}
		require.SoundDrawing(t, name, fmt.Sprint(charts))
	}
}
