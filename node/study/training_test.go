package study

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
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
		"start = \"second.safetensors\"\n" + withProgram:      "no such file",
		"best = \"loss\"\ntask = \"synthetic\"\n":             "need a learning curve",
		"test_fraction = 0.2\n" + withProgram:                 "name its dictionary",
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
