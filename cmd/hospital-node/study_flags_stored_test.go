package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/golden"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/node/roster"
)

// constantProgram announces a model of one weight, and then waits, except in the trials that precede a training.
const constantProgram = `read -r start
echo '{"type":"model","metrics":["loss"],"tensors":[{"name":"w","dtype":"F32","shape":[1]}],"bytes":4}'
printf '\0\0\0\0'
case $start in *-trial-*) exit ;; esac
cat >/dev/null
`

// Resuming, and recognising a repeated proposal, depend on the bytes of a study. Each line of the file has a digest of what a command
// line makes. To add a line, run the test with -update.
func TestCommandLinesKeepTheirStudies(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	file := filepath.Join("testdata", "studies-0.9.0.txt")
	text, err := os.ReadFile(file)
	require.NoError(t, err)

	var got strings.Builder
	for line := range strings.Lines(string(text)) {
		command, _, _ := strings.Cut(strings.TrimSpace(line), " => ")
		fmt.Fprintf(&got, "%s => %s\n", command, studyOfCommand(t, command))
	}
	golden.Compare(t, file, got.String())
}

// studyOfCommand runs a command in a copy of examples/guide until it has written its study. It returns a digest of the study with the
// federation's thresholds, or else the exit code.
func studyOfCommand(t *testing.T, line string) string {
	w := newWorkspace(t, "guide")
	w.program = cmp.Or(os.Getenv("CONSILIUM_RECORD_WITH"), w.program)
	task, _ := model.EmbeddedFile("synthetic")
	w.write("tasks/own.toml", string(task))
	w.write("train.sh", constantProgram)
	w.write("study.toml", "name = 's'\ndictionary = 'dictionary.toml'\n[analysis]\nQ = 'lm(bmi ~ age)'\n")

	digest := func(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }
	thresholds := func(file string) string {
		members, err := roster.Parse([]byte(w.read(file)))
		require.NoError(t, err)
		is := members.Thresholds()
		return fmt.Sprintf("n=%d f=%d c=%d", is.Parties, is.Liars, is.Dropouts)
	}

	var p *process
	switch {
	case strings.HasPrefix(line, "study propose"):
		defer w.startTestnet("aachen.csv bern.csv chur.csv").stop()
		p = w.start(line + " --home testnet/bern")
		if p.wait(); w.read("ask-*/study.toml") != "" {
			return digest(w.read("ask-*/study.toml") + draftedRange.ReplaceAllString(w.read("ask-*/dictionary.toml"), ""))
		}
	case strings.HasPrefix(line, "testnet up"):
		p = w.start(line)
		defer p.stop()
		if p.prints("Watch the rounds") {
			return digest(w.read("testnet/founding.json")) + " " + thresholds("testnet/*/roster.toml")
		}
	case strings.Contains(line, "--away"):
		p = w.start(line + " --runs 1 --out out")
		if p.wait() == exitOK {
			return digest(recordOfRun.ReplaceAllString(w.read("out/runs/away-*.toml"), ""))
		}
	default:
		p = w.start(line + " --out out")
		defer p.stop()
		isWritten := func() bool { return w.read("out/homes/study.toml") != "" && w.read("out/homes/roster.toml") != "" }
		await.Until(t, line+" starts or ends", func() bool { return p.hasEnded() || isWritten() })
		if isWritten() && strings.Contains(line, "--study") { // 0.9.0 gave the nodes only some of the file's keys
			return thresholds("out/homes/roster.toml")
		}
		if isWritten() {
			return digest(w.read("out/homes/study.toml")) + " " + thresholds("out/homes/roster.toml")
		}
	}
	return fmt.Sprint("exit code ", p.wait())
}

// recordOfRun matches the lines of a saved run that name its release and its result.
var recordOfRun = regexp.MustCompile(`(?m)^(#|release =|sets =|state =).*\n`)

// draftedRange matches the ranges of a proposer's draft. They may change, since a repeated line takes the dictionary of its study.
var draftedRange = regexp.MustCompile(`range = \[.*?\]`)
