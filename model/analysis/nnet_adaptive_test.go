package analysis

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/privacy"
	"consilium/model/table"
)

const rangelessText = `
[variable]
age = { range = [-4294967296, 4294967296] }
marker = { range = [-4294967296, 4294967296] }
smoker = { levels = ["never", "former", "current", "pipe"] }
dialysis = { levels = ["yes", "other"] }
died = { levels = ["no", "yes"] }
stage = { levels = ["I", "II", "III"] }
cost = { range = [-4294967296, 4294967296] }
`

var rangeless, _ = table.ParseDictionary([]byte(rangelessText))

const adaptiveInputs = " ~ age + marker + smoker + dialysis, adaptive = TRUE, revision = 3"

// adaptiveCalls have each kind of sum. The last has no number, and so skips the sums of the scales.
var adaptiveCalls = []string{
	"nnet(died" + adaptiveInputs + ")",
	"nnet(stage" + adaptiveInputs + ")",
	"nnet(cost" + adaptiveInputs + ")",
	"nnet(died" + adaptiveInputs + ", hidden = 3)",
	"nnet(cost" + adaptiveInputs + ", hidden = 3)",
	"nnet(died ~ smoker, adaptive = TRUE, revision = 3)",
}

// unrevised returns some calls as release 0.12.0 wrote them.
func unrevised(calls ...string) (first []string) {
	for _, call := range calls {
		first = append(first, strings.Replace(call, ", revision = 3", "", 1))
	}
	return first
}

// ofSecondRevision returns some calls as release 0.13.0 wrote them.
func ofSecondRevision(calls ...string) (second []string) {
	for _, call := range calls {
		second = append(second, strings.Replace(call, "revision = 3", "revision = 2", 1))
	}
	return second
}

// rangelessTables returns four hospitals. The marker is tiny and missing for a fifth of the patients, who are sicker, and hardly anybody
// has a value of dialysis. The column truth has the log-odds of death. No arithmetic depends on the processor.
func rangelessTables(seed uint64, patients int, effect float64) (tables []*table.Table) {
	random := rand.New(rand.NewPCG(seed, 0))
	uniform := func() float64 { return float64(random.IntN(2048)-1024) / 1024 }
	bell := func() float64 { return uniform() + uniform() + uniform() } // of variance 1

	for h := range 4 {
		rows := &table.Table{Dictionary: rangeless, Rows: patients / 4, Columns: map[string][]float64{}}
		for row := range rows.Rows {
			age, marker, smoker := bell(), bell(), float64(random.IntN(3))
			if random.IntN(5) == 0 {
				marker = math.NaN()
			}
			score := age + smoker/2 + 1
			if !math.IsNaN(marker) {
				score += marker/2 - 1
			}
			score = effect*score - 1.5
			latent := score + 1.75*bell()

			values := map[string]float64{
				"age": 64 + 8*age, "marker": (marker + 4) / 512, "smoker": smoker, "dialysis": math.NaN(), "truth": score,
				"died": max(0, math.Copysign(1, latent)), "stage": max(0, min(2, math.Floor(latent/2+1.5))), "cost": 20000 + 1024*latent,
			}
			if row == 0 {
				values["dialysis"] = 0
			}
			for name, x := range values {
				rows.Columns[name] = append(rows.Columns[name], x)
			}
			rows.Subjects = append(rows.Subjects, uint64(h<<32+row))
		}
		tables = append(tables, rows)
	}
	return tables
}

func adaptiveAnswer(t *testing.T, call string, epsilon float64, tables []*table.Table) Answer {
	t.Helper()
	n := privateNetwork(t, rangeless, call, epsilon, len(tables))
	return n.questions.Answer(trainWithNoise(t, n, tables, 1, nil))[0]
}

// absurdValues are what a cell or a peer's state may hold.
var absurdValues = []float64{0, 1, -1, 2, 0.5, 7, 29, 1e-200, -1e-320, 1e9, 9.223372036854e18, -1e150, 1e300, math.Inf(1), math.NaN(), table.Invalid()}

// absurdNeighbour returns a table with one more patient, who has up to 40 rows. Half of such patients have the same values in all.
func absurdNeighbour(random *rand.Rand, rows *table.Table) *table.Table {
	draw := func() map[string]float64 {
		values := map[string]float64{"died": float64(random.IntN(2)), "stage": float64(random.IntN(3)), "smoker": float64(random.IntN(4))}
		for _, name := range []string{"age", "marker", "dialysis", "cost"} {
			values[name] = absurdValues[random.IntN(len(absurdValues))]
		}
		return values
	}

	const subject = 1 << 60
	rows = withPatient(rows, subject, 1+random.IntN(20), draw())
	if random.IntN(2) == 0 {
		rows = withPatient(rows, subject, 1+random.IntN(20), draw())
	}
	return rows
}

// foreignKeys belong to other trainings, or to a later phase.
var foreignKeys = []string{
	"measured", "resumed", "search", "diverged", "stopped", "round", "curve", "best round", "adaptive weights", "adaptive numbers",
	"adaptive progress", fit.KeyWeights, fit.KeyMoments, engine.KeyEmpty, engine.KeyHospitals,
}

// hostileState returns a state in which a peer has changed a few values, lengths or keys.
func hostileState(random *rand.Rand, known Known) Known {
	known = maps.Clone(known)
	keys := slices.Sorted(maps.Keys(known))
	if random.IntN(4) == 0 {
		known["0/"+foreignKeys[random.IntN(len(foreignKeys))]] = []float64{absurdValues[random.IntN(len(absurdValues))]}
	}
	for range min(len(keys), random.IntN(4)) {
		key := keys[random.IntN(len(keys))]
		values := slices.Clone(known[key])
		switch choice := random.IntN(8); {
		case len(values) == 0:
		case choice == 2:
			delete(known, key)
			continue
		case choice == 0:
			values = values[:random.IntN(len(values))]
		case choice == 1:
			values = append(values, values...)
		default:
			values[random.IntN(len(values))] = absurdValues[random.IntN(len(absurdValues))]
		}
		known[key] = values
	}
	return known
}

// allowedCost returns the ρ that the sum with a number may cost. That of a step of DP-SGD is before the gain from sampling.
func allowedCost(n *PrivateNetwork, epsilon float64, number int) float64 {
	rho := privacy.Rho(epsilon, 1e-5)
	switch charge := n.Charge(); {
	case charge.Steps == 0 || number <= adaptive.ScalingSums:
		return adaptive.Share(number) * rho
	case number <= adaptive.ScalingSums+charge.Steps:
		return 1 / (2 * charge.Multiplier * charge.Multiplier)
	default:
		return charge.Rho - adaptive.ScalingShare*rho
	}
}

// TestAdaptiveSumsStayWithinTheirShares compares a hospital's words with and without an absurd patient, before their noise. It does so at
// the states of a training, and at states that a peer has edited, which must either be refused or cost no more.
func TestAdaptiveSumsStayWithinTheirShares(t *testing.T) {
	const hospitals, epsilon = 4, 8.0
	seed := long.Seed(t)
	tables := rangelessTables(1, 600, 1)
	own := tables[0].Select(func(row int) bool { return row < 12 })

	for _, call := range append(unrevised(adaptiveCalls...), adaptiveCalls...) {
		random := rand.New(rand.NewPCG(seed, 1))
		n := privateNetwork(t, rangeless, call, epsilon, hospitals)
		longest, limit := n.Size()
		largest := map[float64]float64{} // by the allowed cost, which tells the kinds of sums apart, as a share of it
		refused := 0

		compare := func(known Known) {
			number, _, err := n.PrivateStep(known)
			length := n.Next(known)
			n.questions.Answer(known)
			n.questions.Trainings(known)
			if err != nil || length == 0 {
				refused++
				if length != 0 {
					t.Fatalf("%s: a refused state has a sum of %d words", call, length)
				}
				return
			}

			surplus := random.IntN(2)
			sample := sha256.Sum256(fmt.Append(nil, random.Uint64()))
			words := n.AddWithSurplus(known, own, sample, surplus)
			moved := n.AddWithSurplus(known, absurdNeighbour(random, own), sample, surplus)
			if len(words) != length || len(moved) != length || length > longest {
				t.Fatalf("%s, sum %d: %d and %d words, want %d and at most %d", call, number, len(words), len(moved), length, longest)
			}

			cost := 0.0
			for i, word := range moved {
				cost += math.Pow(float64(word-words[i])/privacy.Width, 2) / float64(2*(hospitals-1+surplus))
				if max(word, -word) > limit-privacy.Most {
					t.Fatalf("%s, sum %d: the word %d leaves no room for noise below %d", call, number, word, limit)
				}
			}
			allowed := allowedCost(n, epsilon, number)
			if !(cost <= allowed) {
				t.Fatalf("%s, sum %d: one patient costs %v, want at most %v", call, number, cost, allowed)
			}
			largest[allowed] = max(largest[allowed], cost/allowed)
			_, _ = n.Take(known, moved) // it must not panic
		}

		previous := 0
		trainWithNoise(t, n, tables, seed, func(known Known, _ [32]byte) {
			number, _, err := n.PrivateStep(known)
			if err != nil || number <= previous {
				t.Fatalf("%s: sum %d follows sum %d (%v)", call, number, previous, err)
			}
			previous = number

			trials := 10
			if n.questions.TrainingRound(known) > 2 { // all steps are alike
				trials = 1 - min(1, number%4)
			}
			for range trials {
				compare(known)
				compare(hostileState(random, known))
			}
		})

		// The test has teeth only if its patients come near the bound of each kind of sum.
		if previous != n.questions.Rounds() || refused == 0 || len(largest) < 5 || !(slices.Min(slices.Collect(maps.Values(largest))) > 0.2) {
			t.Errorf("%s: %d sums, %d refused states, and costs of %v of the allowed", call, previous, refused, largest)
		}
	}
}

// TestAdaptiveSharesAddUpToTheCharge takes every number once, which is the most that a node's mark of its steps lets peers have.
func TestAdaptiveSharesAddUpToTheCharge(t *testing.T) {
	total := 0.0
	for number := -10; number < 1000; number++ {
		total += adaptive.Share(number)
	}
	regression := privateNetwork(t, rangeless, adaptiveCalls[0], 3, 4).Charge()
	if want := (privacy.Charge{Rho: privacy.Rho(3, 1e-5)}); !(math.Abs(total-1) <= 1e-12) || regression != want {
		t.Errorf("the shares add up to %v of %+v, want 1 of %+v", total, regression, want)
	}

	layered := privateNetwork(t, rangeless, adaptiveCalls[3], 3, 4).Charge()
	if epsilon := privacy.Compose(1e-5, layered); !(epsilon <= 3) || !(layered.Rho > adaptive.ScalingShare*regression.Rho) {
		t.Errorf("with a hidden layer the charge is %+v, which gives epsilon = %v, want at most 3", layered, epsilon)
	}

	for call, want := range map[string]privacy.Charge{adaptiveCalls[0]: regression, adaptiveCalls[3]: layered} {
		if got := privateNetwork(t, rangeless, unrevised(call)[0], 3, 4).Charge(); got != want {
			t.Errorf("%s without its revision is charged %+v, want %+v", call, got, want)
		}
	}
}

// TestAnExtremePatientChangesNoOtherPatientsVector reads an export with and without one more patient. That patient has the largest valid
// age, and tips the markers into being mostly out of range. An exact study repairs the other patients' values by both.
func TestAnExtremePatientChangesNoOtherPatientsVector(t *testing.T) {
	d, err := table.ParseDictionary([]byte(`[variable]
age = { range = [18, 100] }
marker = { range = [0, 10] }
smoker = { levels = ["never", "current"] }
died = { levels = ["no", "yes"] }`))
	require.NoError(t, err)

	export := "age,marker,smoker,died\n"
	for row := range 200 {
		age := []any{30 + row%50, 130, "> 60", "old", 999}[max(0, row%20-15)]
		export += fmt.Sprintf("%v,%d,%s,%s\n", age, 4+row%2*20+row%5, []string{"never", "current", "pipe"}[row%3], []string{"no", "yes"}[row/7%2])
	}

	changedSums := func(isPrivate bool) (changed, all int) {
		read := func(text string) *table.Table {
			tolerance := &table.Tolerance{Outcome: []string{"died"}, Event: "died", IsPrivate: isPrivate}
			rows, _, err := table.Read([]byte(text), &table.Mapping{Options: table.Options{Tolerance: tolerance}}, d)
			require.NoError(t, err)
			return rows
		}
		without, with := read(export), read(export+"100,5000,never,yes\n")

		n := privateNetwork(t, d, "nnet(died ~ ., adaptive = TRUE, revision = 3)", 8, 4)
		trainWithNoise(t, n, slices.Repeat([]*table.Table{without}, 4), 1, func(known Known, _ [32]byte) {
			f, err := n.training.Adaptive.Load(n.state(known))
			require.NoError(t, err)
			vectors := func(rows *table.Table) (all [][]float64) {
				f.Next().EachPatient(n.questions[0].usable(rows), func(v []float64) { all = append(all, slices.Clone(v)) })
				return all
			}

			all++
			if !slices.EqualFunc(vectors(without), vectors(with)[:200], slices.Equal) {
				changed++
			}
		})
		return changed, all
	}

	if changed, all := changedSums(true); changed != 0 || all != adaptive.Sums {
		t.Errorf("other patients' vectors change in %d of %d sums, want 0 of %d", changed, all, adaptive.Sums)
	}
	if changed, _ := changedSums(false); changed == 0 {
		t.Error("the reading of an exact study changes no vector either, so the test shows nothing")
	}
}

// squaredError returns the mean squared error of a model's prediction, or of its probability of the first class, and that of the mean.
func squaredError(m *fitted.Model, rows *table.Table) (ofModel, ofMean float64) {
	predicted := m.Predict(rows)
	observed := slices.Clone(rows.Columns[m.Outcome.Variable])
	for i, p := range m.Probabilities(rows) {
		predicted[i] = p[0]
		observed[i] = max(0, 1-observed[i])
	}

	mean := 0.0
	for _, y := range observed {
		mean += y / float64(rows.Rows)
	}
	for i, y := range observed {
		ofModel += (predicted[i] - y) * (predicted[i] - y) / float64(rows.Rows)
		ofMean += (mean - y) * (mean - y) / float64(rows.Rows)
	}
	return ofModel, ofMean
}

func TestAdaptiveModelsPredictWithoutRanges(t *testing.T) {
	tables := rangelessTables(1, 2000, 1)
	outside := rangelessTables(2, 16000, 1)[0]

	for i, least := range []float64{0.15, 0.16, 0.28, 0.12, 0.24} {
		a := adaptiveAnswer(t, adaptiveCalls[i], 3, tables)
		text, err := a.Model.Text()
		require.NoError(t, err)
		m, err := fitted.Read(text)
		require.NoError(t, err)

		ofModel, ofMean := squaredError(m, outside)
		if removed := 1 - ofModel/ofMean; !(removed >= least) {
			t.Errorf("%s removes %.3f of the squared error, want at least %v", adaptiveCalls[i], removed, least)
		}
		if mse, stated := a.Glance["mse"]; stated && !(math.Abs(float64(mse)/ofModel-1) <= 0.3) {
			t.Errorf("%s states a squared error of %v, want about %v", adaptiveCalls[i], mse, ofModel)
		}
		const want = "Inputs: age, marker (with gaps), smoker (3 levels). Too rare for this noise: dialysis."
		if !strings.Contains(a.Note, want) || a.Rows.Told() != 2000 {
			t.Errorf("%s has %d patients and the note %q, want 2000 and %q", adaptiveCalls[i], a.Rows.Told(), a.Note, want)
		}
	}
}

func TestAdaptiveRisksAreCalibrated(t *testing.T) {
	a := adaptiveAnswer(t, adaptiveCalls[0], 3, rangelessTables(1, 2000, 1))
	expected, observed, loss := judge(a.Model, rangelessTables(2, 16000, 1))
	if !(math.Abs(expected/observed-1) <= 0.08) {
		t.Errorf("it expects %.0f events, want about %.0f", expected, observed)
	}

	want := map[string]float64{
		"auc": 0.78, "accuracy": 0.75, "loss": loss / 16000, "risk.expected": observed / 16000, "risk.observed": observed / 16000, "nobs.test": 0,
	}
	for name, value := range want {
		if got, stated := a.Glance[name]; !stated || !(math.Abs(float64(got)-value) <= 0.04) {
			t.Errorf("%s is %v, want about %.3f", name, got, value)
		}
	}

	// The penalty flattens the risks of rare events, whereas clipping and overfitting exaggerate a weak signal.
	for _, c := range []labCohort{rareEvents, {patients: 1200, sd: 0.8}} {
		if got := measureLabModels(t, labCall, c); !(math.Abs(got.slope-1) <= 0.2) {
			t.Errorf("%+v: the calibration slope is %.2f, want about 1", c, got.slope)
		}
	}
}

func TestAdaptiveModelWithoutSignalIsAConstant(t *testing.T) {
	for _, call := range adaptiveCalls[:3] {
		a := adaptiveAnswer(t, call, 3, rangelessTables(3, 800, 0))
		ofModel, ofMean := squaredError(a.Model, rangelessTables(2, 16000, 0)[0])
		if !(ofModel <= 1.02*ofMean) {
			t.Errorf("%s has a squared error of %v, want about the constant's %v", call, ofModel, ofMean)
		}
	}

	// Only many inputs overfit enough to need the shrinkage.
	if got := measureLabModels(t, labCall, labCohort{patients: 1200}); !(got.score >= -1.2) || !(got.stated <= 0.56) || got.warned < labSeeds/2 {
		t.Errorf("with many inputs: %+v, want a score of about 0, an AUC of about 0.5, and warnings", got)
	}
}

func TestAdaptiveTrainingEndsAfterTheCountOfTooFewPatients(t *testing.T) {
	n := privateNetwork(t, rangeless, adaptiveCalls[0], 1, 4)
	least := n.MinPatients()
	sums := 0
	known := trainWithNoise(t, n, rangelessTables(1, least/2, 1), 1, func(Known, [32]byte) { sums++ })

	a := n.questions.Answer(known)[0]
	if sums != 1 || a.Model != nil || !strings.Contains(a.Refused, "too few patients") || n.questions.Trainings(known) != nil {
		t.Errorf("%d sums, and the refusal %q, want one sum and too few patients", sums, a.Refused)
	}
	if a := adaptiveAnswer(t, adaptiveCalls[0], 1, rangelessTables(1, least*13/10, 1)); !strings.Contains(a.Note, "own model may be as good") {
		t.Errorf("somewhat more than %d patients give the refusal %q and the note %q, want a warning", least, a.Refused, a.Note)
	}
}

func TestAdaptiveRefusesWhatItCannotHonour(t *testing.T) {
	for call, want := range map[string]string{
		"nnet(died ~ age, adaptive = TRUE, rounds = 5)":   "leave out rounds",
		"nnet(died ~ age, adaptive = TRUE, test = 0.2)":   "leave out test",
		"nnet(died ~ age, revision = 2)":                  "revision is for adaptive",
		"nnet(died ~ age, adaptive = TRUE, revision = 4)": "from 1 to 3",
		"nnet(died ~ age*smoker, adaptive = TRUE)":        "plain variables",
		"nnet(died ~ I(age + marker), adaptive = TRUE)":   "plain variables",
	} {
		if _, err := Ask(call, Context{Dictionary: rangeless, Private: true}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", call, err, want)
		}
	}
	if _, err := Ask(adaptiveCalls[0], Context{Dictionary: rangeless}); err == nil || !strings.Contains(err.Error(), "[privacy]") {
		t.Errorf("without privacy: got %v, want a refusal", err)
	}
}

// TestSameBitsOfAdaptiveTrainings is [TestSameBits] for adaptive = TRUE. The hospitals' own parts are rounded to integers anyway.
func TestSameBitsOfAdaptiveTrainings(t *testing.T) {
	for want, calls := range map[string][]string{
		"a965fa0b61a8bd68": unrevised(adaptiveCalls...),
		"bc4f3551958b549d": ofSecondRevision(adaptiveCalls...),
		"6ef232bae430e108": adaptiveCalls,
	} {
		digest := sha256.New()
		for _, call := range calls {
			known := trainWithNoise(t, privateNetwork(t, rangeless, call, 3, 4), rangelessTables(1, 600, 1), 1, nil)
			state, err := known.MarshalBinary()
			require.NoError(t, err)
			digest.Write(state)
		}
		if got := hex.EncodeToString(digest.Sum(nil)[:8]); got != want {
			t.Errorf("what is known has the hash %s, want %s", got, want)
		}
	}
}

func TestAnAdaptiveCurveEndsWithItsEstimates(t *testing.T) {
	for call, second := range map[string]string{adaptiveCalls[0]: "accuracy", adaptiveCalls[2]: "mse", adaptiveCalls[3]: "accuracy"} {
		n := privateNetwork(t, rangeless, call, 3, 4)
		known := trainWithNoise(t, n, rangelessTables(1, 600, 1), 1, nil)
		glance := n.questions.Answer(known)[0].Glance
		report, _ := n.questions.Trainings(known)[0].Report()

		folder := t.TempDir()
		require.NoError(t, curve.Write(folder, "pilot", []curve.Report{report}))
		text, err := os.ReadFile(filepath.Join(folder, curve.JointFile))
		require.NoError(t, err)

		head := "round,tested,examples,hospitals,shortened,loss," + second + "\n0,,,,,,\n"
		end := fmt.Sprintf(",4,0,%v,%v\n", float64(glance["loss"]), float64(glance[second]))
		if !strings.HasPrefix(string(text), head) || !strings.HasSuffix(string(text), end) {
			t.Errorf("%s has the curve\n%s\nwant %q first and %q last", call, text, head, end)
		}
		if strings.Contains(report.Text(), "test") {
			t.Errorf("%s has no test patients, but its report says:\n%s", call, report.Text())
		}
	}
}

func TestAnOverflowInAPeersStateDoesNotCostTheCurve(t *testing.T) {
	n := privateNetwork(t, rangeless, adaptiveCalls[2], 3, 4)
	known := trainWithNoise(t, n, rangelessTables(1, 600, 1), 1, nil)
	numbers := known["0/adaptive numbers"]
	numbers[len(numbers)-1] = 1e200 // the outcome's spread

	report, _ := n.questions.Trainings(known)[0].Report()
	require.NoError(t, curve.Write(t.TempDir(), "pilot", []curve.Report{report}))
}
