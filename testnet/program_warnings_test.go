package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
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

	o := TrainOptions{Cohort: NoTables(3), Command: []string{python, script}, Rounds: 3}
	o.Program.Batch = 32
	r, err := Train(t.Context(), o, quietOptions())
	require.NoError(t, err)

	text := r.Training[0].Text()
	for _, want := range []string{
		fmt.Sprintf("a batch has 46 in place of 32, and an epoch makes %.1f passes", 7*46/200.0),
		"no joint metrics, because Hospital-3 has fewer than 10 test examples",
	} {
		if strings.Count(text, want) != 1 {
			t.Errorf("want %q once in\n%s", want, text)
		}
	}
}
