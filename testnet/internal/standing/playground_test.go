package standing

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.uber.org/goleak"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/trainer"
)

// TestHelpersOfAPlayground: members that the study names as helpers run beside the hospitals that have tables.
func TestHelpersOfAPlayground(t *testing.T) {
	const ward = "../../../examples/ward/"
	dictionary, err := os.ReadFile(ward + "dictionary.toml")
	require.NoError(t, err)
	dir := t.TempDir()
	file := filepath.Join(dir, "study.toml")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dictionary.toml"), dictionary, 0o600))
	require.NoError(t, os.WriteFile(file, []byte(`name = "back"
dictionary = "dictionary.toml"
reveal = "coefficients"
helpers = ["university"]
[analysis]
"Who comes back" = "glm(readmitted ~ age, binomial)"
`), 0o600))

	all, err := Playground{Study: file, Tables: []string{ward + "bern.csv"}}.members()
	require.NoError(t, err)
	if want := []Table{{"bern", ward + "bern.csv"}, {Name: "university"}}; !slices.Equal(all, want) {
		t.Errorf("members are %v, want %v", all, want)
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

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
