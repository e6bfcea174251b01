package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/results"
	"consilium/node/trainer/trainertest"
)

func init() { trainertest.Serve() }

func TestPredictFindsWhatTheProgramWroteInADemo(t *testing.T) {
	long.SkipIfShort(t)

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
	long.SkipIfShort(t)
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

	notes := typeCommand(t, exitOK, "predict", write("typo.csv", "age\n40\n700\n"), "--model", out, "--program", program, "--json")
	if !strings.Contains(notes, `"predicted":1,`) || !strings.Contains(notes, "above 120, and not used (line 3)") ||
		strings.Contains(notes, "table.toml") {
		t.Errorf("with a value outside its range:\n%s", notes)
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
}
