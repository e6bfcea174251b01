package modelcmd

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// tolerantModel predicts age + 1000 for stage II. A gap has the age 50 and stage I.
const tolerantModel = `{"question": "nnet(y ~ .)", "scale": "value", "outcome": {"variable": "y"}, "population": "dose <= 9",
	"network": {"columns": [{"name": "age", "factors": [{"variable": "age"}], "mean": 50, "sd": 1},
			{"name": "stageII", "factors": [{"variable": "stage", "level": "II"}], "mean": 0, "sd": 1}],
		"weights": [50, 1, 1000], "missing": "typical", "tolerant": true, "joined": {"stage": ["IV"]}},
	"dictionary": {"variables": [{"name": "age", "range": [18, 90]}, {"name": "stage", "levels": ["I", "II", "IV"]},
		{"name": "dose", "range": [0, 9]}]}}`

func TestPredictMarksEveryReplacedRow(t *testing.T) {
	const rows = "age,stage,dose\n60,II,0\n,II,0\n95,I,0\n>85,I,0\n999,I,0\n60,X,0\n95,IV,0\n95,I,50\n"
	const want = "age,stage,dose,prediction,replaced,replaced_inputs,filled\n60,II,0,1060,no,,\n,II,0,1050,no,,age\n95,I,0,90,yes,age,\n" +
		">85,I,0,85,yes,age,\n999,I,0,50,yes,age,age\n60,X,0,60,yes,stage,stage\n95,IV,0,90,yes,\"age, stage\",\n95,I,50,,no,,\n"

	r, scored, notes := scoreRows(t, tolerantModel, rows, false)
	if scored != want || !slices.Equal(r.Replaced, []bool{false, false, true, true, true, true, true, false}) {
		t.Errorf("got %v and\n%swant\n%s", r.Replaced, scored, want)
	}
	if got := fmt.Sprint(r.ReplacedInputs, r.Filled); got != "[[] [] [age] [age] [age] [stage] [age stage] []] [[] [age] [] [] [age] [stage] [] []]" {
		t.Errorf("the report names %s", got)
	}
	const count = "marks 5 of 8 rows with a value that the model has not learned: age in 4 and stage in 2."
	if !strings.Contains(notes, count) || !strings.Contains(strings.Join(r.Warnings, " "), count) {
		t.Errorf("want %q in the report and in:\n%s", count, notes)
	}

	if r, _, _ = scoreRows(t, tolerantModel, rows, true); slices.Index(r.Clipped, true) != 2 || slices.Contains(r.Clipped[3:6], true) {
		t.Errorf("--clip marks %v, want the third row, but no limit or code", r.Clipped)
	}
}

func TestPredictNamesAColumnInAnotherUnit(t *testing.T) {
	rows := "age,stage,dose\n" + strings.Repeat("600,I,0\n", 20)
	r, _, notes := scoreRows(t, tolerantModel, rows, false)
	if r.Predictions[0] != 50 || !strings.Contains(notes, "another unit, language or column for age.") {
		t.Errorf("got the prediction %v, want that of a gap, and a warning in:\n%s", r.Predictions[0], notes)
	}
}

// The dose only selects the population, and a code is no value.
func TestPredictGivesNoRiskWithoutAnyInput(t *testing.T) {
	r, scored, _ := scoreRows(t, tolerantModel, "age,stage,dose\n,,0\n999,X,0\n,I,0\n", false)
	if !strings.HasSuffix(scored, "\n,,0,,no,,\n999,X,0,,no,,\n,I,0,50,no,,age\n") || r.Predicted != 1 {
		t.Errorf("want a prediction for the last row alone:\n%s", scored)
	}
}

func TestAPrivateModelMarksEveryValueThatItCutsOff(t *testing.T) {
	const model = `{"question": "nnet(y ~ ., adaptive = TRUE)", "scale": "value", "outcome": {"variable": "y"},
		"network": {"columns": [{"name": "age", "factors": [{"variable": "age"}], "mean": 70, "sd": 10},
				{"name": "shockyes", "factors": [{"variable": "shock", "level": "yes"}], "mean": 0, "sd": 0.1}],
			"weights": [0, 1, 0], "missing": "mean", "tolerant": true, "cutoff": 4},
		"dictionary": {"variables": [{"name": "age", "range": [-4294967296, 4294967296]}, {"name": "shock", "levels": ["no", "yes"]}]}}`
	const rows = "age,shock\n70,yes\n30,no\n,no\n29,no\n-9,no\n150,no\n"

	r, _, notes := scoreRows(t, model, rows, false)
	if want := []bool{false, false, false, true, true, true}; !slices.Equal(r.Replaced, want) || !strings.Contains(notes, "age in 3") {
		t.Errorf("it marks %v, want %v:\n%s", r.Replaced, want, notes)
	}
	if r, _, _ = scoreRows(t, strings.Replace(model, `, "cutoff": 4`, "", 1), rows, false); slices.Contains(r.Replaced, true) {
		t.Errorf("a model without a cutoff marks %v", r.Replaced)
	}

	// A code far beyond the cutoff is a gap, and no extreme age.
	_, scored, notes := scoreRows(t, model, "age,shock\n999,no\n150,no\n99,no\n", false)
	if !strings.HasSuffix(scored, "\n999,no,0,yes,age,age\n150,no,4,yes,age,\n99,no,2.9,no,,\n") ||
		!strings.Contains(notes, "a code for a missing value") {
		t.Errorf("want 999 alone to count as missing:\n%s%s", scored, notes)
	}
}
