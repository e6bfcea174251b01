package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// printedCommand matches a command that the program offers for copying: behind a label, or between backticks.
var printedCommand = regexp.MustCompile("(?m)(?:(?:Next|Then|Again|Try|then): (hospital-node .*)$|`(hospital-node [^`]*)`)")

// placeholder matches a word that the reader has to fill in.
var placeholder = regexp.MustCompile(`\b[A-Z]{3,}\b`)

const ownTask = `name = "deaths"
title = "Who dies in hospital"
source = "Invented patients"
max_rows = 1000
table.header = true
feature = [{ column = "age", kind = "number", min = 0, max = 120 }]
label.rule = "died == yes"
model.kind = "logistic"
training = { trainer = "fedsgd", rounds = 1, rate = 0.5 }
fixed_point = { fraction_bits = 32, range = 1000000.0 }
single_file = { file = "my export.csv", hospitals = 3 }
`

// TestPrintedCommandsRun starts from commands whose paths have blanks and an apostrophe, and lets a shell run every command that they
// print, and every command that those print.
func TestPrintedCommandsRun(t *testing.T) {
	long.SkipUnlessSlow(t)
	t.Parallel()

	export := "age,died\n"
	for i := range 600 {
		export += fmt.Sprintf("%d,%s\n", 30+i*7%50, []string{"no", "yes"}[i%3/2])
	}
	work := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(work, "Ann's ward"), 0o700))
	for name, text := range map[string]string{
		"my export.csv": export,
		"source.toml":   `command = ["cat", "my export.csv"]`,
		"task.toml":     ownTask,
		"train.toml":    "name = 'deaths'\ntask = 'task.toml'",
		"ask.toml":      "name = 'ages'\ndictionary = 'ages.toml'\nanalysis.Age = 'table1(age)'",
		"ages.toml":     "variable.age = { range = [0, 120] }",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(work, "Ann's ward", name), []byte(text), 0o600))
	}

	seen := map[string]bool{}
	var run func(command string, printed bool)
	run = func(command string, printed bool) {
		shell := exec.CommandContext(t.Context(), "sh", "-c", command)
		shell.Dir = work
		shell.Env = append(os.Environ(), "HOME="+work)
		out, err := shell.CombinedOutput()
		if err != nil && printed || strings.Contains(string(out), "--home my home") {
			t.Errorf("%s: %v\n%s", command, err, out)
		}

		for _, found := range printedCommand.FindAllStringSubmatch(string(out), -1) {
			next := found[1] + found[2]
			isComplete := strings.Contains(next, " --") && !placeholder.MatchString(next)
			if isComplete && !seen[next] {
				seen[next] = true
				run(next, true)
			}
		}
	}

	for _, command := range []string{
		`data describe "Ann's ward/source.toml" --out 'my drafts'`,
		`data check --data "Ann's ward/my export.csv" --study "Ann's ward/train.toml"`,
		`data check --data "Ann's ward/my export.csv" --study "Ann's ward/ask.toml"`,
		`init --home 'my home' --name north --outbound >/dev/null`,
		`study list --home 'my home'`,
		`data check --home 'my home' --data "Ann's ward/my export.csv" --dictionary "Ann's ward/ages.toml"`,
	} {
		run("hospital-node "+command, false)
	}

	for _, want := range []string{"data check --table", "--ask", "demo --task", "--study", "data add"} {
		if !strings.Contains(fmt.Sprint(seen), want) {
			t.Errorf("no command with %s was printed: %v", want, seen)
		}
	}
}
