package report

import (
	"strings"
	"testing"

	"consilium/model/analysis"
)

func TestGroupsShareTheirTimes(t *testing.T) {
	a := analysis.Answer{Intervals: true, Curve: []analysis.Point{
		{Strata: "a", Time: 90, Risk: 100, Event: 9, Estimate: 0.91},
		{Strata: "a", Time: 540, Risk: 91, Event: 6, Censor: 85, Estimate: 0.8},
		{Strata: "b", Time: 180, Risk: 100, Event: 18, Estimate: 0.82},
	}}
	a.Times = []analysis.Number{60, 500}

	var rows []string
	for _, row := range curve(a, nil)[1:] {
		rows = append(rows, strings.Join(row[:4], " "))
	}
	if got, want := strings.Join(rows, "; "), "a 60 94 0.940; a 500 0–91 0.810; b 60 94 0.940; b 500 – –"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTimeOf(t *testing.T) {
	for question, want := range map[string]string{
		"survfit(Surv(days, died) ~ arm)": "days", "survfit(Surv(days) ~ 1, times = c(1, 2))": "days",
		"survfit(Surv(pmin(days, 365), died) ~ 1)": "pmin(days, 365)",
	} {
		if got := timeOf(question); got != want {
			t.Errorf("%s has the time %q", question, got)
		}
	}
}
