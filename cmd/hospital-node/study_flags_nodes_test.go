package main

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
)

const threeTables = "aachen.csv bern.csv chur.csv"

func TestFourCommandsTrainOneModel(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const flags = " --outcome readmitted --exact --model mlp --scheme paillier --dictionary dictionary.toml --rounds 3 --rate 0.05 --test-fraction 0"
	w := newWorkspace(t, "guide")
	w.write("bern.csv", regexp.MustCompile(`(?m)^7\d,`).ReplaceAllString(w.read("bern.csv"), ",")) // so that ages are imputed

	w.run(exitOK, "demo --out demo "+threeTables+flags)

	// A sweep saves no model, but real nodes replay its run to the same weights, bit for bit.
	w.run(exitOK, "sim --away 0 --runs 1 --out sweep "+threeTables+flags)
	w.run(exitOK, "sim sweep/runs/away-0-seed-1.toml --mode virtual --out replay")

	w.startTestnet(threeTables + flags)
	rehearsed := w.latestStudy("testnet/bern", 1)
	w.run(exitOK, "study watch --home testnet/bern "+rehearsed)

	w.run(exitOK, "study propose --home testnet/bern"+flags)
	proposed := w.approveAndWatch(2)

	want := w.weights("demo")
	for _, folder := range []string{"replay/results", "testnet/bern/results/" + rehearsed, "testnet/bern/results/" + proposed} {
		got := w.weights(folder)
		if len(got) < 100 || !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) <= 1e-8 }) {
			t.Errorf("%s has the weights %v, want those of the demo, %v", folder, got, want)
		}
	}
}

// approveAndWatch lets Aachen and Chur approve the study that Bern has proposed as the testnet's count-th, and waits for its end.
func (w *workspace) approveAndWatch(count int) (name string) {
	for _, home := range []string{"testnet/aachen", "testnet/chur"} {
		name = w.latestStudy(home, count)
		w.run(exitOK, "study approve --exact "+name+" --home "+home)
	}
	w.run(exitOK, "study watch --home testnet/bern "+name)
	return name
}

var layersOfModel = regexp.MustCompile(`(?s)"(weights|bias|biases)":[^"]*`)

// weights returns those of the first network in a folder of results.
func (w *workspace) weights(folder string) (all []float64) {
	await.Until(w.t, folder+" has a model", func() bool { return w.read(folder+"/model-1.json") != "" })
	layers := strings.Join(layersOfModel.FindAllString(w.read(folder+"/model-1.json"), -1), " ")
	for _, text := range regexp.MustCompile(`-?\d[\d.e-]*`).FindAllString(layers, -1) {
		weight, err := strconv.ParseFloat(text, 64)
		require.NoError(w.t, err)
		all = append(all, weight)
	}
	return all
}

// followAdvice runs the commands that stand on lines of their own.
func (w *workspace) followAdvice(printed string) {
	for _, command := range regexp.MustCompile(`(?m)^  hospital-node (.*)`).FindAllStringSubmatch(printed, -1) {
		w.run(exitOK, command[1])
	}
}

func (w *workspace) expect(text string, parts ...string) {
	w.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			w.t.Errorf("want %q in:\n%s", part, text)
		}
	}
}

func TestADraftKeepsItsFlagsAndColumns(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	for _, file := range []string{"bern.csv", "chur.csv"} {
		w.write(file, strings.Replace(w.read(file), "readmitted", "Came back", 1))
	}
	const flags = " --outcome 'Came back'"
	w.expect(w.run(exitOK, "sim bern.csv --exact --rounds 3 --verbose --runs 1 --drop 2@train2 --complete='Came back'"+flags), "nnet(came_back ~ .", "1 of 1")

	w.startTestnet(threeTables + " --scheme auto --tolerate-dropouts 0")
	const propose = "study propose --home testnet/bern" + flags
	w.expect(w.run(exitInput, propose+" --exact --scheme paillier"), "keys make", "--home testnet/bern --exact\n")
	const private = propose + " --privacy 4 --scheme masked --name pilot --purpose Why --as Office"
	printed := w.run(exitInput, private)
	w.expect(printed, "nothing is proposed yet", "Epsilon does not cover", `came_back (label = "Came back"; no, yes)`)

	w.followAdvice(printed)
	w.expect(w.run(exitOK, "study show pilot --home testnet/bern --files shown"), "Office")
	w.expect(w.read("shown/study.toml"), `purpose = "Why"`, `scheme = "masked"`, "epsilon = 4")

	// A partner with the same header needs no mapping, and one with another gets instructions for it.
	w.run(exitOK, "study approve --home testnet/chur "+w.latestStudy("testnet/chur", 1))
	refused := w.start("study approve --home testnet/aachen " + w.latestStudy("testnet/aachen", 1))
	refused.wait()
	w.expect(refused.output(), "data describe --study pilot")
}

// With the setting own, the untrained model of this program is the first patient's age.
const countingProgram = `import consilium, numpy as np
own = consilium.start()["settings"].get("own")
first = float(consilium.table()["age"][0]) if own else 0
for task in consilium.rounds([("w", np.full(1, first, "f4"))]):
    task.answer([task.arrays()[0] + 1], 100)
`

func TestAProgramIsPackedAndProposed(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()
	if exec.Command("/usr/bin/python3", "-c", "import numpy").Run() != nil {
		t.Skip("no Python with numpy here")
	}

	w := newWorkspace(t, "guide")
	w.write("train.py", countingProgram)
	w.write("words.json", "{}")
	const flags = " --program '/usr/bin/python3 train.py' --exact --scheme paillier --rounds 2"
	w.startTestnet(threeTables + flags)
	w.run(exitOK, "study watch --home testnet/bern "+w.latestStudy("testnet/bern", 1))

	const propose = "study propose --home testnet/bern" + flags
	w.expect(w.run(exitInput, propose+" --file words.json"), "nothing is proposed yet", "Besides source code, the pack has words.json")
	draft, err := filepath.Glob(filepath.Join(w.dir, "program-*", "study.toml"))
	require.NoError(t, err)
	w.expect(w.run(exitOK, "demo "+threeTables+" --verbose --study "+draft[0]), "Scheme paillier", "2 rounds")

	w.expect(w.run(exitFailed, propose+" --setting own=true"), "the untrained model depends on the patients in the table")
	if printed := w.run(exitInput, propose+" --file bern.csv"); strings.Contains(printed, "study.toml") {
		t.Errorf("a pack with the table has become a draft:\n%s", printed)
	}

	w.run(exitOK, propose)
	name := w.approveAndWatch(2) // none of the others was sent
	w.expect(w.run(exitInput, "model export --home testnet/bern --study "+name), name+"/model.safetensors")

	// A doubt does not hide the study that its line has given, even if that has another pack.
	packed := filepath.Join(filepath.Base(filepath.Dir(draft[0])), "program.toml")
	w.write(packed, "faults = ['A finding of another release.']\n"+w.read(packed))
	w.run(exitOK, "study propose --home testnet/bern --exact "+draft[0])
	w.expect(w.run(exitOK, propose+" --file words.json"), "Nothing was proposed")
}

func TestAProposedProgramGetsTheSpellingThatItReads(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()
	if exec.Command("/usr/bin/python3", "-c", "import numpy").Run() != nil {
		t.Skip("no Python with numpy here")
	}

	w := newWorkspace(t, "guide")
	w.write("bern.csv", strings.Replace(w.read("bern.csv"), "age", "Age", 1))
	w.startTestnet(threeTables)

	const propose = "study propose --home testnet/bern --program '/usr/bin/python3 train.py' --exact"
	for _, name := range []string{"age", "Age"} {
		w.write("train.py", fmt.Sprintf("import consilium\nconsilium.table()[%q]\n", name)+countingProgram)
		w.expect(w.run(exitInput, propose), "nothing is proposed yet", "values     "+name+" (")
	}

	// A dictionary that the hospital already has stays as it is.
	w.write("testnet/bern/dictionary.toml", "[variable]\nage = { label = 'Age', range = [0, 120] }")
	refused := w.start(propose)
	refused.wait()
	w.expect(refused.output(), "such as Age as age")
}

func TestAProposerReadsBeforeTheTrialThatItsNodeRunsNoPrograms(t *testing.T) {
	for settings, isWarned := range map[string]bool{"data = 'own.csv'": true, "data = 'own.csv'\nprogram = 'python3'": false, "": false} {
		w := &workspace{t: t, dir: t.TempDir()}
		w.write("config.toml", "name = 'bern'\n"+settings)

		var out strings.Builder
		execute(t.Context(), []string{"study", "propose", "--home", w.dir, "--program", "false", "--exact"}, &out, &out)
		if strings.Contains(out.String(), "runs no programs yet. Before the study can be sent, start the sandbox") != isWarned {
			t.Errorf("with %q, want the warning: %v\n%s", settings, isWarned, &out)
		}
	}
}

func TestASweepFindsATaskInAnotherFolder(t *testing.T) {
	file := filepath.Join(t.TempDir(), "own.toml")
	task, _ := model.EmbeddedFile("synthetic")
	require.NoError(t, os.WriteFile(file, task, 0o600))
	typeCommand(t, exitOK, "sim", "--away", "0", "--runs", "1", "--rounds", "1", "--task", file)
}
