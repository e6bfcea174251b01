package testnet

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/curve"
	"consilium/internal/require"
	"consilium/node"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
)

func TestADemoOfAProgramHasAllCurves(t *testing.T) {
	if testing.Short() {
		t.Skip("real nodes and programs")
	}
	o := TrainOptions{Cohort: NoTables(4), Command: trainertest.Command(), Rounds: 3, Faults: []string{"kill:hospital-4@2:commit"}}
	report, err := Train(t.Context(), o, unheard())
	require.NoError(t, err)

	r := report.Training[0]
	if want := []curve.Absence{{Hospital: "hospital-4", From: 2, To: 3}}; !slices.Equal(r.Absences, want) || len(r.Untested) != 1 {
		t.Errorf("absences %v, missing from the test: %v", r.Absences, r.Untested)
	}
	if len(r.Points) != 4 || r.Points[1].Hospitals != 4 || r.Points[2].Hospitals != 3 || len(r.Own) != 4 || len(r.Own[0].Points) != 4 {
		t.Errorf("%+v", r)
	}
}

func TestAPlaygroundRunsTheProgramOfItsStudy(t *testing.T) {
	folder := t.TempDir()
	bundle := &trainer.Bundle{Run: []string{"train.py"}, Tensors: []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{1}}}}
	f := Playground{Dir: filepath.Join(folder, "testnet"), Study: filepath.Join(folder, "study.toml")}
	require.NoError(t, os.WriteFile(f.Study, []byte("name = \"a\"\n[program]\nfile = \"program.toml\"\n"), 0o600))

	interpreter := func() string {
		require.NoError(t, os.WriteFile(filepath.Join(folder, "program.toml"), bundle.Encode(), 0o600))
		federation, _, err := f.Found(t.Context(), "hospital-node")
		require.NoError(t, err)
		settings, err := node.ReadSettings(federation.Members()[3].Home)
		require.NoError(t, err)
		return settings.Program
	}

	if bundle.CheckedWith = "/bin/sh"; interpreter() != "/bin/sh" {
		t.Error("the hospitals do not use the interpreter with which the program was checked")
	}
	if f.Interpreter = "python3 -u"; interpreter() != "python3 -u" {
		t.Error("a testnet that is reopened does not take the interpreter that is named")
	}
	if got := findInterpreter("/on/another/machine/python", bundle.Run); got != "python3" {
		t.Errorf("without that interpreter it is %q", got)
	}
}
