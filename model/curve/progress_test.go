package curve

import (
	"strings"
	"testing"
)

func TestProgress(t *testing.T) {
	for name, c := range map[string]struct {
		losses           []float64
		improving, worse bool
	}{
		"falling":          {[]float64{0.69, 0.68, 0.67, 0.66, 0.65}, true, false},
		"creeping":         {[]float64{0.6909, 0.6908, 0.6907, 0.6906, 0.6905, 0.6904, 0.6903, 0.6902, 0.6901}, true, false},
		"settled":          {[]float64{0.69, 0.4, 0.33, 0.32, 0.318}, false, false},
		"noisy":            {[]float64{0.69, 0.4, 0.32, 0.38, 0.32}, false, false},
		"nearly zero":      {[]float64{0.69, 0.1, 0.01, 0.004, 0.002}, false, false},
		"diverged":         {[]float64{0.69, 0.5, 0.9, 2, 1.7}, false, true},
		"evaluated twice":  {[]float64{0.69, -1, -1, -1, 0.3}, false, false},
		"without a metric": {[]float64{-1, -1}, false, false},
	} {
		r := Report{Metrics: []string{"loss"}, Points: losses(c.losses...), Chosen: len(c.losses) - 1}
		if got := r.Progress(); got.IsImproving != c.improving || got.IsWorse != c.worse {
			t.Errorf("%s: %+v, want improving %v and worse %v", name, got, c.improving, c.worse)
		}
	}
}

func TestAModelThatALostHospitalCutShortIsCalledUndertrained(t *testing.T) {
	for last, isUndertrained := range map[float64]bool{0.5: true, 0.599: false} {
		r := Report{Question: 2, End: Finished, Chosen: 4, ByFullest: true, Other: &Other{Round: 7}}
		r.Curve = Curve{Metrics: []string{"loss"}, Points: losses(0.9, 0.8, 0.7, 0.6, last, 0.3, 0.2, 0.1)}
		for i := 5; i < len(r.Points); i++ {
			r.Points[i].Tested = 150
		}

		text := r.Text()
		if strings.Contains(text, "undertrained") != isUndertrained || strings.Contains(text, "other-2.json") != isUndertrained {
			t.Errorf("want undertrained %v:\n%s", isUndertrained, text)
		}
	}
}

func TestAHospitalThatIsLostAfterTwoEvaluationsCutsTheModelShort(t *testing.T) {
	r := Report{End: Finished, Chosen: 1, ByFullest: true, Other: &Other{Round: 4}}
	r.Curve = Curve{Metrics: []string{"loss"}, Points: losses(0.7, 0.65, 0.6, 0.5, 0.5)}
	for i := 2; i < len(r.Points); i++ {
		r.Points[i].Tested = 150
	}

	if got := strings.Join(r.CutShort(), " "); !strings.Contains(got, "other.safetensors") {
		t.Errorf("got %q, want a warning that names the other model", got)
	}
}
