package analysis

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/optimiser"
	"consilium/model/table"
)

// unequalHospitals differ twelvefold in their size and in their share of events.
func unequalHospitals() []*table.Table {
	return riskTables(1, 1200, 1, []float64{0.6, 0.25, 0.1, 0.05}, []float64{0.05, 0.2, 0.4, 0.6})
}

// lbfgsQuestion returns a network of a study with carry = false, in which Adam takes over during an absence.
func lbfgsQuestion(t *testing.T, arguments string, d *table.Dictionary) Together {
	return Together{question(t, "nnet("+arguments+`, optimiser = "carried-lbfgs")`, Context{Dictionary: d})}
}

func predictPooled(m *fitted.Model, tables []*table.Table) (predictions []float64) {
	for _, rows := range tables {
		predictions = append(predictions, m.Predict(rows)...)
	}
	return predictions
}

func hasSearch(known Known) bool { return len(optimiser.ForgetLBFGS(known)) < len(known) }

// attendance returns the hospitals in the next sum, if the fourth misses some rounds of training.
func attendance(all Together, known Known, missed ...int) []int {
	if voters := all.Voters(known); voters != nil {
		return voters
	}
	if slices.Contains(missed, all.TrainingRound(known)) {
		return []int{1, 2, 3}
	}
	return []int{1, 2, 3, 4}
}

func TestLBFGSSoonReachesThePooledRegression(t *testing.T) {
	tables := unequalHospitals()
	for formula, reference := range map[string]string{
		"died ~ age*sex + marker + twin + lactate": "glm(%s, binomial)",
		"marker ~ age + square + twin":             "lm(%s)",
	} {
		all := lbfgsQuestion(t, formula+", test = 0", riskFactors)
		known := learn(t, all, tables)
		got := all.Answer(known)[0]
		want := ask(t, question(t, fmt.Sprintf(reference, formula), Context{Dictionary: riskFactors}), tables)[0]

		if gap := floats.Distance(predictPooled(got.Model, tables), predictPooled(want.Model, tables), math.Inf(1)); !(gap <= 1e-4) {
			t.Errorf("%s: a prediction is off by %v", formula, gap)
		}
		r, _ := all.Trainings(known)[0].Report()
		if r.Round() > 60 || r.End != curve.Finished || !strings.Contains(r.Text(), "settled") || strings.Contains(got.Note, "converged") {
			t.Errorf("%s: want it to settle within 60 rounds:\n%s%s", formula, r.Text(), got.Note)
		}
	}
}

// A regression has one optimum, which PyTorch seeks from zero. A network has many, so there PyTorch continues from the result.
func TestLBFGSReachesTheOptimumOfPyTorch(t *testing.T) {
	python := long.Torch(t)
	tables := unequalHospitals()

	var problems []map[string][]float64
	var got, want [][]float64
	for _, options := range []string{"", ", hidden = 3, rounds = 1000"} {
		m := ask(t, lbfgsQuestion(t, "died ~ age + marker + twin + lactate, decay = 1, test = 0"+options, riskFactors), tables)[0].Model
		got = append(got, predictPooled(m, tables))

		problem := map[string][]float64{"units": {0}, "start": make([]float64, 5)}
		if options != "" {
			problem = map[string][]float64{"units": {3}, "start": m.Network.Weights}
		}
		for _, rows := range tables {
			for name, values := range rows.Columns {
				problem[name] = append(problem[name], values...)
			}
		}
		problems = append(problems, problem)
	}

	input, err := json.Marshal(problems)
	require.NoError(t, err)
	cmd := exec.Command(python, "testdata/pooled_optimum.py")
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stderr = t.Output()
	output, err := cmd.Output()
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(output, &want))

	for i, limit := range []float64{1e-5, 1e-3} {
		gap := floats.Distance(got[i], want[i], math.Inf(1))
		t.Logf("%v hidden units: the risks differ by at most %.1g", problems[i]["units"][0], gap)
		if !(gap <= limit) {
			t.Errorf("want at most %v", limit)
		}
	}
}

func TestAdamStepsFromAnAbsenceUntilTheTenthFullSum(t *testing.T) {
	tables := unequalHospitals()
	all := lbfgsQuestion(t, "died ~ age + marker, hidden = 3, decay = 1, rounds = 20", riskFactors)

	var searched []int
	for known := (Known{}); all.Next(known) > 0; {
		known, _ = sumOver(t, all, known, tables, attendance(all, known, 4, 5)...)
		if hasSearch(known) && all.Voters(known) == nil {
			searched = append(searched, all.TrainingRound(known)-1)
		}
	}

	if want := []int{1, 2, 3, 15, 16, 17, 18, 19}; !slices.Equal(searched, want) {
		t.Errorf("L-BFGS has a state after the rounds %v, want %v", searched, want)
	}
}

func TestPatienceOutlastsAnEarlyAbsence(t *testing.T) {
	const call = `nnet(died ~ age + sex, hidden = 2, rounds = 60, patience = 3, optimiser = "carried-lbfgs")`
	for leaves, want := range map[int]bool{never: true, 2: false} {
		all, known := trainUntil(t, call, false, leaves, never)
		if got := all.Trainings(known)[0].StoppedEarly; got != want || hasSearch(known) {
			t.Errorf("with a loss in round %d, stopped early is %v, want %v and no pairs", leaves, got, want)
		}
	}
}

// A node sums a model over one set only. If a training returned to earlier weights, as a line search may, it would wait for that set.
func TestLBFGSNeverReturnsToAModel(t *testing.T) {
	tables := unlikeHospitals()
	for seed := range long.Seeds(t, 3, 30) {
		random := rand.New(rand.NewPCG(seed, 1))
		missed := []int{2 + random.IntN(10), 2 + random.IntN(40)}[:seed%3]

		for _, arguments := range []string{
			"died ~ age", "died ~ age, test = 0", "bmi ~ age", "pain ~ age", "Surv(days, died) ~ age", "died ~ age + sex, hidden = 2",
		} {
			all := lbfgsQuestion(t, arguments+", decay = 1", ward)
			known := Known{}
			trained := map[string]bool{}
			for all.Next(known) > 0 {
				if models, _ := all.Networks(known); models != nil {
					if trained[models[0]] {
						t.Fatalf("%s, without the rounds %v: a model is summed again after its gradient", arguments, missed)
					}
					trained[models[0]] = all.TrainingRound(known) > 0
				}
				known, _ = sumOver(t, all, known, tables, attendance(all, known, missed...)...)
			}

			if a := all.Answer(known)[0]; a.Model == nil || hasSearch(known) || optimiser.IsCarrying(known) {
				t.Errorf("%s, without the rounds %v: want a model and no gradients. %s", arguments, missed, a.Refused)
			}
		}
	}
}

// takeRounded is sumOver with a sum that is rounded so far that it is the same on every processor.
func takeRounded(t *testing.T, all Together, known Known, tables []*table.Table, hospitals []int) Known {
	t.Helper()
	sum := make([]float64, all.Next(known))
	for _, h := range hospitals {
		floats.Add(sum, all.Add(optimiser.CarryAt(known, h), tables[h-1]))
	}
	for i, x := range sum {
		sum[i] = float64(int64(math.Round(x*(1<<20)))) / (1 << 20) // an integer has no negative zero
	}

	known, err := all.TakeOver(known, sum, hospitals)
	require.NoError(t, err)
	return known
}

// TestLBFGSHasTheSameBits is TestSameBits for a training with an absence, also at a hospital that restarts after every sum.
func TestLBFGSHasTheSameBits(t *testing.T) {
	tables := unlikeHospitals()
	for row := 0; row < tables[0].Rows; row += 9 {
		tables[0].Columns["hba1c"][row] = math.NaN()
	}

	const network = `died ~ age + bmi + hba1c, hidden = 3, decay = 0.1, rounds = 50, missing = "typical", simplify = TRUE`
	read := func() Together {
		return slices.Concat(lbfgsQuestion(t, network, ward),
			lbfgsQuestion(t, "bmi ~ age*hba1c, decay = 1", ward))
	}

	for _, restarts := range []bool{false, true} {
		all := read()
		digest := sha256.New()
		for known := (Known{}); all.Next(known) > 0; {
			known = takeRounded(t, all, known, tables, attendance(all, known, 14, 15))
			saved, err := known.MarshalBinary()
			require.NoError(t, err)
			digest.Write(saved)

			if restarts {
				all = read()
				require.NoError(t, known.UnmarshalBinary(saved))
			}
		}

		if got, want := fmt.Sprintf("%.8x", digest.Sum(nil)), "bd1e7075ad6f416d"; got != want {
			t.Errorf("restarts %v: the states have the hash %s, want %s", restarts, got, want)
		}
	}
}

func TestTheAdviceForLBFGSNamesNoRate(t *testing.T) {
	separable := unequalHospitals()
	for _, rows := range separable {
		for i, marker := range rows.Columns["marker"] {
			rows.Columns["died"][i] = num.Indicator(marker > 0)
		}
	}

	for options, want := range map[string]string{"": "as by decay = 1", ", decay = 1": "were observed.", ", rounds = 5": "a larger decay"} {
		a := ask(t, lbfgsQuestion(t, "died ~ marker, test = 0"+options, riskFactors), separable)[0]
		if text := a.Refused + a.Note; !strings.Contains(text, want) || strings.Contains(text, " rate") {
			t.Errorf("%q: got %q, want %q and no rate", options, text, want)
		}
	}

	all, known := trainUntil(t, `nnet(died ~ age, rounds = 5, test = 0, optimiser = "carried-lbfgs")`, false, 3, never)
	if got, want := all.Answer(known)[0].Note, "missing from 3 of them"; !strings.Contains(got, want) {
		t.Errorf("got %q, want it to contain %q", got, want)
	}
}
