package validation

import (
	"math"
	"strings"
	"testing"

	"consilium/model"
)

func TestASlopeFarFromOneIsExplained(t *testing.T) {
	// The events follow the true log-odds exactly, and the predictions have these times a factor.
	for factor, want := range map[float64]string{0.5: "too moderate", 1: "", 2: "too extreme", -1: "do not have more events"} {
		var events, risks []float64
		for logOdds := -2.0; logOdds <= 2; logOdds++ {
			for patient := range 100 {
				events = append(events, math.Floor(model.Sigmoid(logOdds)+(float64(patient)+0.5)/100))
				risks = append(risks, model.Sigmoid(factor*logOdds))
			}
		}

		if got := explainSlope(calibrationSlope(events, risks)); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("log-odds times %v are explained by %q, want %q", factor, got, want)
		}
	}
	if got := explainSlope(math.NaN()); got != "" {
		t.Errorf("an undefined slope is explained by %q", got)
	}
}
