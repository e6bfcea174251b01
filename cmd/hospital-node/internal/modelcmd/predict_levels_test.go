package modelcmd

import (
	"slices"
	"strings"
	"testing"
)

// stagedModel tells stage IV from stage I only by a flag. Grade 4 has joined grade 3, and the unknown grade has joined grade 1.
const stagedModel = `{"question": "nnet(y ~ ., merged = list(stage = c('I', 'IV')), merged_by = list(stage = c('spread')))",
	"scale": "value", "outcome": {"variable": "y"},
	"network": {"columns": [{"name": "stageII", "factors": [{"variable": "stage", "level": "II"}], "mean": 0, "sd": 1},
			{"name": "spreadyes", "factors": [{"variable": "spread", "level": "yes"}], "mean": 0, "sd": 1},
			{"name": "grade2", "factors": [{"variable": "grade", "level": "2"}], "mean": 0, "sd": 1},
			{"name": "grade3", "factors": [{"variable": "grade", "level": "3"}], "mean": 0, "sd": 1},
			{"name": "grade4", "factors": [{"variable": "grade", "level": "4"}], "mean": 0, "sd": 1}],
		"weights": [0, 1, 9, 20, 30, 30], "missing": "typical", "tolerant": true, "joined": {"grade": ["4", "9"]}},
	"dictionary": {"variables": [{"name": "stage", "levels": ["I", "II", "IV"]}, {"name": "spread", "levels": ["no", "yes"]},
		{"name": "grade", "levels": ["1", "2", "3", "4", "9"]}]}}`

func TestPredictMarksAMergedLevelWithoutTheInputThatTellsItApart(t *testing.T) {
	const rows = "stage,spread,grade\nIV,,2\nI,,2\nII,,2\nIV,yes,2\nI,no,2\n,,2\n"
	r, _, _ := scoreRows(t, stagedModel, rows, false)
	if want := []bool{true, true, false, false, false, false}; !slices.Equal(r.Replaced, want) {
		t.Errorf("got the marks %v, want %v", r.Replaced, want)
	}

	unmerged := strings.Replace(stagedModel, `"level": "II"`, `"level": "IV"`, 1)
	if r, _, _ = scoreRows(t, unmerged, rows, false); slices.Contains(r.Replaced, true) {
		t.Errorf("got the marks %v, although stage IV has a column", r.Replaced)
	}
}

func TestPredictWarnsOfTheLevelsThatOthersHaveJoined(t *testing.T) {
	for grades, want := range map[string]string{
		"2":     "",
		"1 1 2": "2 rows with grade = 1 also rest on the study's patients with 9,",
		"3 2":   "1 row with grade = 3 also rest on the study's patients with 4,",
		"1 3":   "2 rows with grade = 3 or 1 also rest on the study's patients with 4 or 9,",
	} {
		rows := "stage,spread,grade\n"
		for grade := range strings.FieldsSeq(grades) {
			rows += "I,no," + grade + "\n"
		}

		r, _, _ := scoreRows(t, stagedModel, rows, false)
		got := strings.Join(r.Warnings, "\n")
		if len(r.Warnings) != min(1, len(want)) || !strings.Contains(got, want) || r.Predicted != r.Patients {
			t.Errorf("grades %s: got %d predictions and %q, want all and %q", grades, r.Predicted, got, want)
		}
	}
}
