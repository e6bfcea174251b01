package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
	a := &app{stdout: out, stderr: errOut}
	f := &predictFlags{modelChoice: modelChoice{home: home, study: "pilot"}, patients: write("new.csv", "age\n40\n70\n")}
	_, err = runPredict(t.Context(), a, f)
	if err != nil || strings.ReplaceAll(out.String(), "\t", ",") != "age,prediction\n40,1\n70,2\n" {
		t.Fatalf("%v\n%s%s", err, out, errOut)
	}
	if files, _ := os.ReadDir(trained); len(files) == 0 {
		t.Error("the program predicts in another folder than it trained in, where it may have kept layers")
	}
}

func TestPredictFindsWhatTheProgramWroteInADemo(t *testing.T) {
	start := "exec " + strings.Join(trainertest.Command(), " ")
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"train.sh":   "touch scaler && " + start,
		"predict.sh": "test -e scaler && " + start,
		"all.csv":    "age,ill\n" + strings.Repeat("50,no\n60,yes\n70,no\n", 40),
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}

	typeCommand(t, exitOK, "demo", "all.csv", "--program", "sh train.sh", "--rounds", "1", "--out", "out")
	if _, err := os.Stat("scaler"); err == nil {
		t.Error("the program has written to the current folder")
	}
	typeCommand(t, exitOK, "predict", "all.csv", "--model", "out", "--program", "sh predict.sh")
}

// The folder of a demo predicts by the command that the user names, and by no code that the folder brings.
func TestPredictAfterDemo(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}
	program := strings.Join(trainertest.Command(), " ")
	out := filepath.Join(dir, "out")
	dictionary := write("dictionary.toml", "[variable]\nage = { range = [0, 120] }\nill = { levels = [\"no\", \"yes\"] }\n")
	typeCommand(t, exitOK, "demo", write("all.csv", "age,ill\n"+strings.Repeat("50,no\n60,yes\n70,no\n", 40)),
		"--dictionary", dictionary, "--program", program, "--rounds", "1", "--out", out)

	patients := write("new.csv", "age\n40\n70\n")
	for _, model := range []string{out, filepath.Join(out, results.TensorsFile)} {
		got := typeCommand(t, exitOK, "predict", patients, "--model", model, "--program", program)
		if !strings.Contains(strings.ReplaceAll(got, "\t", ","), "age,prediction\n40,1\n70,2\n") {
			t.Errorf("--model %s predicts\n%s", model, got)
		}
	}

	var notes strings.Builder
	r, err := runPredict(t.Context(), &app{stdout: io.Discard, stderr: &notes},
		&predictFlags{modelChoice: modelChoice{file: out}, program: program, patients: write("typo.csv", "age\n40\n700\n")})
	if err != nil || r.Predicted != 1 || !strings.Contains(notes.String(), "above 120, and not used (line 3)") ||
		strings.Contains(notes.String(), "table.toml") {
		t.Errorf("with a value outside its range: %v\n%s", err, &notes)
	}

	for want, flags := range map[string][]string{
		"name its command":          {"--model", out},
		"--program needs":           {"--model", filepath.Join(out, "last.safetensors"), "--program", program},
		"the folder . has no model": {"--model", "."},
		"has only the weights":      {"--model", filepath.Join(out, "last.safetensors")},
	} {
		if got := typeCommand(t, exitInput, append([]string{"predict", patients}, flags...)...); !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %q", flags, got, want)
		}
	}

	m, err := results.ReadTrained(out)
	require.NoError(t, err)
	m.Plan.Run = []string{"other.py"}
	m.Plan.Files = []trainer.File{{Name: "other.py"}}
	_, err = (&predictFlags{modelChoice: modelChoice{file: out}, program: program}).programConfig(m, t.TempDir())
	if err != nil || m.Plan.Run != nil || m.Plan.Files != nil {
		t.Errorf("the model's own files would be unpacked or run: %v", err)
	}
}

func TestProgramSettings(t *testing.T) {
	all, err := parseSettings([]string{"lr=0.1", "steps=3", "name=os:system", "on=true"})
	if err != nil || all["lr"] != 0.1 || all["steps"] != int64(3) || all["name"] != "os:system" || all["on"] != true {
		t.Fatalf("%v, %v", all, err)
	}
	if _, err := parseSettings([]string{"lr"}); err == nil {
		t.Fatal("a setting without a value")
	}
}

func TestProgramWarnings(t *testing.T) {
	batchNorm := []trainer.Tensor{{Name: "0.running_var"}}
	for want, b := range map[string]*trainer.Bundle{
		"The gradient is zero":    {Method: "fit", Faults: []string{"The gradient is zero."}, Tensors: batchNorm},
		"The model has BatchNorm": {Tensors: batchNorm},
		"The options of torchrun": {CheckedWith: "/opt/bin/torchrun", Run: []string{"--standalone", "train.py"}},
	} {
		if got := programWarnings(b); len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
