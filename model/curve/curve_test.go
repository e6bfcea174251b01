package curve

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func losses(values ...float64) (points []Point) {
	for round, value := range values {
		p := Point{Round: round, Examples: 400, Hospitals: min(round, 1) * 4}
		if value >= 0 {
			p.Metrics = map[string]float64{"loss": value}
			p.Tested = 200
		}
		points = append(points, p)
	}
	return points
}

func TestParseRule(t *testing.T) {
	metrics := []string{"val_Loss", "auc", "hausdorff"}
	for best, want := range map[string]Rule{
		"":                 {},
		"val_Loss":         {Metric: "val_Loss", Least: true},
		"auc":              {Metric: "auc"},
		"least hausdorff":  {Metric: "hausdorff", Least: true},
		"largest val_Loss": {Metric: "val_Loss"},
	} {
		if got, err := ParseRule(best, 0, metrics); err != nil || got != want {
			t.Errorf("%q: %+v, %v", best, got, err)
		}
	}

	for best, patience := range map[string]int{"dice": 0, "least": 0, "": 3, "auc": -1} {
		if _, err := ParseRule(best, patience, metrics); err == nil {
			t.Errorf("best %q with patience %d passes", best, patience)
		}
	}
}

func stoppedReport() Report {
	r := Report{
		Metrics: []string{"loss", "tested"}, Points: losses(0.9, 0.5, 0.25, 0.5, 0.75, -1), Rounds: 30,
		Chosen:    2,
		End:       Stopped,
		Hospitals: []string{"north", "south", "east", "west"},
		Absences:  []Absence{{"west", 1, 9}, {"north", 2, 3}, {"north", 5, 5}},
		Own:       []Own{{Hospital: "south", Points: losses(0.8, 0.4, 0.125)}},
		Reasons:   map[string]string{"west": "its program takes longer than 5 minutes"},
	}
	r.Rule = Rule{Metric: "loss", Least: true}
	r.Points[4].Shortened = 1
	return r
}

func TestText(t *testing.T) {
	want := `The training was stopped after round 5 of 30. The result is the model of round 2, the best by its loss.
West missed much of this model's training, so it may serve that hospital's patients worse.
North missed a small part of this model's training.
The joint figures lack the test examples of West and North.

The joint model of round 2, on test examples
                  2 of 4 hospitals   at South
  loss            0.250              0.125
  tested          –                  –
  test examples   200                200

The round was chosen on the same test examples, so its loss is a little too good.
The result was not compared with a constant prediction. That needs a finished training.
An update was too long, and was shortened, in round 4.
Updates were clipped in 20 % of the rounds, so the model may differ from pooled training.
North was in 2 of 5 rounds, and missing in rounds 2 to 3 and 5.
West was in 0 of 5 rounds: its program takes longer than 5 minutes.
`
	if got := stoppedReport().Text(); got != want {
		t.Errorf("got\n%s", got)
	}
	if joint := stoppedReport().Joint().Text(); strings.Contains(joint, "0.125") || strings.Contains(joint, "minutes") {
		t.Errorf("the joint report has what only this hospital knows:\n%s", joint)
	}
}

func TestFiles(t *testing.T) {
	folder := t.TempDir()
	reports := []Report{stoppedReport(), stoppedReport()}
	reports[1].Question = 3
	require.NoError(t, Write(folder, "<pilot>", reports))

	head := "round,loss,metric.tested,tested,examples,hospitals,shortened\n"
	for file, want := range map[string]string{
		"curve.csv":   head + "0,0.9,,200,,,\n1,0.5,,200,400,4,0\n",
		"curve-3.csv": "4,0.75,,200,400,4,1\n5,,,,400,4,0\n",
		"here.csv":    head + "0,0.8,",
		"report.html": "&lt;pilot&gt;",
	} {
		if text, err := os.ReadFile(filepath.Join(folder, file)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s: %v\n%s", file, err, text)
		}
	}

	if read, err := Read(folder); err != nil || !reflect.DeepEqual(read, reports) {
		t.Errorf("read %+v, %v", read, err)
	}
}

func TestChartsOfHardCurves(t *testing.T) {
	long := make([]float64, 100_000)
	long[54_321] = 7
	for _, values := range [][]float64{{0, 0}, {1e-12, 2e-12}, {1e11, 1e11}, {0.5, 0.5000000001}, {3, -1, 1e9}, long} {
		r := Report{Metrics: []string{"loss"}, Points: losses(values...), Hospitals: []string{"north"}}
		html, err := HTML([]Report{r})
		require.NoError(t, err)

		text := string(html)
		if strings.Contains(text, "NaN") || strings.Contains(text, "Inf") || !strings.Contains(text, "<polyline") || len(text) > 20_000 {
			t.Errorf("%v: %d bytes\n%.2000s", values[:2], len(text), text)
		}
		if len(values) == len(long) && !strings.Contains(text, ",29.2") {
			t.Error("the spike of a long curve is not drawn")
		}
	}
}

func TestOwnCurveHasAGapWhereTheHospitalWasOffline(t *testing.T) {
	joint := measured(losses(1, -1, 1, -1, 1, -1, 1, -1, 1), "loss")
	if parts := unbroken(measured(losses(1, -1, 1, -1, -1, -1, 1, -1, 1), "loss"), joint); len(parts) != 2 || len(parts[1]) != 2 {
		t.Errorf("%v", parts)
	}
}

func TestAbbreviatedErrorsAreMinimised(t *testing.T) {
	for name, least := range map[string]bool{"mse": true, "val_RMSE": true, "mae": true, "brier": true, "dice": false, "maecenas": false} {
		if rule, err := ParseRule(name, 0, []string{name}); err != nil || rule.Least != least {
			t.Errorf("%s: %+v, %v", name, rule, err)
		}
	}
}

func TestCalibrationAndConfusionAreShown(t *testing.T) {
	many := 1234
	calibrated := stoppedReport()
	confused := stoppedReport()
	calibrated.Calibration = []Group{{Examples: 200, Events: 50, Predicted: 0.225}}
	confused.Confusion = &Confusion{Classes: []string{"mild", "grave"}, Counts: [][]*int{{&many, nil}, {nil, nil}}}

	for r, wanted := range map[*Report][]string{&calibrated: {"22.5 %", "25.0 %"}, &confused: {"grave", "1,234", "need not be 0"}} {
		page, err := HTML([]Report{*r})
		require.NoError(t, err)
		for _, want := range wanted {
			if !strings.Contains(r.Text(), want) || !strings.Contains(string(page), want) {
				t.Errorf("no %q in the page, or in\n%s", want, r.Text())
			}
		}
	}
}
