package modelcmd

import (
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
	const rows = "age,stage,dose\n60,II,0\n,,0\n95,I,0\n>85,I,0\n999,I,0\n60,X,0\n60,IV,0\n95,I,50\n"
	const want = "age,stage,dose,prediction,replaced\n60,II,0,1060,no\n,,0,50,no\n95,I,0,90,yes\n>85,I,0,85,yes\n999,I,0,50,yes\n" +
		"60,X,0,60,yes\n60,IV,0,60,yes\n95,I,50,,no\n"

	r, scored, notes := scoreRows(t, tolerantModel, rows, false)
	if scored != want || !slices.Equal(r.Replaced, []bool{false, false, true, true, true, true, true, false}) {
		t.Errorf("got %v and\n%swant\n%s", r.Replaced, scored, want)
	}
	const count = "marks 5 of 8 rows with a value that the model has not learned: age in 3 and stage in 2."
	if !strings.Contains(notes, count) || !strings.Contains(strings.Join(r.Warnings, " "), count) {
		t.Errorf("want %q in the report and in:\n%s", count, notes)
	}

	if r, _, _ = scoreRows(t, tolerantModel, rows, true); slices.Index(r.Clipped, true) != 2 || slices.Contains(r.Clipped[3:], true) {
		t.Errorf("--clip marks %v, want the third row alone", r.Clipped)
	}
}

func TestPredictNamesAColumnInAnotherUnit(t *testing.T) {
	rows := "age,stage,dose\n" + strings.Repeat("600,I,0\n", 20)
	r, _, notes := scoreRows(t, tolerantModel, rows, false)
	if r.Predictions[0] != 50 || !strings.Contains(notes, "another unit, language or column for age.") {
		t.Errorf("got the prediction %v, want that of a gap, and a warning in:\n%s", r.Predictions[0], notes)
	}
}

func TestPredictNamesALargerUnitWithinTheRange(t *testing.T) {
	inMonths := strings.Replace(tolerantModel, "[18, 90]", "[0, 1200]", 1)
	for rows, want := range map[string]bool{"5,I,0\n17,I,0\n": true, "60,I,0\n204,I,0\n": false} {
		_, _, notes := scoreRows(t, inMonths, "age,stage,dose\n"+strings.Repeat(rows, 10), false)
		if strings.Contains(notes, "All values of age lie at the very bottom") != want {
			t.Errorf("with %q, want a warning %v in:\n%s", rows, want, notes)
		}
	}
}

func TestAPrivateModelMarksValuesFarBeyondItsCutoff(t *testing.T) {
	const model = `{"question": "nnet(y ~ ., adaptive = TRUE, revision = 3)", "scale": "value", "outcome": {"variable": "y"},
		"network": {"columns": [{"name": "ph", "factors": [{"variable": "ph"}], "mean": 7.3, "sd": 0.1}],
			"weights": [0, 1], "missing": "mean", "tolerant": true, "cutoff": 4},
		"dictionary": {"variables": [{"name": "ph", "range": [-4294967296, 4294967296]}]}}`
	const rows = "id,ph\na,7.3\nb,6.8\nc,\nd,7105\ne,999\nf,0\n"

	r, _, notes := scoreRows(t, model, rows, false)
	if want := []bool{false, false, false, true, true, true}; !slices.Equal(r.Replaced, want) || !strings.Contains(notes, "ph in 3") {
		t.Errorf("it marks %v, want %v:\n%s", r.Replaced, want, notes)
	}
	if r, _, _ = scoreRows(t, strings.Replace(model, `, "cutoff": 4`, "", 1), rows, false); slices.Contains(r.Replaced[:4], true) {
		t.Errorf("a model without a cutoff marks %v", r.Replaced)
	}

	r, _, notes = scoreRows(t, strings.Replace(model, ", revision = 3", "", 1), rows, false)
	if slices.Contains(r.Replaced, true) || !strings.Contains(notes, "ph in 3 rows") {
		t.Errorf("a model of an earlier release marks %v, want only a warning:\n%s", r.Replaced, notes)
	}
}
