package testnet

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer"
	"consilium/testnet/cohort"
)

// The shares of a batch of 32 are 26, 3 and 3, and the smaller ones become ten.
func TestADemoNamesALargerBatchAndAHospitalWithoutTests(t *testing.T) {
	python := long.Torch(t)
	t.Setenv("OMP_NUM_THREADS", "1")
	script := filepath.Join(t.TempDir(), "train.py")
	require.NoError(t, os.WriteFile(script, []byte(`import consilium, torch
number = consilium.start()["number"]
torch.manual_seed(number)
def examples(count):
    return torch.utils.data.TensorDataset(torch.randn(count, 2), torch.randn(count))
consilium.fit(torch.nn.Linear(2, 1), examples(160 if number == 1 else 20), test=examples(0 if number == 3 else 20))
`), 0o600))

	o := TrainOptions{Cohort: cohort.NoTables(3), Command: []string{python, script}, Rounds: 3}
	o.Program.Batch = 32
	var log strings.Builder
	options := quietOptions()
	options.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	r, err := Train(t.Context(), o, options)
	require.NoError(t, err)
	if strings.Contains(log.String(), "a batch has") {
		t.Errorf("the nodes repeat the size of the batch in their logs:\n%s", &log)
	}

	text := r.Training[0].Text()
	for _, want := range []string{
		fmt.Sprintf("a batch has 46 in place of 32, and an epoch makes %.1f passes", 7*46/200.0),
		"no joint metrics, because Hospital-3 has fewer than 10 test examples",
		"At Hospital-3: The test set has fewer than 10 examples",
	} {
		if strings.Count(text, want) != 1 {
			t.Errorf("want %q once in\n%s", want, text)
		}
	}
}

func TestASavedRunAndAPackOf0160GainNothing(t *testing.T) {
	python := long.Torch(t)
	t.Setenv("OMP_NUM_THREADS", "1")
	const script = `import consilium, torch
model = torch.nn.Sequential(torch.nn.BatchNorm1d(2), torch.nn.Linear(2, 2))
model.register_buffer("key", torch.tensor(2**24 + 1))
data = torch.randn(20, 2), torch.arange(20) % 2
consilium.fit(model, data, test=data, epochs=2, best="auc", norm="joint", accept=["buffers"])
`
	pack := func(head, tail string, files map[string]string) *trainer.Bundle {
		s, err := readManifest(t.Context(), write(t, head+"hospitals = 3\n[study.program]\n"+tail, files), Virtual)
		require.NoError(t, err)
		defer s.close()
		return s.workload.(*programTraining).plan.Bundle
	}
	expect := func(name string, b *trainer.Bundle, words ...string) {
		for _, word := range []string{"control =", "fine_auc =", "widens_range =", "refines_faint =", "tensor_levels =", "round integers"} {
			if strings.Contains(string(b.Encode()), word) != slices.Contains(words, word) {
				t.Errorf("%s: want only %q in\n%s", name, words, b.Encode())
			}
		}
	}

	command, files := fmt.Sprintf("program = '%s train.py'\n", python), map[string]string{"train.py": script}
	earlier := pack(command, "", files)
	expect("a new run", earlier, "control =", "fine_auc =", "widens_range =", "refines_faint =", "tensor_levels =", "round integers")

	earlier.JointNorms.Control, earlier.Loop.FineAUC = 0, false
	unchosen := strings.Replace(script, `, norm="joint", accept=["buffers"]`, "", 1) // which a new run would refuse
	earlier.Run, earlier.Files = []string{"train.py"}, []trainer.File{{Name: "train.py", Text: unchosen}}
	files = map[string]string{"p.toml": strings.Replace(string(earlier.Encode()), "widens_range = true\nrefines_faint = true\ntensor_levels = true\n", "", 1)}
	expect("a pack", pack(fmt.Sprintf("program = '%s'\n", python), "file = 'p.toml'\n", files), "round integers")
}
