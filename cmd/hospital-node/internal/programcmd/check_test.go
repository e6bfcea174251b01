package programcmd

import (
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/loop"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
)

func init() { trainertest.Serve() }

// The bytes and the seconds on the line are those that docs/reference/performance.md reports of real nodes.
func TestTheEstimateAgreesWithMeasuredRounds(t *testing.T) {
	b := &trainer.Bundle{Tensors: []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{1_000_000}}}}
	for hospitals, measured := range map[int][2]struct{ megabytes, seconds float64 }{
		4:  {{6.03, 0.93 + 0.18}, {1.53, 0.48 + 0.14}},
		10: {{7.29, 1.03 + 0.34}, {1.88, 0.57 + 0.18}},
	} {
		f := estimateFlags{rounds: 100, hospitals: hospitals, line: 100}
		plan, err := f.plan(b)
		require.NoError(t, err)
		costs := f.estimate(plan, 0, 0)

		for i, want := range measured {
			if c := costs[i]; math.Abs(float64(c.Sent)/100e6/want.megabytes-1) > 0.05 || math.Abs(c.Seconds/100/want.seconds-1) > 0.2 {
				t.Errorf("%d hospitals: %+v, and a round was measured as %+v", hospitals, c, want)
			}
		}
	}
}

func TestTheEstimateListsARankWhereItHalvesTheTraffic(t *testing.T) {
	for side, listed := range map[int]bool{50: false, 1000: true} {
		b := &trainer.Bundle{Method: "fit", Matrices: []string{"w"}}
		b.Tensors = []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{side, side}}}
		f := estimateFlags{hospitals: 4, line: 100}
		plan, err := f.plan(b)
		require.NoError(t, err)
		costs := f.estimate(plan, 0, 0)

		i := slices.IndexFunc(costs, func(c trainingCost) bool { return strings.HasSuffix(c.Settings, "rank = 16") })
		if i >= 0 != listed || listed && costs[i].Sent > costs[0].Sent/10 {
			t.Errorf("a matrix of %d × %[1]d: %+v", side, costs)
		}
	}
}

func TestProgramCheckKeepsTheTableOutOfTheUntrainedModel(t *testing.T) {
	long.SkipIfShort(t)
	const python = "/usr/bin/python3"
	if exec.Command(python, "-c", "import importlib.util as u; u.find_spec('numpy').name").Run() != nil {
		t.Skip("no Python with numpy here")
	}

	t.Chdir(t.TempDir())
	t.Setenv("OMP_NUM_THREADS", "1")
	table := "age\n" + strings.Repeat("31\n58\n44\n79\n", 10)
	require.NoError(t, os.WriteFile("table.csv", []byte(table), 0o600))
	require.NoError(t, os.WriteFile("dictionary.toml", []byte("[variable]\nage = { range = [0, 120] }\n"), 0o600))

	check := func(value string) error {
		text := "import consilium, numpy as np\nfor task in consilium.rounds([('w', np.full(20_000, " + value + ", 'f4'))]):\n" +
			"    task.answer(task.arrays(), 40)\n"
		require.NoError(t, os.WriteFile("train.py", []byte(text), 0o600))

		f := &CheckFlags{table: "table.csv", dictionary: "dictionary.toml", Out: "program.toml"}
		f.Command = []string{python, "train.py"}
		f.estimate = estimateFlags{hospitals: 4, line: 100}
		_, err := checkProgram(t.Context(), &cli.App{Stdout: io.Discard, Stderr: io.Discard}, f)
		return err
	}

	err := check("consilium.table()['age'].mean()")
	if written, _ := filepath.Glob("program.*"); err == nil || !strings.Contains(err.Error(), "depends on the patients") || written != nil {
		t.Errorf("a model of the table's mean age: %v, and the files %v", err, written)
	}

	require.NoError(t, check("np.random.default_rng().random()"))
	if written, _ := filepath.Glob("program.*"); len(written) != 2 {
		t.Errorf("a random model leaves the files %v", written)
	}
}

func TestProgramCheckNamesTheSwitchWhereAStepIsSlow(t *testing.T) {
	for weights, want := range map[int]struct {
		estimates int
		isSlow    bool
	}{100: {1, false}, 1_000_000: {2, true}} {
		f := estimateFlags{hospitals: 10}
		plan, err := f.plan(&trainer.Bundle{Tensors: []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{weights}}}})
		require.NoError(t, err)

		sum := f.paillierSum(plan)
		text, costs := describeEncryption(sum), encryptedCosts(sum)
		if strings.Contains(text, "hybrid = true") != want.isSlow || len(costs) != want.estimates || costs[0].Sent < int64(9*8*weights) {
			t.Errorf("%d weights: %+v\n%s", weights, costs, text)
		}
	}
}

func TestProgramCheckAddsTheModulesThatAProgramLacks(t *testing.T) {
	long.SkipIfShort(t)
	const python = "/usr/bin/python3"
	if exec.Command(python, "-c", "import importlib.util as u; u.find_spec('numpy').name").Run() != nil {
		t.Skip("no Python with numpy here")
	}

	t.Chdir(t.TempDir())
	t.Setenv("OMP_NUM_THREADS", "1")
	require.NoError(t, os.WriteFile("net.py", []byte("import numpy\ntensors = [('w', numpy.zeros(2, 'f4'))]\n"), 0o600))
	text := "import consilium, net\nfor task in consilium.rounds(net.tensors):\n    task.answer(task.arrays(), 40)\n"
	require.NoError(t, os.WriteFile("train.py", []byte(text), 0o600))

	f := &CheckFlags{Out: "program.toml", estimate: estimateFlags{hospitals: 4, line: 100}}
	f.Command = []string{python, "train.py"}
	r, err := checkProgram(t.Context(), &cli.App{Stdout: io.Discard, Stderr: io.Discard}, f)
	require.NoError(t, err)
	if !slices.Contains(r.Packed, "net.py") {
		t.Errorf("packed %v, want net.py too", r.Packed)
	}
}

func TestTheEstimateSaysWhichExamplesMakeAScriptsRounds(t *testing.T) {
	f := estimateFlags{hospitals: 4, line: 100}
	plan, err := f.plan(&trainer.Bundle{
		Method:  "fit",
		Tensors: []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{2}}},
		Loop:    &loop.Loop{Epochs: 8},
	})
	require.NoError(t, err)

	text := f.describe(plan, f.estimate(plan, 0, 1600), 1600)
	for _, want := range []string{"rounds = 200", "1,600 examples at each hospital", "epochs make 56 rounds"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in:\n%s", want, text)
		}
	}
}
