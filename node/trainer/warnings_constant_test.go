package trainer

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
)

const judgedDictionary = `[variable]
a = { range = [-6, 6] }
b = { range = [-6, 6] }
c = { range = [-6, 6] }
days = { range = [-100, 3650] }
faint = { range = [-100, 100] }
died = { levels = ["false", "true"] }
weak = { levels = ["false", "true"] }
rare = { levels = ["false", "true"] }
kind = { levels = ["k0", "k1", "k2"] }
shuffled = { range = [0, 100] }
drawn = { levels = ["k0", "k1", "k2"] }
`

// judgedConfig invents the patients of a hospital. faint has a true R² of 0.06, weak an AUC of 0.6, and rare a frequency of 2 %.
// shuffled, which is skewed, and drawn do not depend on the inputs.
func judgedConfig(t *testing.T, place Place, number, patients int) Config {
	const header = "a,b,c,days,faint,died,weak,rare,kind,shuffled,drawn"
	random := rand.New(rand.NewPCG(1, uint64(number)))
	unrelated := rand.New(rand.NewPCG(2, uint64(number)))
	happens := func(logOdds float64) bool { return random.Float64() < sigmoidOf(logOdds) }

	lines := []string{header}
	var test []bool
	for row := range patients {
		a := random.NormFloat64() + 0.2*float64(number-2)
		b := random.NormFloat64()
		kind := min(max(int(a+random.NormFloat64()+0.5), 0), 2)
		lines = append(lines, fmt.Sprintf("%.3f,%.3f,%.3f,%.3f,%.3f,%v,%v,%v,k%d", a, b, random.NormFloat64(), 8+a-b+2*random.ExpFloat64(),
			a/4+random.NormFloat64(), happens(a-b-1.5), happens(0.37*a-0.8), happens(a-4.4), kind))
		lines[row+1] += fmt.Sprintf(",%.3f,k%d", 5*unrelated.ExpFloat64(), max(unrelated.IntN(8)-5, 0))
		test = append(test, isTestRow(row))
	}

	cfg := Config{Place: place, Number: number, Secrets: secretsOf(t, "study")[number-1]}
	cfg.SetTable(tableOf(t, judgedDictionary, strings.Join(lines, "\n")), strings.Split(header, ","), test)
	return cfg
}

// trainJudged trains a program of testdata/judged.py at three hospitals, which have 2, 3 and 4 times size patients.
func trainJudged(t *testing.T, place Place, c promiseCase, size, rounds int) (hospitals []*Trainer, state []byte) {
	bundle := c.bundle()
	first := judgedConfig(t, place, 1, 2*size)
	require.NoError(t, Inspect(t.Context(), first, bundle, Start{Parties: 3}))
	bundle, err := ParseBundle(bundle.Encode())
	require.NoError(t, err)

	p := Plan{Bundle: bundle, Parties: 3, Rounds: rounds, Smallest: 10, SmallestSet: 3, Rule: curve.Rule{Metric: "loss", Least: true}}
	if bundle.Fit() {
		p.Rate = 0.03
	}
	plan, err := NewPlan(p)
	require.NoError(t, err)
	plan.NameClasses(first.table.Dictionary)
	for i := range 3 {
		hospitals = append(hospitals, New(t.Context(), plan, judgedConfig(t, place, i+1, (i+2)*size)))
	}

	if len(bundle.Pooled) > 0 {
		state, err = pool(t, hospitals)
	} else {
		state, err = hospitals[0].Start()
	}
	require.NoError(t, err)
	for step := StepCount; step != ""; step, _, _ = plan.Next(state) {
		state = sum(t, state, hospitals)
	}
	return hospitals, state
}

func TestOnlyUselessProgramsAreNoBetterThanAConstant(t *testing.T) {
	place := servePromise(t)
	cases := []struct {
		program      string // its form, its model or loss, and its outcome
		size, rounds int
		want         string
	}{
		{"unscaled perceptron days", 50, 10, "no better than a constant"},
		{"short perceptron days", 50, 20, ""},

		{"short sigmoid-twice died", 100, 30, "expects logits"},
		{"short l1 shuffled", 150, 40, "better than a constant"},

		{"general sigmoid-twice died", 100, 30, wrongRisks},
		{"loop sigmoid-twice died", 100, 30, wrongRisks},
		{"short weighted drawn", 150, 60, "better than a constant"},
		{"short perceptron drawn", 150, 60, "better than a constant"},
		{"unscaled l1 days", 50, 30, "no better than a constant"},

		{"short linear died", 100, 60, ""},
		{"short sigmoid died", 100, 60, ""},
		{"short perceptron weak", 250, 60, ""},
		{"short perceptron rare", 700, 100, ""},
		{"short perceptron rare", 150, 100, unjudged},
		{"short weighted rare", 700, 100, wrongRisks},
		{"short perceptron kind", 100, 60, ""},
		{"short weighted kind", 100, 60, ""},
		{"short smoothed kind", 100, 60, ""},
		{"short perceptron faint", 250, 60, ""},
		{"short l1 days", 100, 60, ""},
		{"general perceptron died", 100, 40, ""},
		{"general weighted rare", 700, 60, wrongRisks},
		{"loop perceptron died", 100, 40, ""},
	}
	if !long.Run() {
		cases = cases[:4]
	}

	for _, c := range cases {
		t.Run(c.program, func(t *testing.T) {
			hospitals, state := trainJudged(t, place, promiseCase{Judged: c.program}, c.size, c.rounds)
			r, err := hospitals[0].Report(state)
			require.NoError(t, err)
			t.Log(hospitals[0].options.Constant, curve.At(r.Points, r.Chosen).Metrics, r.Flaws)
			wantFlaw(t, c.program, r, c.want)
		})
	}
}

// Each hospital's training patients fit one batch, and those of all three do not.
func TestAloneEqualsPlainPyTorchAndLeavesTheJointModel(t *testing.T) {
	place := servePromise(t)
	folder := t.TempDir()
	_, without := trainJudged(t, place, promiseCase{Judged: "general linear died"}, 60, 8)
	hospitals, with := trainJudged(t, place, promiseCase{Judged: "alone linear died", Folder: folder}, 60, 8)

	own, err := hospitals[1].TrainAlone(with)
	require.NoError(t, err)
	if !hospitals[1].options.Alone || !bytes.Equal(with, without) {
		t.Error("alone=True is not recorded, or has changed the joint state")
	}

	text, err := os.ReadFile(filepath.Join(folder, "alone-2-of-3"))
	require.NoError(t, err)
	want, err := strconv.ParseFloat(string(text), 64)
	require.NoError(t, err)
	if !(math.Abs(own.Alone["loss"]-want) <= 1e-5) {
		t.Errorf("the copy has %v, and plain PyTorch a loss of %v", own.Alone, want)
	}
}
