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
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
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

const adaptiveInputs = " ~ age + marker + smoker + dialysis, adaptive = TRUE, revision = 6"

// adaptiveCalls have each kind of sum. Those of smoker alone skip the sums of the scales and of the shapes.
var adaptiveCalls = []string{
	"nnet(died" + adaptiveInputs + ")",
	"nnet(stage" + adaptiveInputs + ")",
	"nnet(cost" + adaptiveInputs + ")",
	"nnet(died" + adaptiveInputs + ", hidden = 8)",
	"nnet(cost" + adaptiveInputs + ", hidden = 8)",
	"nnet(died ~ smoker, adaptive = TRUE, revision = 6)",
	"nnet(died ~ smoker, adaptive = TRUE, revision = 6, hidden = 8)",
	"nnet(stage" + adaptiveInputs + ", hidden = 8)",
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

// bentTables is rangelessTables, but all outcomes also depend on how far age is from its middle, and on its product with the marker.
func bentTables(seed uint64, patients int) []*table.Table {
	tables := rangelessTables(seed, patients, 0.5)
	for _, rows := range tables {
		c := rows.Columns
		for row := range rows.Rows {
			age, marker := (c["age"][row]-64)/8, float64(512*c["marker"][row])-4
			latent := (c["cost"][row]-20000)/1024 + float64(3*math.Abs(age)) - 1.5
			if !math.IsNaN(marker) {
				latent += float64(2 * age * marker)
			}
			c["died"][row], c["stage"][row] = max(0, math.Copysign(1, latent)), max(0, min(2, math.Floor(latent/4+1.5)))
			c["cost"][row] = 20000 + 1024*latent
		}
	}
	return tables
}

// absurdValues are what a cell or a peer's state may hold.
var absurdValues = []float64{0, 1, -1, 2, 0.5, 7, 29, 1e-200, -1e-320, 1e9, 9.223372036854e18, -1e150, 1e300, math.Inf(1), math.NaN(), table.Invalid(),
	999, table.Unlisted(0)}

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
	"adaptive progress", "adaptive added", "adaptive shapes", "adaptive widths", "epsilon", fit.KeyWeights, fit.KeyMoments, engine.KeyEmpty, engine.KeyHospitals,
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

// TestAdaptiveSumsStayWithinTheirShares compares a hospital's words with and without an absurd patient, before their noise. It does so at
// the states of a training, and at states that a peer has edited, which must either be refused or cost no more.
func TestAdaptiveSumsStayWithinTheirShares(t *testing.T) {
	long.SkipIfShort(t)

	const hospitals, epsilon = 4, 8.0
	seed := long.Seed(t)
	tables := bentTables(1, 800)
	for _, rows := range tables[1:] { // with several rows for a patient, classes have the last sum too
		rows.Repeats = true
		for row := range rows.Rows / 2 {
			rows.Subjects[row] = rows.Subjects[row-row%2]
		}
	}
	own := tables[0].Select(func(row int) bool { return row < 12 })

	for _, call := range append(slices.Clone(adaptiveCalls), "nnet(Surv(cost, died)"+adaptiveInputs+")") {
		random := rand.New(rand.NewPCG(seed, 1))
		n := privateNetwork(t, rangeless, call, epsilon, hospitals)
		_, limit := n.Size()
		largest := map[int]float64{} // cost by the sum's number, as a share of the allowed one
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

			if !n.NeedsNoise(known) { // see TestNominationsCostNoMoreThanTheirShare
				largest[number] = 1
				if words := n.Add(known, absurdNeighbour(random, own), [32]byte{}, 0); number != 2 || slices.Max(words[1:]) != 0 || slices.Min(words) < 0 {
					t.Fatalf("%s: sum %d has no noise, and more than nominations", call, number)
				}
				return
			}

			longest := 1 + n.questions[0].network().Adaptive.MaxLength(number)
			surplus := random.IntN(2)
			sample := sha256.Sum256(fmt.Append(nil, random.Uint64()))
			words := n.Add(known, own, sample, surplus)
			moved := n.Add(known, absurdNeighbour(random, own), sample, surplus)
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
			allowed := n.questions[0].network().Adaptive.Share(number) * privacy.Rho(epsilon, 1e-5)
			if !(cost <= allowed) {
				t.Fatalf("%s, sum %d: one patient costs %v, want at most %v", call, number, cost, allowed)
			}
			if step := n.questions.TrainingRound(known); step > 0 {
				number -= step - 1
			}
			largest[number] = max(largest[number], cost/allowed)
			_, _ = n.Take(known, moved, 0) // it must not panic
		}

		previous := 0
		taken := map[int]bool{} // but for the later steps
		trainWithNoise(t, n, tables, seed, func(known Known, _ [32]byte) {
			number, _, err := n.PrivateStep(known)
			if err != nil || number <= previous {
				t.Fatalf("%s: sum %d follows sum %d (%v)", call, number, previous, err)
			}
			previous = number

			taken[number] = n.questions.TrainingRound(known) <= 1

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
		for number, isJudged := range taken {
			if isJudged && !(largest[number] > 0.2) {
				t.Errorf("%s: no patient costs more than %v of what sum %d may", call, largest[number], number)
			}
		}
		skips := strings.Contains(call, "~ smoker,")
		if sums := n.questions.Rounds(); previous != sums || refused == 0 || (len(taken) < sums) != skips {
			t.Errorf("%s: %d of %d sums, of which the last is %d, and %d refused states", call, len(taken), sums, previous, refused)
		}
	}
}

// TestAdaptiveSharesAddUpToTheCharge takes every number once, which is the most that a node's mark of its steps lets peers have.
func TestAdaptiveSharesAddUpToTheCharge(t *testing.T) {
	for i, want := range []struct{ sums, preparing int }{{34, 10}, {34, 10}, {34, 10}, {36, 12}, {36, 12}} {
		n := privateNetwork(t, rangeless, adaptiveCalls[i], 3, 4)
		total, preparing := 0.0, 0
		for number := -10; number < 1000; number++ {
			total += n.questions[0].network().Adaptive.Share(number)
			if n.questions[0].network().Adaptive.Prepares(number) {
				preparing++
			}
		}

		if charge := (privacy.Charge{Rho: privacy.Rho(3, 1e-5)}); !(math.Abs(total-1) <= 1e-12) || n.Charge() != charge {
			t.Errorf("%s: the shares add up to %v of %+v, want 1 of %+v", adaptiveCalls[i], total, n.Charge(), charge)
		}
		if sums := n.questions.Rounds(); sums != want.sums || preparing != want.preparing {
			t.Errorf("%s has %d sums, of which %d prepare, want %+v", adaptiveCalls[i], sums, preparing, want)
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
			tolerance := &table.Tolerance{Outcome: []string{"died"}, Event: "died", IsPrivate: isPrivate, OpenLevels: isPrivate}
			rows, _, err := table.Read([]byte(text), &table.Mapping{Options: table.Options{Tolerance: tolerance}}, d)
			require.NoError(t, err)
			return rows
		}
		without, with := read(export), read(export+"100,5000,never,yes\n")

		n := privateNetwork(t, d, "nnet(died ~ ., adaptive = TRUE, revision = 6, hidden = 8)", 8, 4)
		trainWithNoise(t, n, slices.Repeat([]*table.Table{without}, 4), 1, func(known Known, _ [32]byte) {
			f, err := n.questions[0].network().Adaptive.Load(n.state(known))
			require.NoError(t, err)
			if f.Nominates() {
				return
			}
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

	if changed, all := changedSums(true); changed != 0 || all < 33 {
		t.Errorf("other patients' vectors change in %d of %d sums, want 0 of at least 33", changed, all)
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
	long.SkipIfShort(t)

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
		checkStatedShare(t, a, outside)
		const want = "Inputs: age, marker (a missing value has its own weight), " +
			"smoker (4 levels, of which pipe is too rare for a weight of its own). Too rare for this noise, or constant: dialysis."
		if !strings.Contains(a.Note, want) || a.Rows.Told() != 2000 {
			t.Errorf("%s has %d patients and the note %q, want 2000 and %q", adaptiveCalls[i], a.Rows.Told(), a.Note, want)
		}
	}
}

func TestAdaptiveRisksAreCalibrated(t *testing.T) {
	long.SkipIfShort(t)

	a := adaptiveAnswer(t, adaptiveCalls[0], 3, rangelessTables(1, 4000, 1))
	expected, observed, loss := judge(a.Model, rangelessTables(2, 16000, 1))
	if !(math.Abs(expected/observed-1) <= 0.08) {
		t.Errorf("it expects %.0f events, want about %.0f", expected, observed)
	}

	want := map[string]float64{
		"auc": 0.765, "accuracy": 0.725, "loss": loss / 16000, "risk.expected": observed / 16000, "risk.observed": observed / 16000, "nobs.test": 0,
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
	long.SkipIfShort(t)

	for _, call := range adaptiveCalls[:3] {
		a := adaptiveAnswer(t, call, 3, rangelessTables(3, 800, 0))
		ofModel, ofMean := squaredError(a.Model, rangelessTables(2, 16000, 0)[0])
		if !(ofModel <= 1.02*ofMean) {
			t.Errorf("%s has a squared error of %v, want about the constant's %v", call, ofModel, ofMean)
		}
	}

	// Only many inputs overfit enough to need the correction for it.
	if got := measureLabModels(t, labCall, labCohort{patients: 1200}); !(got.score >= -2) || !(got.stated <= 0.59) || got.warned < labSeeds/2 {
		t.Errorf("with many inputs: %+v, want a score of about 0, an AUC of about 0.5, and warnings", got)
	}
}

func TestAdaptiveTrainingEndsAfterTheCountOfTooFewPatients(t *testing.T) {
	n := privateNetwork(t, rangeless, adaptiveCalls[0], 1, 4)
	least := n.MinPatients()
	sums := 0
	known := trainWithNoise(t, n, rangelessTables(1, least/2, 1), 1, func(Known, [32]byte) { sums++ })

	a := n.questions.Answer(known)[0]
	if sums != 1 || a.Model != nil || !regexp.MustCompile(`too few patients.*epsilon = 1\b.*--exact`).MatchString(a.Refused) ||
		n.questions.Trainings(known) != nil {
		t.Errorf("%d sums, and the refusal %q, want one sum and too few patients", sums, a.Refused)
	}
	if a := adaptiveAnswer(t, adaptiveCalls[0], 1, rangelessTables(1, least*13/10, 1)); !strings.Contains(a.Note, "own model may be as good") {
		t.Errorf("somewhat more than %d patients give the refusal %q and the note %q, want a warning", least, a.Refused, a.Note)
	}
}

func TestAdaptiveTrainingEndsAfterTheCountOfTooFewEvents(t *testing.T) {
	for _, call := range adaptiveCalls[:2] {
		tables := rangelessTables(1, 2000, 1)
		for _, rows := range tables {
			clear(rows.Columns["died"][3:])
			clear(rows.Columns["stage"][3:])
		}

		n := privateNetwork(t, rangeless, call, 3, 4)
		sums := 0
		a := n.questions.Answer(trainWithNoise(t, n, tables, 1, func(Known, [32]byte) { sums++ }))[0]
		want := regexp.MustCompile(`too few events.*epsilon = 3\b.*about 30\. .*noise itself, and 60 .*enough.*--exact`)
		if sums != 1 || a.Model != nil || !want.MatchString(a.Refused) {
			t.Errorf("%s: %d sums, and the refusal %q, want one sum, too few events, and --exact", call, sums, a.Refused)
		}
	}
}

// TestTheChosenUnitsSurviveTheModelFile compares what the last sums have measured on the fit with the predictions of its file.
func TestTheChosenUnitsSurviveTheModelFile(t *testing.T) {
	long.SkipIfShort(t)

	tables, outside := bentTables(1, 3000), bentTables(2, 16000)[0]
	for _, outcome := range []string{"died", "stage", "cost"} {
		a := adaptiveAnswer(t, "nnet("+outcome+adaptiveInputs+", hidden = 8)", 3, tables)
		text, err := a.Model.Text()
		require.NoError(t, err)
		m, err := fitted.Read(text)
		require.NoError(t, err)

		ofNetwork, _ := squaredError(m, outside)
		ofRegression, _ := squaredError(adaptiveAnswer(t, "nnet("+outcome+adaptiveInputs+")", 3, tables).Model, outside)
		if !(ofNetwork <= 0.85*ofRegression) || m.Network.Activation != "relu" {
			t.Errorf("%s: the network's squared error is %v, want well below the regression's %v", outcome, ofNetwork, ofRegression)
		}
		checkStatedShare(t, a, outside)
		for _, want := range []string{"Curves: age", "age with marker", "(epsilon = 3, delta = 0.00001)"} {
			if !strings.Contains(a.Note, want) {
				t.Errorf("%s: the note %q lacks %q", outcome, a.Note, want)
			}
		}
	}
}

func TestAdaptiveRefusesWhatItCannotHonour(t *testing.T) {
	for call, want := range map[string]string{
		"nnet(died ~ age, adaptive = TRUE, rounds = 5)":                     "leave out rounds",
		"nnet(died ~ age, adaptive = TRUE, test = 0.2)":                     "leave out test",
		"nnet(died ~ age, revision = 2)":                                    "revision is for adaptive",
		"nnet(died ~ age, adaptive = TRUE, revision = 7)":                   "from 1 to 6",
		"nnet(died ~ age, adaptive = TRUE, revision = 6, hidden = c(4, 2))": "one hidden layer",
		"nnet(died ~ age*smoker, adaptive = TRUE)":                          "plain variables",
		"nnet(died ~ I(age + marker), adaptive = TRUE)":                     "plain variables",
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
	digest := sha256.New()
	for _, call := range adaptiveCalls {
		state, err := trainWithNoise(t, privateNetwork(t, rangeless, call, 3, 4), bentTables(1, 1200), 1, nil).MarshalBinary()
		require.NoError(t, err)
		digest.Write(state)
	}
	if got, want := hex.EncodeToString(digest.Sum(nil)[:8]), "96060aab397462ac"; got != want {
		t.Errorf("what is known has the hash %s, want %s", got, want)
	}
}

func TestAnAdaptiveCurveEndsWithItsEstimates(t *testing.T) {
	for call, second := range map[string]string{adaptiveCalls[0]: "accuracy", adaptiveCalls[3]: "accuracy"} {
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
