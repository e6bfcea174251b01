package testnet

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer"
	"consilium/testnet/cohort"
)

// The programs of examples/programs, and a client for each foreign interface, train at four nodes. `.ci/run test` installs
// what they need.
func TestExamplePrograms(t *testing.T) {
	long.SkipUnlessInterpreters(t)

	library, err := filepath.Abs("../clients/python")
	require.NoError(t, err)
	t.Setenv("PYTHONPATH", library)
	t.Setenv("PYTHONDONTWRITEBYTECODE", "1")
	t.Chdir("../examples/programs")
	table := filepath.Join(t.TempDir(), "patients.csv")
	require.NoError(t, os.WriteFile(table, patients(), 0o600))
	for _, c := range []struct {
		needs   string
		command string
		table   bool
		metric  string
		better  func(before, after float64) bool
	}{
		{"python3 numpy", "-m consilium.flower flower_app:app --model flower_app:untrained --metrics loss", false, "loss", less},
		{"python3 numpy", "-m consilium.nvflare --model flare_client:untrained --metrics loss flare_client.py --steps 20", false, "loss",
			less},
		{"python3 torch", "images.py", false, "loss", less},
		{"python3 sklearn", "logistic.py", true, "accuracy", more},
		{"Rscript", "linear.R", true, "mse", less},
	} {
		t.Run(c.command, func(t *testing.T) {
			o := TrainOptions{
				Cohort:  cohort.NoTables(4),
				Command: append(interpreter(t, c.needs), strings.Fields(c.command)...),
				Rounds:  3,
			}
			called := filepath.Join(t.TempDir(), "called") // settings are data, whatever they name
			o.Program = trainer.Settings{
				Settings: map[string]any{
					"outcome": "disease", "initial": "os:system", "model": "os:system", "initial_arguments": []string{"touch " + called},
					"client": "os:system",
				},
			}
			if c.table {
				o.Cohort, o.Data = nil, table
			}
			r, err := Train(t.Context(), o, quietOptions())
			require.NoError(t, err)
			if _, err := os.Stat(called); err == nil {
				t.Error("a setting was called")
			}
			first := r.Metrics[0][c.metric]
			last := r.Metrics[len(r.Metrics)-1][c.metric]
			if !c.better(first, last) || *r.FedAvg > 1e-5 || len(r.Metrics) != 4 {
				t.Errorf("%s from %v to %v; %v from FedAvg", c.metric, first, last, *r.FedAvg)
			}
		})
	}
}

func less(before, after float64) bool { return after < before }
func more(before, after float64) bool { return after > before }

// The sums of consilium.pooled need the hospitals of the first one. The study pauses for one that leaves in between, and its fault,
// which waits for a later round, is cut short.
func TestExampleProgramsPauseDuringPooledSums(t *testing.T) {
	long.SkipUnlessInterpreters(t)

	manifest := fmt.Sprintf("program = \"%s train.py\"\ndata = \"patients.csv\"\nfaults = [\"kill:4@2+3\"]\n[study]\nrounds = 1\n",
		interpreter(t, "python3 torch")[0])
	program := `import consilium, torch
consilium.pooled("age", "disease")
consilium.fit(torch.nn.Linear(2, 1), inputs=["age", "thalach"], outcome="disease")
`
	file := write(t, manifest, map[string]string{"train.py": program, "patients.csv": string(patients())})
	r, err := Run(t.Context(), file, Virtual, silent())
	require.NoError(t, err)
	if len(r.Pauses) != 1 || r.Pauses[0].Round != 2 || r.Pauses[0].Seconds > 5 {
		t.Errorf("pauses: %+v", r.Pauses)
	}
}

// interpreter returns one that has what a program needs. It tries Debian's first.
func interpreter(t *testing.T, needs string) []string {
	t.Helper()
	name, module, _ := strings.Cut(needs, " ")
	for _, path := range []string{"/usr/bin/" + name, name} {
		if module == "" {
			if found, err := exec.LookPath(path); err == nil {
				return []string{found}
			}
		} else if exec.Command(path, "-c", "import "+module).Run() == nil {
			return []string{path}
		}
	}
	t.Skipf("no %s here: Debian's packages are python3-numpy, python3-torch, python3-sklearn and r-base-core", needs)
	return nil
}

// patients invents patients. Old patients, and those with a slow heart, are ill more often.
func patients() []byte {
	random := rand.New(rand.NewPCG(1, 2))
	var text strings.Builder
	text.WriteString("age,thalach,disease\n")
	for range 800 {
		age := 30 + random.Float64()*50
		rate := 90 + random.Float64()*100
		ill := 0
		if age/50-rate/140+random.NormFloat64()/3 > 0 {
			ill = 1
		}
		fmt.Fprintf(&text, "%.0f,%.0f,%d\n", age, rate, ill)
	}
	return []byte(text.String())
}
