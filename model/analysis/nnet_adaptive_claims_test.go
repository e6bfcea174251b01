package analysis

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/privacy"
	"consilium/model/table"
)

// This file tests what a private result claims: the interval of its AUC, its thresholds, and whether joining has helped.

// claimCohorts have a usual, a rare and a faintly predictable outcome. The last has only flags, so that most predictions are tied.
var claimCohorts = []hardCohort{
	{inputs: 8, logOdds: func(_ []float64, usual, _ float64) float64 { return 1.5*usual - 1 }},
	{inputs: 8, logOdds: func(_ []float64, usual, _ float64) float64 { return usual - 3.2 }},
	{inputs: 12, logOdds: func(_ []float64, usual, _ float64) float64 { return 0.4*usual - 1.5 }},
	{inputs: 5, flags: []float64{0.5, 0.3, 0.4, 0.2, 0.5}, logOdds: func(_ []float64, usual, _ float64) float64 { return 2*usual - 2 }},
}

// claimTraining is a private regression at ε = 3 on one of those cohorts.
type claimTraining struct {
	*PrivateNetwork
	tables []*table.Table
	known  Known
	draw   func(patients int) *table.Table
}

// trainForClaims draws hospitals of some sizes, and shuffles the outcomes of all but the first so many.
func trainForClaims(t *testing.T, seed uint64, sizes []int, unshuffled int) claimTraining {
	c := claimCohorts[seed%uint64(len(claimCohorts))]
	text := "[variable]\ndied = { levels = [\"no\", \"yes\"] }\n"
	for j := range c.inputs {
		text += fmt.Sprintf("x%d = { range = [-4294967296, 4294967296] }\n", j)
	}
	d, err := table.ParseDictionary([]byte(text))
	require.NoError(t, err)

	random := rand.New(rand.NewPCG(seed, 1))
	r := claimTraining{draw: func(patients int) *table.Table { return c.draw(d, random, patients, 0) }}
	for h, size := range sizes {
		rows := r.draw(size)
		if died := rows.Columns["died"]; h >= unshuffled {
			random.Shuffle(size, func(i, j int) { died[i], died[j] = died[j], died[i] })
		}
		r.tables = append(r.tables, rows)
	}

	r.PrivateNetwork = privateNetwork(t, d, "nnet(died ~ ., adaptive = TRUE, revision = 6)", 3, len(sizes))
	r.known = trainWithNoise(t, r.PrivateNetwork, r.tables, seed, nil)
	return r
}

// reportAtFirst returns the report that the first hospital reads.
func (r claimTraining) reportAtFirst(t *testing.T) curve.Report {
	report, isTrained := r.questions.Trainings(r.known)[0].Report()
	alone, isScored := r.questions.ScoreAlone(t.Context(), r.tables[0])
	if !isTrained || !isScored {
		t.Fatalf("the joint model was trained: %v, and the own one scored: %v, want both", isTrained, isScored)
	}

	report.Own = []curve.Own{{Hospital: "ash"}}
	report.SetAlone(0, curve.Compare(r.questions.ScoreChosen(r.known, r.tables[0]), alone))
	return report
}

// shareCovered returns how often the interval covers the model's AUC on new patients.
func shareCovered(t *testing.T, patients, trainings int) float64 {
	covered := 0
	for seed := range uint64(trainings) {
		r := trainForClaims(t, seed, slices.Repeat([]int{patients / 4}, 4), 4)
		a := r.questions.Answer(r.known)[0]
		outside := r.draw(30_000)
		auc := Number(curve.MeasureAUC("auc", a.Model.Predict(outside), outside.Columns["died"], 0)[0].Estimate)
		if a.Glance["auc.conf.low"] <= auc && auc <= a.Glance["auc.conf.high"] {
			covered++
		}
	}
	return float64(covered) / float64(trainings)
}

// uselessPartners are the federations in which the others add nothing for the first hospital.
var uselessPartners = []struct {
	name       string
	sizes      []int
	unshuffled int
}{
	{"no signal", []int{500, 500, 500, 500}, 0},
	{"shuffled partners", []int{500, 500, 500, 500}, 1},
	{"tiny partners", []int{1970, 10, 10, 10}, 4},
}

// verdicts are the shares of some trainings after which the first hospital reads that joining has helped, or has not.
type verdicts struct{ helped, worse, meanGain float64 }

func countVerdicts(t *testing.T, sizes []int, unshuffled, trainings int) (v verdicts) {
	for seed := range uint64(trainings) {
		report := trainForClaims(t, seed, sizes, unshuffled).reportAtFirst(t)
		v.meanGain += report.Own[0].Comparison.Difference / float64(trainings)
		if answer := report.Benefit()[0]; strings.HasPrefix(answer, "Joining has helped") {
			v.helped += 1 / float64(trainings)
		} else if strings.HasPrefix(answer, "Joining has not helped") {
			v.worse += 1 / float64(trainings)
		}
	}
	return v
}

func TestASampleOfPrivateClaimsHolds(t *testing.T) {
	long.SkipIfShort(t)
	if got := shareCovered(t, 2000, 8); !(got >= 0.8) {
		t.Errorf("the interval covers %.2f of the AUCs, want nearly all", got)
	}
	for _, c := range uselessPartners {
		if got := countVerdicts(t, c.sizes, c.unshuffled, len(claimCohorts)).helped; got != 0 {
			t.Errorf("with %s, joining has helped in %.2f of the trainings, want none", c.name, got)
		}
	}
}

// Few patients have a large influence on their own model. If that stayed in their scores, joining would seem to harm them.
func TestASmallHospitalsOwnModelIsNotFlattered(t *testing.T) {
	long.SkipIfShort(t)
	const gainOnNewPatients = 0.045
	if got := countVerdicts(t, []int{100, 600, 600, 600}, 4, 16).meanGain; !(math.Abs(got-gainOnNewPatients) <= 0.04) {
		t.Errorf("the stated gain in AUC is %.3f on average, want about %v", got, gainOnNewPatients)
	}
}

func TestAPrivateResultStatesItsGuaranteeThresholdsAndOwnFigures(t *testing.T) {
	r := trainForClaims(t, 0, []int{400, 1000, 1000, 1000}, 4)
	a := r.questions.Answer(r.known)[0]
	file, err := a.Model.Text()
	require.NoError(t, err)
	m, err := fitted.Read(file)
	require.NoError(t, err)
	for _, got := range []*privacy.Guarantee{a.Privacy, m.Privacy, r.questions.Trainings(r.known)[0].Model.Privacy} {
		if want := (privacy.Guarantee{Epsilon: 3, Delta: 1e-5}); got == nil || *got != want {
			t.Errorf("the guarantee is %v, want %v", got, want)
		}
	}

	report := r.reportAtFirst(t)
	for _, want := range []string{"(epsilon = 3, delta = 0.00001)", "Ash alone", "Joining has", "events at Ash", "sensitivity", "95 % interval"} {
		if !strings.Contains(report.Text(), want) {
			t.Errorf("%q is missing in:\n%s", want, report.Text())
		}
	}
	if c := report.Own[0].Comparison; !(math.Abs(c.Expected/float64(c.Observed)-1) <= 0.15) {
		t.Errorf("%.1f events are expected, want about the %d observed", c.Expected, c.Observed)
	}

	// New patients show what each threshold really does.
	outside := r.draw(20_000)
	risks := m.Predict(outside)
	for _, c := range report.Cutoffs {
		var all, positive [2]float64
		for row, died := range outside.Columns["died"] {
			all[int(died)]++
			if risks[row] > c.Risk {
				positive[int(died)]++
			}
		}
		sensitivity, specificity := positive[1]/all[1], 1-positive[0]/all[0]
		if !(max(math.Abs(c.Sensitivity-sensitivity), math.Abs(c.Specificity-specificity)) <= 0.04) {
			t.Errorf("the threshold is %+v, want a sensitivity of %.3f and a specificity of %.3f", c, sensitivity, specificity)
		}
	}
	gap := 0.0
	for _, b := range a.Calibration {
		gap += math.Abs(float64(b.Observed-b.Predicted)) * float64(b.N) / float64(a.Rows.Used)
	}
	if !(gap > 0 && gap <= 0.04) {
		t.Errorf("the observed risks are off by %.3f on average, want a little more than 0", gap)
	}
	if len(report.Cutoffs) < 5 || len(a.Calibration) < 4 {
		t.Errorf("there are %d thresholds and %d groups, want at least 5 and 4", len(report.Cutoffs), len(a.Calibration))
	}
}

// Taking out a patient's own influence lowers each event's score, which must not rank it below the patients with the same inputs.
func TestEqualPredictionsStayTied(t *testing.T) {
	n := privateNetwork(t, rangeless, adaptiveCalls[5], 3, 4)
	tables := rangelessTables(1, 1200, 1)
	scores := n.questions.ScoreChosen(trainWithNoise(t, n, tables, 1, nil), tables[0]).Scores
	if distinct := slices.Compact(slices.Sorted(slices.Values(scores))); len(distinct) != 3 {
		t.Errorf("three levels have %d scores, want 3", len(distinct))
	}
}

func TestEveryOutcomeAndEverySmallHospitalGetsItsOwnFigures(t *testing.T) {
	tables := rangelessTables(1, 1200, 1)
	for i, metric := range []string{"accuracy", "accuracy", "mse", "accuracy"} {
		n := privateNetwork(t, rangeless, adaptiveCalls[i], 3, 4)
		known := trainWithNoise(t, n, tables, 1, nil)

		for _, patients := range []int{12, 3} {
			rows := tables[0].Select(func(row int) bool { return row < patients })
			joint := n.questions.ScoreChosen(known, rows)
			alone, _ := n.questions.ScoreAlone(t.Context(), rows)
			for _, s := range []curve.Scored{joint, alone} {
				if value, has := s.Metrics[metric]; !has || !(value+s.Metrics["loss"] <= math.MaxFloat64) || s.Tested != patients {
					t.Errorf("%s: %d patients have the figures %+v, want a finite %s", adaptiveCalls[i], patients, s.Point, metric)
				}
			}
		}
	}
}
