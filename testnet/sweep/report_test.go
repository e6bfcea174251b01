package sweep

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestHeadingsAreDistinctAndNoFormulas(t *testing.T) {
	metrics := Metrics{"loss": 1, "worst_loss": 2, "seconds": 3, "+LR": 4, "'+LR": 5, "warnings": 6}
	run := &Run{Hospitals: make([]Attendance, 1), Scores: &Scores{All: metrics, Hospitals: []Metrics{metrics}, Tested: []int{1}}}
	head, _, _ := strings.Cut(string((&Report{runs: []*Run{run}}).tables()["runs"].csv()), "\n")

	distinct := slices.Compact(slices.Sorted(strings.SplitSeq(head, ",")))
	if want := len(runColumns) + 2*len(metrics) + 1; len(distinct) != want || strings.Contains(head, ",+") {
		t.Errorf("the headings are %s, want %d distinct ones, and none that begins with +", head, want)
	}
}

func TestAMeanCurveCoversAllRunsAtEveryPoint(t *testing.T) {
	c := meanCurve("", []learningCurve{{[]float64{1, 3}, []float64{8, 4}}, {[]float64{2, 9}, []float64{6, 2}}})
	if x, y := []float64{1, 2, 3, 9}, []float64{7, 7, 5, 3}; !slices.Equal(c.X, x) || !slices.Equal(c.Y, y) {
		t.Errorf("the curve is %v at %v, want %v at %v", c.Y, c.X, y, x)
	}
}

func TestSkewedDurationsHaveAMedianAndARange(t *testing.T) {
	if got, want := formatDurations(sample{600, 660, 36_000}), "11 min (10 min to 10 h)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPausesAreDividedByCause(t *testing.T) {
	for keys, hours := range map[string][causes]float64{"": {lacksQuorum: 1}, "smallest_set = 4": {needsMore: 3}} {
		run := finished(t, synthetic(t, 4, 1, "rounds = 3\n"+keys).trace(t, "north,0.5,3h\nsouth,1.5,1h\n"))
		for cause, want := range hours {
			near(t, fmt.Sprintf("with %q, the hours of cause %d", keys, cause), run.Waited[cause].Hours(), want, 0.01)
		}
	}
}

func TestThePageStandsAlone(t *testing.T) {
	var runs []*Run
	for seed, sizes := range []string{"The hospitals have 30 and 70 patients.", "The hospitals have 50 and 50 patients."} {
		run := finished(t, synthetic(t, 4, 1, "rounds = 1\n"))
		run.Seed = uint64(seed + 1)
		run.Setting.Warnings = []string{"The table has 100 rows.", sizes}
		runs = append(runs, run)
	}

	page, err := (&Report{runs: runs}).page(nil)
	for _, want := range []string{"train a model of the task synthetic", "<p>The table has", "With seed 1 only: The hospitals have 30"} {
		if err != nil || !strings.Contains(string(page), want) {
			t.Errorf("want %q, got the error %v and\n%s", want, err, page)
		}
	}
}

func TestNetworksOfANumberAreComparedByTheirError(t *testing.T) {
	run := &Run{Setting: Setting{Asks: true}, Scores: &Scores{All: Metrics{"loss": 0.72, "mse": 99}}}
	r := &Report{runs: []*Run{run}, baselines: []*Baselines{{Alone: []Metrics{{"loss": 0.65, "mse": 101}}}}}
	if got := r.describeAlone(); !strings.Contains(got, "mean mse of 101") || !ruleOf("mse").Least {
		t.Errorf("got %q, want the error of 101, of which less is better", got)
	}
}
