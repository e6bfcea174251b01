package curve

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// scoredBy evaluates a score with many ties on so many examples, of which a fifth has the event.
func scoredBy(examples int, score func(i, label int) int) Scored {
	s := Scored{Round: 3, Tested: examples, Metrics: map[string]float64{"loss": 0.25}}
	for i := 1; i <= examples; i++ {
		label := 0
		if i*7%10 < 2 {
			label = 1
		}
		s.Scores = append(s.Scores, float64(score(i, label)))
		s.Labels = append(s.Labels, float64(label))
	}
	s.AUC = MeasureAUC("auc", s.Scores, s.Labels, 0)
	return s
}

func strong(i, label int) int { return i*37%23 + 8*label }
func fair(i, label int) int   { return i*11%13 + strong(i, label)/4 + label }
func chance(i, _ int) int     { return i % 2 }

func comparedReport(joint, alone Scored) Report {
	r := Report{Question: 1, End: Finished, Chosen: 3, Own: []Own{{Hospital: "chur"}}, Final: map[string]float64{"auc": 0.9}}
	r.Metrics = []string{"loss"}
	r.Points = []Point{joint.Point}
	r.SetAlone(0, Compare(joint, alone))
	return r
}

// The reference is pROC 1.18.0: roc.test(a, b, paired = TRUE, method = "delong"), of roc(y, x, direction = "<").
func TestAComparisonEqualsThatOfPROC(t *testing.T) {
	own := Compare(scoredBy(120, strong), scoredBy(120, fair))

	c := own.Comparison
	for i, got := range []float64{c.AUC, own.Alone["auc"], c.Interval[0], c.Interval[1]} {
		if want := []float64{0.7864583333333, 0.7339409722222, -0.0773641786004, 0.1823989008227}[i]; !(math.Abs(got-want) <= 1e-11) {
			t.Errorf("figure %d is %v, want %v", i, got, want)
		}
	}
}

func TestTheBenefitIsSaidPlainly(t *testing.T) {
	repeated := scoredBy(120, strong)
	repeated.IsDependent = true

	for want, models := range map[string][2]Scored{
		"Joining has helped Chur.":                                   {scoredBy(120, strong), scoredBy(120, chance)},
		"Joining has not helped Chur: its own model is better here.": {scoredBy(120, chance), scoredBy(120, strong)},
		"Joining may have helped Chur":                               {scoredBy(120, strong), scoredBy(120, fair)},
		"The gain is 0.052 (95 % interval -0.077 to 0.182).":         {scoredBy(120, strong), scoredBy(120, fair)}, // 0.786 − 0.734
		"Joining has made no clear difference to Chur.":              {scoredBy(120, fair), scoredBy(120, fair)},
		"Joining may not have helped Chur":                           {scoredBy(120, fair), scoredBy(120, strong)},
		"Chur has too few test patients to tell":                     {scoredBy(22, strong), scoredBy(22, fair)},
		"The gain is 0.000":                                          {scoredBy(120, fair), scoredBy(120, fair)},
		"0.052 has no interval":                                      {repeated, scoredBy(120, fair)},
		"has a loss of 0.250":                                        {scoredBy(22, strong), scoredBy(22, fair)}, // four events
		"has an AUC of":                                              {scoredBy(23, strong), scoredBy(23, fair)},
	} {
		// Results are printed from their file.
		var r Report
		text, err := json.Marshal(comparedReport(models[0], models[1]))
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(text, &r))

		got := strings.Join(r.Benefit(), " ")
		hasInterval := !models[0].IsDependent && models[0].Tested > 22
		if strings.HasPrefix(want, "Joining") && !strings.HasPrefix(got, want) {
			t.Errorf("want %q first in %q", want, got)
		}
		if !strings.Contains(got, want) || strings.Contains(got, "95 %") != hasInterval || !strings.Contains(r.Text(), want) {
			t.Errorf("want %q, and an interval: %v, in %q", want, hasInterval, got)
		}
		if joint, _ := json.Marshal(r.Joint()); strings.Contains(string(joint), "comparison") || strings.Contains(string(joint), "Chur") {
			t.Errorf("the joint report has this hospital's figures: %s", joint)
		}
	}
}

func TestOnlyAStoredCrossValidationMustClearAMargin(t *testing.T) {
	for _, c := range []struct {
		isLeftOut bool
		low       float64
		want      string
	}{{true, 0.01, "Joining has helped"}, {false, 0.03, "Joining may have helped"}, {false, 0.05, "Joining has helped"}} {
		r := comparedReport(scoredBy(120, strong), scoredBy(120, fair))
		r.Estimated, r.Metrics = r.Metrics, nil
		r.Own[0].Comparison.LeftOut = c.isLeftOut
		r.Own[0].Comparison.Interval[0] = c.low

		if got := strings.Join(r.Benefit(), " "); !strings.HasPrefix(got, c.want) || !strings.Contains(got, "24 were observed") {
			t.Errorf("%+v gives %q, want also the events", c, got)
		}
	}
}

func TestBeatingAModelThatIsWorseThanChanceIsNoSureGain(t *testing.T) {
	c := Comparison{AUC: 0.53, Difference: 0.11, Interval: [2]float64{0.02, 0.2}}
	if got := (Report{}).verdict(&c); got != mayHaveHelped {
		t.Errorf("got %q, want %q", got, mayHaveHelped)
	}
}

func TestScoresOfTrainingPatientsHaveTwiceTheVariance(t *testing.T) {
	joint, alone := scoredBy(120, strong), scoredBy(120, fair)
	tested := Compare(joint, alone).Comparison
	joint.IsLeftOut, alone.IsLeftOut = true, true
	leftOut := Compare(joint, alone).Comparison

	if ratio := (leftOut.Interval[1] - leftOut.Interval[0]) / (tested.Interval[1] - tested.Interval[0]); !(math.Abs(ratio-math.Sqrt2) <= 1e-9) {
		t.Errorf("the interval is %v times as wide, want √2", ratio)
	}
}

func TestTheOtherModelOfAnAnswerNeedsVerbose(t *testing.T) {
	r := comparedReport(scoredBy(120, strong), scoredBy(120, fair))
	r.Other = &Other{Round: 2}
	r = r.BelowAnswer("")

	const caption = "\nThe other model, of round 2\n"
	if text := r.Text(); strings.Contains(text, caption) || !strings.Contains(text, "Another model, of round 2, is stored too") {
		t.Errorf("want one model, and a line on the other:\n%s", text)
	}
	if details := Details([]Report{r}); !strings.Contains(details, caption) {
		t.Errorf("want the other model's table in:\n%s", details)
	}
}

func TestRisksThatMissAHospitalsEventsNeedRecalibration(t *testing.T) {
	for _, c := range []struct {
		patients, observed int
		expected           float64
		want               string
	}{
		{602, 180, 117.7, "too low"}, {602, 180, 240, "too high"}, {602, 0, 30, "too high"}, {1500, 305, 303.5, ""},
		{120, 24, 18, ""},        // within chance
		{50000, 10000, 9500, ""}, // beyond chance, but small
	} {
		r := comparedReport(scoredBy(120, strong), scoredBy(120, fair))
		r.Estimated, r.Metrics = r.Metrics, nil
		r.Own[0].Points[0].Tested = c.patients
		r.Own[0].Comparison.Observed = c.observed
		r.Own[0].Comparison.Expected = c.expected

		got := strings.Join(r.Benefit(), " ")
		if !strings.Contains(got, c.want) || strings.Contains(got, "recalibrate") != (c.want != "") {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestErrorsAndEventsAreComparedToo(t *testing.T) {
	own := Own{Hospital: "north", Points: []Point{{Round: 3, Metrics: map[string]float64{"loss": 0.6, "mse": 40, "concordance": 0.7}}}}
	if got := (Report{Chosen: 3, Own: []Own{own}}).Benefit(); got != nil {
		t.Errorf("without a model of its own: %s", got)
	}

	own.Events = &Events{Observed: 31, Expected: 29.96, Until: 365}
	for want, alone := range map[string]map[string]float64{
		"may have helped North, but the gain is not certain. At North the joint model has a loss of 0.600": {"loss": 0.7},
		"no clear difference to North. At North the joint model has a mean squared error of 40":            {"mse": 40.1},
		"may not have helped North": {"mse": 30},
		"Up to time 365, the joint model expects 30.0 events at North, where 31 were observed.": {"concordance": 0.6},
	} {
		own.Alone = alone
		r := Report{Question: 1, Chosen: 3, Own: []Own{own}, Estimated: slices.Collect(maps.Keys(alone))}
		if got := strings.Join(r.Benefit(), " "); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
