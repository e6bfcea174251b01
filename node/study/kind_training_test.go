package study

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/trainer"
	"consilium/protocol"
)

const (
	programOfTraining = "metrics = [\"loss\", \"dice\"]\n[[tensor]]\nname = \"w\"\ndtype = \"F32\"\nshape = [1]\n"
	withProgram       = "[program]\nfile = \"program.toml\"\n"
	withNetwork       = "dictionary = \"dictionary.toml\"\n[analysis]\nNet = \"nnet(y ~ x)\"\n"
)

// readTraining reads a study whose folder has a program, a dictionary and a first model.
func readTraining(t *testing.T, text, model string) (*Study, error) {
	t.Helper()
	folder := t.TempDir()
	for name, content := range map[string]string{
		"study.toml":        "name = \"a\"\n" + text,
		"program.toml":      programOfTraining,
		"dictionary.toml":   "[variable]\nx = { range = [0, 9] }\ny = { levels = [\"no\", \"yes\"] }\n",
		"first.safetensors": model,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600))
	}
	return Read(filepath.Join(folder, "study.toml"))
}

func TestKeysOfATraining(t *testing.T) {
	for text, want := range map[string]string{
		"best = \"least dice\"\npatience = 3\n" + withProgram: "",
		"best = \"accuracy\"\npatience = 3\n" + withNetwork:   "",
		"\nbest = \"auc\"\n" + withProgram:                    "line 3: best \"auc\": choose one of",
		"patience = 3\n" + withProgram:                        "patience needs a metric",
		"best = \"dice\"\n" + withNetwork:                     "not one of this network's choices",
		"patience = -1\n" + withNetwork:                       "patience -1",
		"start = \"pilot\"\n" + withNetwork:                   "start is for a [program]",
		"start = \"../first.safetensors\"\n" + withProgram:    "a file beside this study",
		"start = \"pilot/other\"\n" + withProgram:             "",
		"start = \"../other\"\n" + withProgram:                "a file beside this study",
		"start = \"second.safetensors\"\n" + withProgram:      "no such file",
		"best = \"loss\"\ntask = \"synthetic\"\n":             "need a learning curve",
		"decay = 0.1\n" + withProgram:                         "belongs in the section [program]",
		"task = \"synthetic\"\ndecay = 0.1\nl2 = 0.1\n":       "the same key",
		"test_fraction = 0.2\n" + withProgram:                 "name a dictionary",
	} {
		if _, err := readTraining(t, text, ""); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestTheFirstModelIsPartOfTheStudy(t *testing.T) {
	one, err := readTraining(t, "start = \"first.safetensors\"\n"+withProgram, "one")
	require.NoError(t, err)
	other, err := readTraining(t, "start = \"first.safetensors\"\n"+withProgram, "another")
	require.NoError(t, err)

	if one.Hash() == other.Hash() || len(one.Blobs()) != 1 {
		t.Errorf("studies with different first models have one hash, or the model does not travel: %v", one.Blobs())
	}
}

func TestApproversReadThatPatientsMayBeReconstructed(t *testing.T) {
	m := Members{Self: "Bern", Others: []string{"Aachen", "Chur", "Dresden"}, Thresholds: protocol.Thresholds{Parties: 4, Dropouts: 1}}
	read := func(text, method string) string {
		s, err := Parse([]byte("name = \"a\"\n"+text), func(name string) ([]byte, error) {
			if name == "dictionary.toml" {
				return []byte("[variable]\nx = { range = [0, 9] }\ny = { levels = [\"no\", \"yes\"] }\n"), nil
			}
			return []byte("method = \"" + method + "\"\n" + programOfTraining), nil
		})
		require.NoError(t, err)
		return fmt.Sprint(s.Brief(m))
	}

	const reconstruct = "may reconstruct the data of individual patients"
	for brief, wanted := range map[string][]string{
		read("rounds = 120\n"+withProgram+"batch = 64\n", "fit"): {reconstruct, "120 rounds", "batch of about 64", "describe one patient"},
		read(withProgram+"local_steps = 8\n", "fit"):             {reconstruct, "200 rounds", "8 batches", "local_steps = 8"},
		read(withProgram, ""):                                    {reconstruct, "10 rounds", "as the program chooses"},
		read("rounds = 0\n"+withProgram, "fit"):                  {"trains for 200 rounds", "validate = true"},
		read(withProgram+"validate = true\n", "fit"):             {"It is not trained", "describe one patient", "weights or ignores"},
		read(withNetwork, ""):                                    {reconstruct, "all training patients"},
		read("task = \"synthetic\"\n", ""):                       {reconstruct, "all training patients"},
	} {
		for _, want := range wanted {
			if !strings.Contains(brief, want) {
				t.Errorf("no %q in %s", want, brief)
			}
		}
	}
	if brief := read("task = \"synthetic\"\n[privacy]\nepsilon = 3\n", ""); strings.Contains(brief, reconstruct) {
		t.Errorf("with differential privacy: %s", brief)
	}
}

func TestApproversReadWhatAnErrorMemoryReveals(t *testing.T) {
	m := Members{Self: "Bern", Others: []string{"Aachen", "Chur", "Dresden"}, Thresholds: protocol.Thresholds{Parties: 4, Dropouts: 1}}
	program := "method = \"fit\"\nmatrices = [\"w\"]\n[[tensor]]\nname = \"w\"\ndtype = \"F32\"\nshape = [50, 50]\n"

	for keys, want := range map[string]bool{"": false, "rank = 16\n": true} {
		s, err := Parse([]byte("name = \"a\"\n"+withProgram+keys), func(string) ([]byte, error) { return []byte(program), nil })
		require.NoError(t, err)
		if brief := fmt.Sprint(s.Brief(m)); strings.Contains(brief, "the others' earlier changes") != want {
			t.Errorf("with %q: %s", keys, brief)
		}
	}
}

func TestAMetricWithControlCharactersIsRefusedUnlessStored(t *testing.T) {
	text := []byte("name = \"a\"\n" + withProgram)
	program := func(string) ([]byte, error) {
		return []byte(strings.Replace(programOfTraining, "dice", `dice\u202e`, 1)), nil
	}

	if _, err := Parse(text, program); err == nil || !strings.Contains(err.Error(), `metric "dice\u202e"`) {
		t.Errorf("%+q", err)
	}
	_, err := ParseStored(text, program)
	require.NoError(t, err)
}

func TestATaskTakesTheWordsOfOtherTrainings(t *testing.T) {
	s, err := readTraining(t, "task = \"synthetic\"\ntrainer = \"fedavg\"\nlocal_steps = 3\ndecay = 0.01\n", "")
	require.NoError(t, err)
	program, err := s.Program(protocol.Thresholds{Parties: 4})
	require.NoError(t, err)

	if plan := program.Plan(); plan.LocalEpochs != 3 || plan.L2 != 0.01 {
		t.Errorf("%d local steps, and decay %v", plan.LocalEpochs, plan.L2)
	}
}

// A validation counts all patients and their labels, so each of its sums is held to the set of earlier studies' first sums.
func TestEverySumOfAValidationIsAFirstSum(t *testing.T) {
	s, err := readTraining(t, withProgram+"validate = true\n", "")
	require.NoError(t, err)
	thresholds := protocol.Thresholds{Parties: 3}
	plan, err := s.ExternalPlan(thresholds)
	require.NoError(t, err)
	name, err := s.ComputedAt(thresholds)
	require.NoError(t, err)

	plan.Values = "AAAAAA=="
	state, err := trainer.New(t.Context(), plan, trainer.Config{}).Start()
	require.NoError(t, err)
	measuring, err := plan.Apply(state, protocol.Vector{3, 1, 1, 1, 1, 1, 1, 0, 0, 0}) // three hospitals flag two metrics, and no scores
	require.NoError(t, err)

	if name(state) != AtFirst || name(measuring) != AtFirst+" "+plan.Aggregate(measuring) {
		t.Errorf("the sums are named %q and %q", name(state), name(measuring))
	}
}

func TestAProgramReadsFreeTextOnlyIfItIsListed(t *testing.T) {
	files := map[string]string{"program.toml": programOfTraining, "d.toml": "[variable]\nx = { range = [0, 9] }\nnote = { text = true }\n"}
	parse := func(more string) (*Study, error) {
		text := "name = \"a\"\ndictionary = \"d.toml\"\n" + withProgram + more
		return Parse([]byte(text), func(name string) ([]byte, error) { return []byte(files[name]), nil })
	}

	if _, err := parse(""); err == nil || !strings.Contains(err.Error(), `variables = ["note"]`) {
		t.Errorf("without a list: %v", err)
	}
	s, err := parse(`variables = ["note"]`)
	require.NoError(t, err)
	if got := definition(s.external.dictionary.Find("note")); got != "note: free text, which may name people" {
		t.Errorf("approvers read %q", got)
	}
}
