package report

import (
	"math"
	"strings"
	"testing"

	"consilium/model/analysis"
)

// Where two thirds have the event in the first 90 days, the interpolated median is 68 (64 to 74) and R's is 50 (43 to 59).
func TestSteepCurvesAreFlagged(t *testing.T) {
	for _, c := range []struct {
		cause    string
		estimate analysis.Number
		flagged  bool
	}{{"", 0.34, true}, {"", 0.7, false}, {"relapse", 0.66, true}, {"relapse", 0.3, false}} {
		a := analysis.Answer{Intervals: true, Curve: []analysis.Point{{Cause: c.cause, Time: 90, Estimate: c.estimate, StdError: 0.026}}}
		if text := interpolation(a); strings.Contains(text, "From time 0 to 90 a curve changes too fast") != c.flagged {
			t.Errorf("%+v: %s", c, text)
		}
	}
}

func TestBoundsStandForUncertainValues(t *testing.T) {
	a := analysis.Answer{Intervals: true, Curve: []analysis.Point{{Strata: "all", Time: 90, Estimate: 0.34}}}
	a.Step = 1
	a.Median = []analysis.Median{
		{Strata: "a", Estimate: 52, Bounds: analysis.Bounds{41, 60}},
		{Strata: "b", Estimate: 88, Bounds: analysis.Bounds{80, analysis.Number(math.NaN())}},
		{Strata: "c", Estimate: 130},
	}

	var cells []string
	for _, row := range medians(a, nil)[1:] {
		cells = append(cells, row[1])
	}
	if got := strings.Join(cells, "; "); got != "41–60; ≥ 80; 130" {
		t.Errorf("medians %s", got)
	}
	if text := interpolation(a); !strings.Contains(text, "A range gives") || strings.Contains(text, "too fast") {
		t.Error(text)
	}
}
