package analysis

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/disclosure"
	"consilium/model/privacy"
	"consilium/model/table"
)

// privateNetwork calibrates a question for hospitals that are all in every sum, and of which one may subtract its noise. A single
// hospital is a trusted server.
func privateNetwork(t testing.TB, d *table.Dictionary, text string, epsilon float64, hospitals int) *PrivateNetwork {
	t.Helper()
	settings := privacy.Settings{Epsilon: epsilon, Delta: 1e-5, Noises: max(1, hospitals-1)}
	n, err := Together{question(t, text, Context{Dictionary: d, Private: true})}.WithSampling(settings, hospitals)
	require.NoError(t, err)
	return n
}

// trainWithNoise runs a private training as nodes do. before, unless nil, sees each state with the first hospital's seed.
func trainWithNoise(t testing.TB, n *PrivateNetwork, tables []*table.Table, seed uint64, before func(Known, [32]byte)) Known {
	t.Helper()
	return trainWithAbsences(t, n, tables, seed, before, func(int, int) bool { return false })
}

// trainWithAbsences is trainWithNoise, but a hospital, by its index, can be away from the sum with a number.
func trainWithAbsences(t testing.TB, n *PrivateNetwork, tables []*table.Table, seed uint64, before func(Known, [32]byte),
	isAway func(number, hospital int) bool) Known {
	t.Helper()
	known := Known{}
	for round := 0; n.Next(known) > 0; round++ {
		number, _, _ := n.PrivateStep(known) // an error leaves no sum
		sum := make([]int64, n.Next(known))
		needsNoise := n.NeedsNoise(known)
		for h, rows := range tables {
			if isAway(number, h) {
				continue
			}
			sample := sha256.Sum256(fmt.Append(nil, "sample", seed, round, h))
			if h == 0 && before != nil {
				before(known, sample)
			}

			words := n.For(1+h, sha256.Sum256(fmt.Append(nil, "secret", seed, h))).Add(known, rows, sample, 0)
			if needsNoise {
				privacy.AddNoise(words, sha256.Sum256(fmt.Append(nil, "noise", seed, round, h)))
			}
			for i, word := range words {
				sum[i] += word
			}
		}

		var err error
		known, err = n.Take(known, sum, 0)
		require.NoError(t, err)
	}
	return known
}

// withPatient returns a table with one more patient, whose rows all have the same values.
func withPatient(rows *table.Table, subject uint64, count int, values map[string]float64) *table.Table {
	more := rows.Select(func(int) bool { return true })
	more.Rows = rows.Rows + count
	more.Repeats = count > 1
	more.Subjects = append(more.Subjects, slices.Repeat([]uint64{subject}, count)...)
	for name := range more.Columns {
		more.Columns[name] = append(more.Columns[name], slices.Repeat([]float64{values[name]}, count)...)
	}
	return more
}

// TestOnePatientMovesEverySumByAtMostItsCharge adds an extreme patient to one hospital, and compares that hospital's words before their
// noise, at the same states and with the same samples. A change of Δ in a sum with the noise of m hospitals costs ρ = Δ²/(2·m·Width²).
func TestOnePatientMovesEverySumByAtMostItsCharge(t *testing.T) {
	const hospitals, rounds = 4, 10
	tables := similarHospitals(1, 400, 1, 0.1)
	for _, rows := range tables {
		rows.HeldBack = nil
		rows.Secrets = disclosure.Secrets{Key: []byte("a hospital's own")}
		for row := range rows.Rows {
			rows.Subjects = append(rows.Subjects, uint64(row))
		}
	}
	subjects := map[bool]uint64{} // by whether they are held back
	for subject := uint64(1 << 20); len(subjects) < 2; subject++ {
		subjects[tables[0].Secrets.HeldBack(subject)] = subject
	}

	type neighbour struct {
		rows   *table.Table
		tested bool
	}
	var neighbours []neighbour
	for tested, subject := range subjects {
		for _, marker := range []float64{10, -1e150, 1e300, math.Inf(1), math.NaN()} {
			values := map[string]float64{"age": 110, "marker": marker, "lactate": 1000, "sex": 1, "died": 1}
			neighbours = append(neighbours, neighbour{withPatient(tables[0], subject, 1, values), tested},
				neighbour{withPatient(tables[0], subject, 50, values), tested})
		}
	}

	for _, call := range []string{
		"died ~ age*sex + marker + lactate, hidden = 3", "lactate ~ age + marker", "cut(age, c(0, 50, 70, 120)) ~ marker",
	} {
		n := privateNetwork(t, riskFactors, fmt.Sprintf("nnet(%s, rounds = %d, sampling = 0.5)", call, rounds), 8, hospitals)
		charge := n.Charge()
		weights := n.questions[0].network().StepLength() - 6
		cost := func(a, b []int64) (rho float64) {
			for i := range a {
				rho += math.Pow(float64(a[i]-b[i])/privacy.Width, 2) / (2 * (hospitals - 1))
			}
			return rho
		}

		steps := 0
		largest := 0.0
		onTest := make([]float64, len(neighbours))
		trainWithNoise(t, n, tables, 1, func(known Known, seed [32]byte) {
			words := n.Add(known, tables[0], seed, 0)
			trains := n.questions.TrainingRound(known) > 0

			// The first word is public. The last ones are those of training patients, and the others those of test patients.
			from := len(words)
			allowed := 0.0
			if len(known) == 0 {
				from = 1
				allowed = charge.Rho
			} else if trains {
				from = len(words) - weights
				allowed = 1 / (2 * charge.Multiplier * charge.Multiplier)
				steps++
			}

			for i, other := range neighbours {
				moved := n.Add(known, other.rows, seed, 0)
				train := cost(words[from:], moved[from:])
				test := cost(words[1:from], moved[1:from])
				onBothSides := other.tested && train > 0 || !other.tested && test > 0
				if len(moved) != len(words) || moved[0] != words[0] || !(train <= allowed) || onBothSides {
					t.Fatalf("%s, neighbour %d, step %d: costs of %v in training and %v in testing, where %v is charged",
						call, i, steps, train, test, allowed)
				}
				onTest[i] += test
				if trains {
					largest = max(largest, train/allowed)
				}
			}
		})

		if steps != charge.Steps || !(largest >= 0.9) {
			t.Errorf("%s: %d steps of %d; the most extreme patient reaches %v of the charge", call, steps, charge.Steps, largest)
		}
		spent := slices.Max(onTest)
		if epsilon := privacy.Compose(1e-5, privacy.Charge{Rho: spent}); spent == 0 || !(epsilon <= 8) {
			t.Errorf("%s: a test patient's sums cost ρ = %v, or ε = %v", call, spent, epsilon)
		}
	}
}

func pooled(tables []*table.Table) *table.Table {
	all := &table.Table{Dictionary: tables[0].Dictionary, Columns: map[string][]float64{}}
	for _, rows := range tables {
		all.Rows += rows.Rows
		all.HeldBack = append(all.HeldBack, rows.HeldBack...)
		for name, column := range rows.Columns {
			all.Columns[name] = append(all.Columns[name], column...)
		}
	}
	return all
}

// testFigures returns the AUC of an answer's model on the test patients, and its expected events as a multiple of the observed ones.
func testFigures(a Answer, all *table.Table) (auc, ratio float64) {
	test := all.Select(func(row int) bool { return all.HeldBack[row] })
	risks := a.Model.Predict(test)
	died := test.Columns["died"]
	expected, events, _ := judge(a.Model, []*table.Table{test})
	for i, risk := range risks {
		for j := 0; died[i] == 1 && j < len(risks); j++ {
			if died[j] == 0 && risk > risks[j] {
				auc++
			}
		}
	}
	return auc / events / (float64(test.Rows) - events), expected / events
}

func TestAPrivateNetworkIsNearlyThatOfATrustedServer(t *testing.T) {
	long.SkipIfShort(t)

	const text = "nnet(died ~ age + marker + twin + sex)"
	var joint, central, ratio, runs float64
	for seed := range long.Seeds(t, 1, 10) {
		tables := riskTables(seed, 10_000, 1, slices.Repeat([]float64{0.2}, 5), slices.Repeat([]float64{0.04}, 5))
		all := pooled(tables)

		n := privateNetwork(t, riskFactors, text, 3, 5)
		known := trainWithNoise(t, n, tables, seed, nil)
		a := n.questions.Answer(known)[0]
		auc, events := testFigures(a, all)
		joint += auc
		ratio += events
		runs++

		server := privateNetwork(t, riskFactors, text, 3, 1)
		auc, _ = testFigures(server.questions.Answer(trainWithNoise(t, server, []*table.Table{all}, seed, nil))[0], all)
		central += auc

		if !a.Rows.About || !strings.Contains(a.Note, "biases the predicted risks") || !strings.Contains(a.Note, "its mean risk is") {
			t.Errorf("seed %d: %v. %s", seed, a.Rows, a.Note)
		}
		if got := float64(a.Glance["risk.expected"] / a.Glance["risk.observed"]); !(math.Abs(got-events) <= 0.25) {
			t.Errorf("seed %d: by the answer the network expects %v of the events, and exactly %v", seed, got, events)
		}
		if points := n.questions.Trainings(known)[0].Curve; len(points) != 201 || points[40].Metrics["loss"] == 0 || points[41].Tested > 0 {
			t.Errorf("seed %d: the curve has %d points, with %+v", seed, len(points), points[40:42])
		}
	}

	t.Logf("AUC %.3f, at a trusted server %.3f; expected/observed %.2f", joint/runs, central/runs, ratio/runs)
	floor := 0.7
	if long.IsFresh() {
		floor = 0.65 // the drawn patients alone move both AUCs between 0.69 and 0.79
	}
	if !(joint/runs >= max(floor, central/runs-0.015)) || !(ratio/runs >= 0.6) {
		t.Errorf("AUC %.3f, at a trusted server %.3f; expected/observed %.2f", joint/runs, central/runs, ratio/runs)
	}
}

func TestPrivateNetworksLearnNumbersAndClasses(t *testing.T) {
	tables := similarHospitals(1, 4000, 1, 0.1)

	n := privateNetwork(t, riskFactors, "nnet(twin ~ marker, rounds = 60)", 8, 4)
	if a := n.questions.Answer(trainWithNoise(t, n, tables, 1, nil))[0]; !(a.Glance["mse"] < 0.2) { // 0.096 at best, 1 without a slope
		t.Errorf("a number: %v. %s%s", a.Glance, a.Refused, a.Note)
	}

	// 480 patients do not hide 228 weights without noise.
	n = privateNetwork(t, tumours, "nnet(kind ~ ., hidden = 32, rounds = 40, sampling = 0.5)", 8, 4)
	if a := n.questions.Answer(trainWithNoise(t, n, tumourTables(0.8), 1, nil))[0]; !(a.Glance["accuracy"] > 0.85) {
		t.Errorf("classes: %v. %s%s", a.Glance, a.Refused, a.Note)
	}
}

func TestAPrivateNetworkSaysWhatTheNoiseHides(t *testing.T) {
	n := privateNetwork(t, riskFactors, "nnet(died ~ age + lactate, rounds = 1)", 3, 4)
	a := n.questions.Answer(trainWithNoise(t, n, similarHospitals(1, 8000, 1, 0.1), 1, nil))[0]
	if !strings.Contains(a.Note, "The spread of lactate is too small for the declared range") {
		t.Errorf("a range 400 times the standard deviation: %s%s", a.Refused, a.Note)
	}

	none := slices.Repeat([]*table.Table{table.Empty(riskFactors)}, 4)
	if a := n.questions.Answer(trainWithNoise(t, n, none, 1, nil))[0]; !strings.HasPrefix(a.Refused, "too few patients for noise") {
		t.Errorf("without patients: %+v", a)
	}
}

func TestWhatAPrivateNetworkRefuses(t *testing.T) {
	private := Context{Dictionary: ward, Private: true}
	for text, want := range map[string]string{
		"nnet(Surv(days, died) ~ age)":      "couples the patients",
		"nnet(died ~ age, local_steps = 2)": "cannot be combined with local steps",
		"nnet(died ~ ns(age, 3))":           "does not take ns(x, df)",
	} {
		if _, err := Ask(text, private); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", text, err, want)
		}
	}
	if _, err := Ask("nnet(died ~ age, clip = 2)", Context{Dictionary: ward}); err == nil {
		t.Error("clip is accepted without privacy")
	}

	network := question(t, "nnet(died ~ age)", private)
	if _, err := (Together{question(t, "lm(bmi ~ age)", private), network}).WithNoise(Noise{}); err == nil {
		t.Error("a network shares a study's budget")
	}
	if network.Next(Known{}) != 0 {
		t.Error("a private network has an exact sum")
	}
}

// Next returns the length of the coming sum, which is 0 at the end and for a state that is refused.
func (n *PrivateNetwork) Next(known Known) int {
	sum, _ := n.NextSum(known)
	return sum.Length
}

func (n *PrivateNetwork) NeedsNoise(known Known) bool {
	sum, _ := n.NextSum(known)
	return !sum.HasOwnNoise
}

func (n *PrivateNetwork) PrivateStep(known Known) (number, lastSet int, err error) {
	sum, err := n.NextSum(known)
	return sum.Number, sum.LastSet, err
}
