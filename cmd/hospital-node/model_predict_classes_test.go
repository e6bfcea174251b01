package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/fitted"
	"consilium/model/table"
)

// modelOfAge returns the file of a model with three classes.
func modelOfAge(t *testing.T) []byte {
	age := fitted.Column{Name: "age", Factors: []fitted.Factor{{Variable: "age"}}}
	m := &fitted.Model{
		Scale:      fitted.Class,
		Outcome:    fitted.Outcome{Variable: "stage"},
		Dictionary: &table.Dictionary{Variables: []table.Variable{{Name: "age", Range: [2]float64{0, 120}, Step: 1}}},
		Network: &fitted.Network{
			Columns: []fitted.Standardised{{Column: age, Mean: 60, SD: 10}},
			Levels:  []string{"early", "middle", "late"},
			Weights: []float64{0, -2, 1, 0, 0, 2},
		},
	}
	text, err := m.Text()
	require.NoError(t, err)
	return text
}

func TestPredictWritesTheProbabilityOfEachClass(t *testing.T) {
	dir := t.TempDir()
	model := filepath.Join(dir, "model.json")
	patients := filepath.Join(dir, "new.csv")
	require.NoError(t, os.WriteFile(model, modelOfAge(t), 0o600))
	require.NoError(t, os.WriteFile(patients, []byte("id,age\na,60\nb,90\nc,\n"), 0o600))

	out := typeCommand(t, 0, "predict", "--model", model, patients)
	for _, want := range []string{"prediction,probability_early,probability_middle,probability_late", "a,60,middle,0.211942,0.576117",
		"b,90,late,", "c,,,,,"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing in %s", want, out)
		}
	}

	out = strings.Join(strings.Fields(typeCommand(t, 0, "predict", "--model", model, patients, "--json")), "")
	if want := `"predictions":[1,2,null],"levels":["early","middle","late"],"probabilities":[[0.2119`; !strings.Contains(out, want) {
		t.Errorf("%s is missing in %s", want, out)
	}

	out = typeCommand(t, exitFailed, "model", "export", "--model", model, "--format", "onnx", "--out", filepath.Join(dir, "m.onnx"))
	if !strings.Contains(out, "cannot be exported to ONNX") {
		t.Errorf("the export says %s", out)
	}
}
