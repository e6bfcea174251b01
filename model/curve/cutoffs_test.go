package curve

import "testing"

func TestAThresholdIsRounded(t *testing.T) {
	for risk, want := range map[float64]string{0.0008716: "above 0.087 %", 0.37612: "above 37.6 %", 0.99963: "above 99.963 %"} {
		if got := (Report{Cutoffs: []Cutoff{{Risk: risk}}}).cutoffTable().Rows[0][0]; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
