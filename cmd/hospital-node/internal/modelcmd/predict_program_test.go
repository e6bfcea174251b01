package modelcmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
)

func init() { trainertest.Serve() }

func TestPredictWarnsOfAnInputWithoutAColumn(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}

	bundle := &trainer.Bundle{}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: dir}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{}))
	bundle.Inputs = []string{"age", "bmi"}
	bundle.Outcome = "ill"
	write("program.toml", string(bundle.Encode()))
	write("dictionary.toml", "[variable]\nage = { range = [0, 120] }\nbmi = { range = [10, 60] }\nill = { levels = ['no', 'yes'] }\n")

	s, err := study.Read(write("study.toml", "name = 'pilot'\ndictionary = 'dictionary.toml'\n[program]\nfile = 'program.toml'\n"))
	require.NoError(t, err)
	plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 4})
	require.NoError(t, err)
	state, err := trainer.New(t.Context(), plan, trainer.Config{}).Start()
	require.NoError(t, err)
	model := filepath.Join(dir, "results")
	require.NoError(t, job.Place{Home: dir}.Write(model, s, state))

	// Both tables lack the outcome, as new patients do.
	for patients, want := range map[string]int{"age\n40\n": 1, "age,bmi\n40,25\n": 0} {
		var notes strings.Builder
		f := &predictFlags{file: model, patients: write("new.csv", patients)}
		f.program = strings.Join(trainertest.Command(), " ")
		_, err := runPredict(t.Context(), &cli.App{Stdout: io.Discard, Stderr: &notes}, f)
		require.NoError(t, err)

		const warning = "The table has no column for the input "
		if text := notes.String(); strings.Count(text, warning) != want || strings.Count(text, warning+"bmi") != want {
			t.Errorf("%q: want %d warnings, of bmi, in\n%s", patients, want, text)
		}
	}
}

// A trained model is kept with its program, which predicts for new patients. They have no outcome yet.
func TestPredictByProgram(t *testing.T) {
	home := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(home, name)
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}
	bundle := &trainer.Bundle{}
	require.NoError(t, trainer.Inspect(t.Context(), trainer.Config{
		Place: trainer.Place{
			Command: trainertest.Command(),
			Folder:  home,
		},
	}, bundle, trainer.Start{}))
	write("program.toml", string(bundle.Encode()))
	write("dictionary.toml", "[variable]\nage = { range = [0, 120] }\nill = { levels = [\"no\", \"yes\"] }\n")
	s, err := study.Read(write("study.toml", "name = \"pilot\"\ndictionary = \"dictionary.toml\"\n[program]\nfile = \"program.toml\"\n"))
	require.NoError(t, err)
	plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 4})
	require.NoError(t, err)
	state, err := trainer.New(t.Context(), plan, trainer.Config{}).Start()
	require.NoError(t, err)
	require.NoError(t, job.Place{Home: home}.Write(results.Folder(home, "pilot"), s, state))
	write("config.toml", "name = \"north\"\nprogram = \""+strings.Join(trainertest.Command(), " ")+"\"\n")
	trained := filepath.Join(node.StudyDir(home, s.Hash()), "program")
	require.NoError(t, os.MkdirAll(trained, 0o700))
	out := &strings.Builder{}
	errOut := &strings.Builder{}
	a := &cli.App{Stdout: out, Stderr: errOut}
	f := &predictFlags{home: home, study: "pilot", patients: write("new.csv", "age\n40\n70\n")}
	_, err = runPredict(t.Context(), a, f)
	if err != nil || strings.ReplaceAll(out.String(), "\t", ",") != "age,prediction\n40,1\n70,2\n" {
		t.Fatalf("%v\n%s%s", err, out, errOut)
	}
	if files, _ := os.ReadDir(trained); len(files) == 0 {
		t.Error("the program predicts in another folder than it trained in, where it may have kept layers")
	}
}

func TestTheFilesOfAnUnapprovedModelAreNeitherUnpackedNorRun(t *testing.T) {
	m := &results.Trained{Plan: &trainer.Plan{Bundle: &trainer.Bundle{Run: []string{"other.py"}, Files: []trainer.File{{Name: "other.py"}}}}}
	_, err := (&predictFlags{file: "out", program: "python3 train.py"}).programConfig(m, t.TempDir())
	if err != nil || m.Plan.Run != nil || m.Plan.Files != nil {
		t.Errorf("the model's own files would be unpacked or run: %v", err)
	}
}
