package job

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model"
	"consilium/node/nodetest"
	"consilium/node/study"
)

func TestAWithheldMSEHasItsReason(t *testing.T) {
	for _, mse := range []*float64{nil, new(float64)} {
		r := taskReport{Finished: true, Local: &model.Metrics{}, Metrics: &model.Metrics{Rows: 90, MSE: mse}}
		if text := r.Text(); strings.Contains(text, "min and max") != (mse == nil) {
			t.Errorf("with the MSE %v the report is:\n%s", mse, text)
		}
	}
}

func TestCoefficientsComeWithTheirRows(t *testing.T) {
	r := taskReport{Finished: true, Local: &model.Metrics{}, Rows: 237, Coefficients: []model.Coefficient{{Name: "age"}}}
	if text := r.Text(); !strings.Contains(text, "237 training rows") {
		t.Errorf("the report lacks the rows:\n%s", text)
	}
}

func TestATaskCountsTheRowsThatItLeavesOut(t *testing.T) {
	s, err := study.Parse([]byte(`task = "synthetic"`), nil)
	require.NoError(t, err)
	f := nodetest.Honest(t, 3)
	j, err := New(t.Context(), Place{Home: f.Homes[0], Roster: f.Roster, Self: 1}, s, "")
	require.NoError(t, err)

	for dropped, want := range map[int]string{0: "to test on", 80: "to test on, 80 left out for missing values"} {
		j.Rows = j.Used + dropped
		if got := strings.Join(task{}.about(j), "\n"); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end in %q", got, want)
		}
	}
}
