package sweep

import (
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/testnet/cohort"
)

// networkRun simulates the training of a network with these options.
func networkRun(t *testing.T, options string) *Run {
	t.Helper()
	return finished(t, networkFederation(t, options))
}

func networkFederation(t *testing.T, options string) *Federation {
	t.Helper()
	c, err := cohort.FromTask(t.Context(), "synthetic", "", 4, 1)
	require.NoError(t, err)

	f := synthetic(t, 4, 1, "")
	text := "name = 'net'\ndictionary = 'd.toml'\nanalysis.net = 'nnet(disease ~ age + chol + thalach, rounds = 2, " + options + ")'\n"
	f.Study, err = study.Parse([]byte(text), func(string) ([]byte, error) { return c.DictionaryText() })
	require.NoError(t, err)
	_, err = f.Study.Settle(f.Thresholds)
	require.NoError(t, err)
	f.Learner = exactQuestions(f.Study.Questions(), c.Tables)
	return f
}

func TestARunWarnsOfAUselessModel(t *testing.T) {
	for rate, isUseless := range map[string]bool{"1": false, "60": true} {
		cautions := networkRun(t, "rate = "+rate).Cautions
		if slices.Contains(cautions, "the result ranks patients by their risk, but the risks themselves are wrong") != isUseless {
			t.Errorf("rate %s: %q", rate, cautions)
		}
	}
}

func TestASweepSaysOnceThatItsModelsWereNotJudged(t *testing.T) {
	unjudged := networkRun(t, "test = 0")
	r := Report{runs: []*Run{unjudged, networkRun(t, "rate = 1"), unjudged}}

	want := []string{"Note, for 2 of 3 runs: the result was not compared with a constant prediction. That needs test patients."}
	if got := r.cautionNotes(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAWarningNamesItsRuns(t *testing.T) {
	var r Report
	for _, rate := range []struct {
		away   float64
		warned string // for each seed
	}{{0, "--"}, {0.1, "-w"}, {0.2, "w-w"}, {0.3, "ww"}, {0.4, "wwwwwww-"}} {
		for i, mark := range rate.warned {
			run := inventedRuns(rate.away, 10, 0.3)[0]
			run.Seed = uint64(i + 1)
			if mark == 'w' {
				run.Cautions = []string{"the risks are wrong"}
			}
			r.runs = append(r.runs, run)
		}
	}

	want := "Warning, for 12 of 17 runs (seed 2 at 10 %; seeds 1 and 3 at 20 %; all seeds at 30 %; seeds 1, 2, 3, 4, 5 and 2 more at 40 %): " +
		"the risks are wrong."
	if got := r.cautionNotes(); !slices.Equal(got, []string{want}) {
		t.Errorf("got %q, want %q", got, want)
	}

	lines := strings.Split(string(r.tables()["runs"].csv()), "\n")
	for i, end := range map[int]string{0: ",warnings", 3: ",", 4: ",the risks are wrong"} {
		if !strings.HasSuffix(lines[i], end) {
			t.Errorf("line %d of runs.csv is %q, want it to end with %q", i+1, lines[i], end)
		}
	}
}

func TestARunSaysWhyItHasNoModel(t *testing.T) {
	for options, want := range map[string]string{"hidden = 200": "take fewer units", "rate = 100, decay = 1e6": "grew without end"} {
		run, err := Simulate(t.Context(), networkFederation(t, options))
		require.NoError(t, err)
		if run.Finished || run.Scores != nil || !strings.Contains(run.Why, want) {
			t.Errorf("%s: the run has the scores %v and ends with %q, want it unfinished for %q", options, run.Scores, run.Why, want)
		}
	}
}
