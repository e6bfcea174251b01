package curve

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestMissingHospitalsAreNamedBesideTheFirstFigure(t *testing.T) {
	const (
		much  = "Oak missed much of this model's training, so it may serve that hospital's patients worse.\n"
		part  = "Oak missed a small part of this model's training.\n"
		joint = "The joint figures lack the test examples of Oak.\n"
		final = "The figures of the final test, such as an AUC, lack the test examples of Oak.\n"
	)
	for name, c := range map[string]struct {
		chosen   int
		absences []Absence
		untested []string
		want     string
	}{
		"all present":                {8, nil, nil, ""},
		"lost early":                 {8, []Absence{{"oak", 3, 8}}, []string{"oak"}, much + joint},
		"back after a round":         {8, []Absence{{"oak", 3, 3}}, nil, part},
		"lost in the test":           {8, nil, []string{"oak"}, joint},
		"lost after the chosen one":  {2, []Absence{{"oak", 5, 8}}, []string{"oak"}, final},
		"away when that was tested":  {2, []Absence{{"oak", 3, 3}}, nil, "The joint loss lacks the test examples of Oak.\n"},
		"away only after the choice": {2, []Absence{{"oak", 5, 6}}, nil, ""},
	} {
		r := Report{
			Question:  2,
			Curve:     Curve{Metrics: []string{"loss"}, Points: losses(9, 8, 7, 6, 5, 4, 3, 2, 1), Rounds: 8},
			Chosen:    c.chosen,
			End:       Finished,
			Hospitals: []string{"ash", "birch", "cedar", "oak"},
			Absences:  c.absences,
			Untested:  c.untested,
			Final:     map[string]float64{"auc": 0.7},
		}

		if got := r.omissionsText(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}

		html, err := HTML([]Report{r})
		require.NoError(t, err)
		aboveCharts, _, _ := strings.Cut(strings.ReplaceAll(string(html), "&#39;", "'"), "<svg")
		for line := range strings.Lines(c.want) {
			if !strings.Contains(aboveCharts, strings.TrimSpace(line)) {
				t.Errorf("%s: the page does not begin with %q", name, line)
			}
			if whole, below := r.Text(), r.BelowAnswer("").Text(); strings.Count(whole, line) != 1 || strings.Contains(below, line) {
				t.Errorf("%s: want %q once in\n%sand not in\n%s", name, line, whole, below)
			}
		}
	}
}

func TestATerminalDoesNotRepeatAnAbsence(t *testing.T) {
	r := Report{
		Metrics: []string{"loss"}, Points: losses(9, 8, 7, 6, 5, 4, 3, 2, 1), Rounds: 8,
		Chosen:    8,
		End:       Finished,
		Hospitals: []string{"ash", "birch", "cedar", "oak"},
		Absences:  []Absence{{"oak", 3, 8}},
		Untested:  []string{"oak"},
		Unlearned: []string{"oak"},
	}
	if text := r.Text(); strings.Count(text, "Oak") != 3 {
		t.Errorf("want Oak once each for the model, its figures and the rounds, in:\n%s", text)
	}
}
