package modelcmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
)

// scoreRows runs predict with a model's JSON, and returns the report, the rows and what people read.
func scoreRows(t *testing.T, model, rows string, clip bool) (r *predictReport, scored, notes string) {
	dir := t.TempDir()
	f := &predictFlags{file: filepath.Join(dir, "model.json"), patients: filepath.Join(dir, "new.csv"), clip: clip}
	require.NoError(t, os.WriteFile(f.file, []byte(model), 0o600))
	require.NoError(t, os.WriteFile(f.patients, []byte(rows), 0o600))

	var stderr strings.Builder
	f.out = filepath.Join(dir, "scored.csv")
	r, err := runPredict(t.Context(), &cli.App{Stdout: io.Discard, Stderr: &stderr, JSON: true}, f)
	require.NoError(t, err)
	text, err := os.ReadFile(f.out)
	require.NoError(t, err)
	return r, string(text), stderr.String()
}

// The model's term is computed from the clipped value, of a column that its question wrote in backticks.
func TestPredictClipsOnlyValuesOutOfRange(t *testing.T) {
	const age = "`Age at entry`"
	const model = `{"question": "lm(y ~ .)", "scale": "value", "outcome": {"variable": "y"}, "population": "` + age + ` >= 18",
		"coefficients": [{"name": "twice", "factors": [{"variable": "twice"}], "estimate": 1}],
		"dictionary": {"variables": [{"name": "Age at entry", "range": [18, 90], "missing": [999]},
			{"name": "twice", "range": [0, 500], "value": "2 * ` + age + `"}]}}`
	const rows = "id,Age at entry\na,60\nb,95\nc,12\nd,999\ne,>89\n"

	r, _, notes := scoreRows(t, model, rows, false)
	if r.Predicted != 1 || r.Clipped != nil || !strings.Contains(notes, "out of range in 2 rows") || !strings.Contains(notes, "--clip") {
		t.Errorf("without --clip: %+v\n%s", r, notes)
	}

	r, scored, _ := scoreRows(t, model, rows, true)
	const want = "id,Age at entry,prediction,clipped\na,60,120,no\nb,95,180,yes\nc,12,,no\nd,999,,no\ne,>89,,no\n"
	if scored != want || r.Outside != 1 || !slices.Equal(r.Clipped, []bool{false, true, false, false, false}) {
		t.Errorf("with --clip: %+v\n%s\nexpected\n%s", r, scored, want)
	}
}

func TestPredictScoresAGapButNoInvalidValue(t *testing.T) {
	const model = `{"question": "lm(y ~ is.na(x))", "scale": "value", "outcome": {"variable": "y"},
		"coefficients": [{"name": "lacks", "factors": [{"variable": "lacks", "level": "yes"}], "estimate": 7}],
		"dictionary": {"variables": [{"name": "x", "range": [0, 10]}, {"name": "lacks", "levels": ["no", "yes"], "value": "is.na(x)"}]}}`

	_, scored, notes := scoreRows(t, model, "id,x\na,9\nb,\nc,NA\nd,11\ne,>10\n", false)
	const want = "id,x,prediction\na,9,0\nb,,7\nc,NA,7\nd,11,\ne,>10,\n"
	if scored != want || !strings.Contains(notes, "left out x is out of range in 1 row, x is invalid in 1 row\n") {
		t.Errorf("got\n%s%s\nexpected\n%s", scored, notes, want)
	}
}

func TestPredictWithholdsWhatASimplifiedNetworkHasNotLearned(t *testing.T) {
	const model = `{"question": "nnet(y ~ .)", "scale": "value", "outcome": {"variable": "y"}, "population": "dose <= 9",
		"network": {"columns": [{"name": "stageII", "factors": [{"variable": "stage", "level": "II"}], "mean": 0, "sd": 1}],
			"weights": [3, 4], "missing": "typical", "joined": {"stage": ["missing"]}},
		"dictionary": {"variables": [{"name": "stage", "levels": ["missing", "I", "II"]}, {"name": "dose", "range": [0, 9]}]}}`

	for _, clip := range []bool{false, true} {
		r, scored, notes := scoreRows(t, model, "stage,dose\nII,0\n,0\nmissing,0\nII,50\n", clip)
		if r.Predicted != 1 || r.Predictions[0] != 7 || !strings.Contains(notes, "1 row with stage = missing") {
			t.Errorf("clip %v: want predictions for the first row only, and the reason:\n%s%s", clip, scored, notes)
		}
	}
}

// The file is larger than a batch of the model and than a piece of the output.
func TestPredictKeepsTheOrderOfManyRows(t *testing.T) {
	var rows, want strings.Builder
	for row := range 30_000 {
		age := 18 + row%71
		fmt.Fprintf(&rows, "%d,I,%d\n", age, row%10)
		fmt.Fprintf(&want, "%d,I,%d,%[1]d,no,,\n", age, row%10)
	}

	_, scored, _ := scoreRows(t, tolerantModel, "age,stage,dose\n"+rows.String(), false)
	if _, body, _ := strings.Cut(scored, "\n"); body != want.String() {
		t.Errorf("the rows have other predictions than their ages:\n%.300s", scored)
	}
}
