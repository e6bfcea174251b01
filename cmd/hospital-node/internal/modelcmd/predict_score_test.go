package modelcmd

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
)

// modelOfOutcome returns a model whose score is (x − 12)/4.
func modelOfOutcome(outcome, scale, level string) string {
	return fmt.Sprintf(`{"question": %q, "scale": %q, "outcome": {"variable": %q, "level": %q},
		"network": {"columns": [{"name": "x", "factors": [{"variable": "x"}], "mean": 12, "sd": 4}], "weights": [0, 1]},
		"dictionary": {"variables": [{"name": "x", "range": [0, 900]}]}}`, "nnet("+outcome+" ~ .)", scale, outcome, level)
}

// rowsWithOutcomes returns, in R: i <- 0:199; x <- (i*7) %% 23; y <- (i*13) %% 31 < x; z <- (x-12)/4 + (i*13) %% 31/10 - 1. Three more
// rows lack the input or the outcomes.
func rowsWithOutcomes(event, none string) string {
	rows := "x,Y,z\n3,,\n4,NA,NA\n," + event + ",1\n"
	for i := range 200 {
		x := i * 7 % 23
		y := none
		if i*13%31 < x {
			y = event
		}
		rows += fmt.Sprintf("%d,%s,%.2f\n", x, y, float64(x-12)/4+float64(i*13%31)/10-1)
	}
	return rows
}

func TestPredictScoresAsRDoes(t *testing.T) {
	isClose := func(a, b float64) bool { return math.Abs(a-b) <= 1e-7 }

	// The AUC with DeLong's interval from all pairs, sum(y), sum(p), and the slope of glm(y ~ qlogis(p), binomial).
	want := []float64{0.776012665138, 0.711602189652, 0.840423140624, 71, 92.084476675380, 0.681815982495}
	for _, c := range []struct{ outcome, level, event, none, named string }{
		{"y", "yes", "Yes", "no", `"yes" counts as the event and "no" as none`},
		{"y", "", "1.0", "0", `"1" counts as the event and "0" as none`},
		{"factor(y)", "2", "2", "1", `"2" counts as the event and "1" as none`},
		{`y == "dead"`, "TRUE", "dead", "alive", `"dead" counts as the event and "alive" as none`},
		{`y != "alive"`, "TRUE", "dead", "alive", `"dead" counts as the event and "alive" as none`},
		{"y > 7", "TRUE", "8", "7", `"y > 7" counts as the event`},
	} {
		r, _, notes := scoreRows(t, modelOfOutcome(c.outcome, "probability", c.level), rowsWithOutcomes(c.event, c.none), false)
		if !strings.Contains(notes, c.named) || !strings.Contains(notes, "flatter") {
			t.Errorf("%s: want %q and a caution in:\n%s", c.outcome, c.named, notes)
			continue
		}
		s := r.Score
		got := []float64{s.AUC, s.Interval[0], s.Interval[1], float64(s.Observed), s.Expected, float64(s.Slope)}
		if !slices.EqualFunc(got, want, isClose) {
			t.Errorf("%s: got %v, want %v", c.outcome, got, want)
		}
	}

	r, _, notes := scoreRows(t, modelOfOutcome("z", "value", ""), rowsWithOutcomes("1", "0"), false)
	if s := r.Score; s.Rows != 200 || !isClose(float64(s.MSE), 1.04285) || !isClose(float64(s.RSquared), 0.709258394058) {
		t.Errorf("want an MSE of 1.04285 and an R² of 0.70926 in 200 rows:\n%s", notes)
	}
}

func TestPredictLeavesOutAStrayOutcome(t *testing.T) {
	for _, c := range []struct{ outcome, level, event, none string }{{"y", "Y", "Y", "N"}, {"y > 7", "TRUE", "8", "7"}} {
		rows := strings.Replace(rowsWithOutcomes(c.event, c.none), "\n", "\n5,U,1\n", 1)
		r, _, notes := scoreRows(t, modelOfOutcome(c.outcome, "probability", c.level), rows, false)
		if s := r.Score; s.Rows != 200 || s.Observed != 71 || !strings.Contains(notes, "without 1 row with another value") {
			t.Errorf("%s: want 71 events in 200 rows, and one row left out:\n%s", c.outcome, notes)
		}
	}
}

func TestPredictSaysWhyItGivesNoScore(t *testing.T) {
	binary := modelOfOutcome("y", "probability", "yes")
	compared := modelOfOutcome("y > 7", "probability", "TRUE")
	for _, c := range []struct{ model, rows, reason string }{
		{binary, rowsWithOutcomes("yes", "no") + strings.Repeat("5,Meier,1\n", 8), "a third value in 8 rows"},
		{binary, rowsWithOutcomes("ja", "nein"), "a third value"},
		{compared, rowsWithOutcomes("9", "2") + strings.Repeat("5,Meier,1\n", 5), "a text in 5 rows"},
		{binary, rowsWithOutcomes("no", "no"), "no row has the event"},
		{binary, rowsWithOutcomes("yes", "yes") + "5,Meier,1\n", "as many without"},
		{modelOfOutcome(`y != "no"`, "probability", "TRUE"), rowsWithOutcomes("no", "no") + "5,Meier,1\n", "as many without"},
		{modelOfOutcome("y", "probability", "1"), rowsWithOutcomes("2", "1"), "coded 1 and 2"},
		{compared, rowsWithOutcomes("9", "2") + "5,>7,1\n", "a limit"},
		{compared, rowsWithOutcomes("9", "2") + "5,999,1\n", "a code"},
	} {
		r, _, notes := scoreRows(t, c.model, c.rows, false)
		if !strings.Contains(notes, c.reason) || r.Score.Binary != nil || strings.Contains(notes, "Meier") {
			t.Errorf("want the reason %q, and neither a score nor a cell, in:\n%s", c.reason, notes)
		}
	}

	for _, rows := range []string{"x\n3\n4\n", "x,y\n3,\n4,\n"} {
		if r, _, _ := scoreRows(t, binary, rows, false); r.Score != nil {
			t.Errorf("%q has the score %+v, want none", rows, r.Score)
		}
	}
}

func TestSeparatedOrEqualRisksHaveNoCalibrationSlope(t *testing.T) {
	for _, rows := range []string{"3,no\n20,yes\n", "3,no\n3,yes\n", "3,no\n3,yes\n20,yes\n"} {
		r, _, _ := scoreRows(t, modelOfOutcome("y", "probability", "yes"), "x,y\n"+strings.Repeat(rows, 9), false)
		text, err := json.Marshal(r.Score)
		require.NoError(t, err)
		if !strings.Contains(string(text), `"calibration_slope":null`) {
			t.Errorf("%q gives %s, want no slope", rows, text)
		}
	}
}

// expectThroughMapping runs predict on a table.toml that names new.csv, and checks what it prints.
func expectThroughMapping(t *testing.T, model, rows, mapping, want string) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"model.json": model, "new.csv": rows, "table.toml": mapping} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}

	var printed strings.Builder
	cmd := NewPredict(&cli.App{Stdout: &printed, Stderr: &printed})
	cmd.SetArgs([]string{dir + "/table.toml", "--model", dir + "/model.json", "--out", dir + "/out.csv"})
	require.NoError(t, cmd.ExecuteContext(t.Context()))
	if !strings.Contains(printed.String(), want) {
		t.Errorf("want %q in:\n%s", want, &printed)
	}
}

func TestTheMinimumOfAScoreCountsPatientsAndNotRows(t *testing.T) {
	rows := "id,x,y\n"
	for i := range 40 {
		rows += fmt.Sprintf("p%d,%d,no\nq%d,%d,yes\n", i, i, i%4, i)
	}
	expectThroughMapping(t, modelOfOutcome("y", "probability", "yes"), rows, "file = 'new.csv'\npatient = 'id'\nrow = 'all'", "needs 5 patients")
}

func TestPredictScoresTheOutcomeOfATableToml(t *testing.T) {
	for _, lines := range []string{`recode.ill = { ja = "yes", nein = "no" }` + "\ncolumn.ill = 'Y'", `column.ill = 'Y == "ja"'`} {
		expectThroughMapping(t, modelOfOutcome("ill", "probability", "yes"), rowsWithOutcomes("ja", "nein"),
			"file = 'new.csv'\nmissing = ['NA']\n"+lines, "AUC 0.78")
	}
}

func TestPredictFindsAnOutcomeWhoseHeaderHasAUnit(t *testing.T) {
	for _, c := range []struct{ outcome, level, headers, want string }{
		{"y", "8", "Y (30 d),z", "AUC 0.78"},
		{"y > 7", "TRUE", "Y (days),z", `(column "Y (days)") in 200 rows`},
		{"y > 7", "TRUE", "Y (days),Y (hours)", `write column.y = "Y (days)"`},
		{"y_2", "8", "Y (30 d),z", `write column.y_2 = "Y (30 d)"`},
	} {
		rows := strings.Replace(rowsWithOutcomes("8", "7"), "Y,z", c.headers, 1)
		_, _, notes := scoreRows(t, modelOfOutcome(c.outcome, "probability", c.level), rows, false)
		if !strings.Contains(notes, c.want) {
			t.Errorf("want %q in:\n%s", c.want, notes)
		}
	}
}

func TestNewPatientsNeedNoColumnThatIdentifiesThem(t *testing.T) {
	expectThroughMapping(t, modelOfOutcome("ill", "probability", "yes"), "x\n3\n4\n", "file = 'new.csv'\npatient = 'MRD No.'", "2 of 2 patients")
}

func TestPredictScoresAnOutcomeWhoseGapsAreRecoded(t *testing.T) {
	for _, c := range []struct{ event, none, recode string }{
		{"yes", "", `"" = "no"`},
		{"x", "NA", `x = "yes", NA = "no"`},
		{"", "no", `"" = "yes"`},
	} {
		expectThroughMapping(t, modelOfOutcome("y", "probability", "yes"), rowsWithOutcomes(c.event, c.none),
			"file = 'new.csv'\nrecode.y = { "+c.recode+" }", "AUC 0.7")
	}
}
