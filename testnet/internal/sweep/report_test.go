package sweep

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestHeadingsAreDistinctAndNoFormulas(t *testing.T) {
	metrics := Metrics{"loss": 1, "worst_loss": 2, "seconds": 3, "+LR": 4, "'+LR": 5}
	run := &Run{Hospitals: make([]Attendance, 1), Scores: &Scores{All: metrics, Hospitals: []Metrics{metrics}, Tested: []int{1}}}
	head, _, _ := strings.Cut(string((&Report{runs: []*Run{run}}).tables()["runs"].csv()), "\n")

	distinct := slices.Compact(slices.Sorted(strings.SplitSeq(head, ",")))
	if want := len(runColumns) + 2*len(metrics); len(distinct) != want || strings.Contains(head, ",+") {
		t.Errorf("the headings are %s, want %d distinct ones, and none that begins with +", head, want)
	}
}

func TestAMeanCurveCoversAllRunsAtEveryPoint(t *testing.T) {
	c := meanCurve("", []learningCurve{{[]float64{1, 3}, []float64{8, 4}}, {[]float64{2, 9}, []float64{6, 2}}})
	if x, y := []float64{2, 3, 9}, []float64{7, 5, 3}; !slices.Equal(c.X, x) || !slices.Equal(c.Y, y) {
		t.Errorf("the curve is %v at %v, want %v at %v", c.Y, c.X, y, x)
	}
}

func TestSkewedDurationsHaveAMedianAndARange(t *testing.T) {
	if got, want := formatDurations(sample{600, 660, 36_000}), "11 min (10 min to 10 h)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPausesAreDividedByCause(t *testing.T) {
	run := finished(t, synthetic(t, 4, 1, "rounds = 3\nsmallest_set = 4").trace(t, "north,0.5,3h\nsouth,1h,2h\n"))
	near(t, "the hours without a quorum", run.Waited[lacksQuorum].Hours(), 1, 0.01)
	near(t, "the hours of waiting for all", run.Waited[needsMore].Hours(), 2, 0.01)
	if run.Waited[lacksHolder] > time.Minute {
		t.Errorf("the run has waited %v for a holder, want no such wait", run.Waited[lacksHolder])
	}
}

func TestAnExplicitSeedOfANetworkWins(t *testing.T) {
	got := SeedNetworks(map[string]string{"a": "nnet(y ~ seed, hidden = c(2, 2))", "b": "nnet(y ~ x, seed=3)", "c": "lm(y ~ x)"}, 7)
	want := map[string]string{"a": "nnet(y ~ seed, hidden = c(2, 2), seed = 7)", "b": "nnet(y ~ x, seed=3)", "c": "lm(y ~ x)"}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
