package analysis

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/table"
)

var followUp, _ = table.ParseDictionary([]byte(`
[variable]
treated = { levels = ["no", "yes"] }
age = { range = [-4294967296, 4294967296] }
marker = { range = [-4294967296, 4294967296] }
days = { range = [-4294967296, 4294967296] }
died = { levels = ["no", "yes"] }
course = { levels = ["well", "relapse", "died"] }
`))

const followedCall = "nnet(Surv(days, died) ~ treated + age + marker, adaptive = TRUE, revision = 6)"

// trueRatios are the hazard ratios of the treatment, of ten years of age, and of one unit of the marker.
var trueRatios = []float64{2, 1.3, 0.75}

// followedTables returns four hospitals, whose patients are followed for 100 to 1,000 days. The cumulative hazard is the square root of
// the days over 1,000, times the column truth.
func followedTables(seed uint64, patients int, hazard float64) (tables []*table.Table) {
	random := rand.New(rand.NewPCG(seed, 0))
	for h := range 4 {
		rows := &table.Table{Dictionary: followUp, Rows: patients / 4, Columns: map[string][]float64{}}
		for row := range rows.Rows {
			treated, age, marker := float64(random.IntN(2)), random.NormFloat64(), random.NormFloat64()
			truth := hazard * math.Pow(trueRatios[0], treated) * math.Pow(trueRatios[1], age) * math.Pow(trueRatios[2], marker)
			death, end := math.Ceil(1000*math.Pow(random.ExpFloat64()/truth, 2)), float64(100+random.IntN(901))

			died := num.Indicator(death <= end)
			for name, x := range map[string]float64{
				"treated": treated, "age": 60 + 10*age, "marker": 5 + marker, "days": min(death, end), "died": died, "course": died, "truth": truth,
			} {
				rows.Columns[name] = append(rows.Columns[name], x)
			}
			rows.Subjects = append(rows.Subjects, uint64(h<<32+row))
		}
		tables = append(tables, rows)
	}
	return tables
}

// survivalAnswer returns an answer whose model has been through its file. isAway may be nil.
func survivalAnswer(t *testing.T, call string, tables []*table.Table, seed uint64, isAway func(number, hospital int) bool) Answer {
	t.Helper()
	n := privateNetwork(t, followUp, call, 3, 4)
	a := n.questions.Answer(trainWithAbsences(t, n, tables, seed, nil, func(number, h int) bool { return isAway != nil && isAway(number, h) }))[0]
	if a.Model != nil {
		text, err := a.Model.Text()
		require.NoError(t, err)
		a.Model, err = fitted.Read(text)
		require.NoError(t, err)
	}
	return a
}

// riskRatio returns the mean predicted risk up to a day over the true one.
func riskRatio(t *testing.T, m *fitted.Model, rows *table.Table, day float64) float64 {
	t.Helper()
	risks, err := m.Risk(rows, day)
	require.NoError(t, err)

	truth := 0.0
	for _, hazard := range rows.Columns["truth"] {
		truth -= math.Expm1(-hazard * math.Sqrt(day/1000))
	}
	return floats.Sum(risks) / truth
}

func harrellsC(m *fitted.Model, rows *table.Table) float64 {
	ratios, days := m.Predict(rows), rows.Columns["days"]
	var concordant, pairs float64
	for i, died := range rows.Columns["died"] {
		for j := range days {
			if died == 1 && days[j] > days[i] {
				concordant += num.Indicator(ratios[i] > ratios[j])
				pairs++
			}
		}
	}
	return concordant / pairs
}

func TestAPrivateSurvivalModelFindsKnownRatiosAndRisks(t *testing.T) {
	long.SkipIfShort(t)
	trainings := 6
	if long.Run() {
		trainings = 100
	}

	outside := followedTables(1000, 12_000, 0.6)[0]
	contrasted := &table.Table{Dictionary: followUp, Rows: 4, Columns: map[string][]float64{
		"treated": {0, 1, 0, 0}, "age": {55, 55, 65, 55}, "marker": {4.5, 4.5, 4.5, 5.5},
	}}
	found := map[string][]float64{}
	for seed := range uint64(trainings) {
		a := survivalAnswer(t, followedCall, followedTables(seed, 2000, 0.6), seed, nil)
		ratios := a.Model.Predict(contrasted)
		for i, name := range []string{"treated", "age", "marker"} {
			found[name] = append(found[name], ratios[1+i]/ratios[0])
		}

		c := Number(harrellsC(a.Model, outside))
		found["covered"] = append(found["covered"], num.Indicator(a.Glance["concordance.conf.low"] <= c && c <= a.Glance["concordance.conf.high"]))
		found["stated"] = append(found["stated"], float64(a.Glance["concordance"]/c))
		found["early"] = append(found["early"], riskRatio(t, a.Model, outside, 100))
		found["late"] = append(found["late"], riskRatio(t, a.Model, outside, 730))
	}

	for name, want := range map[string]float64{
		"treated": trueRatios[0], "age": trueRatios[1], "marker": trueRatios[2], "covered": 1, "stated": 1, "early": 1, "late": 1,
	} {
		got, sd := stat.MeanStdDev(found[name], nil)
		t.Logf("%s: %.3f, with a standard deviation of %.3f", name, got, sd)
		if !(math.Abs(got/want-1) <= 0.05) {
			t.Errorf("%s is %.3f on average, want about %v", name, got, want)
		}
	}
}

func TestAHospitalComparesItsEventsWithThoseThatASurvivalModelExpects(t *testing.T) {
	long.SkipIfShort(t)

	tables := followedTables(1, 4000, 0.6)
	n := privateNetwork(t, followUp, "nnet(Surv(days, died) ~ treated + age + marker, adaptive = TRUE, revision = 6)", 3, 4)
	known := trainWithNoise(t, n, tables, 1, nil)

	alike, sicker := n.questions.ScoreChosen(known, tables[0]).Events, n.questions.ScoreChosen(known, followedTables(2, 4000, 1.2)[0]).Events
	if ratio := float64(alike.Observed) / alike.Expected; !(ratio > 0.85 && ratio < 1.15) {
		t.Errorf("a hospital like the others has %+v, want about as many events as expected", *alike)
	}
	if ratio := float64(sicker.Observed) / sicker.Expected; !(ratio > 1.6 && ratio < 2.4) {
		t.Errorf("a hospital with twice the hazard has %+v, want about twice the expected events", *sicker)
	}
}

func TestAPrivateSurvivalResultIsComplete(t *testing.T) {
	tables := followedTables(1, 2000, 0.6)
	n := privateNetwork(t, followUp, followedCall, 3, 4)
	known := trainWithNoise(t, n, tables, 1, nil)
	a := n.questions.Answer(known)[0]

	if b := a.Model.Baseline; a.Model.Scale != fitted.Hazard || b.Variable != "days" || !b.Followed || b.Competing || a.Model.Privacy == nil {
		t.Errorf("the model has the scale %q and the baseline %+v, want hazards of one cause by days, and a guarantee", a.Model.Scale, b)
	}
	if _, err := a.Model.Risk(tables[0], 1700); err == nil || !strings.Contains(err.Error(), "too few patients were followed") {
		t.Errorf("a time beyond the follow-up gives %v, want a refusal", err)
	}
	if strings.Contains(a.Note, "Absolute risks") || !strings.Contains(n.questions[0].Opens(), "each period of time") {
		t.Errorf("the note is %q, and the question opens %q, want no warning, and the life table", a.Note, n.questions[0].Opens())
	}

	var events, gap float64
	for _, b := range a.Calibration {
		events += float64(b.Event)
		gap += math.Abs(float64(b.Observed-b.Predicted)) * float64(b.N) / 2000
	}
	if first, last := a.Calibration[0], a.Calibration[len(a.Calibration)-1]; len(a.Calibration) < 4 || !(last.Observed > first.Observed+0.2) ||
		!(gap <= 0.05) || !(math.Abs(events/900-1) <= 0.2) {
		t.Errorf("the groups are %+v, want at least four whose risks rise as predicted, with about 900 events", a.Calibration)
	}

	for patients, want := range map[int]string{500: "the joint model has a concordance of 0.6", 4: "too few events to tell"} {
		rows := tables[0].Select(func(row int) bool { return row < patients })
		report, _ := n.questions.Trainings(known)[0].Report()
		alone, _ := n.questions.ScoreAlone(t.Context(), rows)
		report.Own = []curve.Own{{Hospital: "ash"}}
		report.SetAlone(0, curve.Compare(n.questions.ScoreChosen(known, rows), alone))
		if !strings.Contains(report.Text(), want) {
			t.Errorf("with %d patients, %q is missing in:\n%s", patients, want, report.Text())
		}
	}
}

func TestTheEventsOfASurvivalTimeDecideWhatItsModelClaims(t *testing.T) {
	n := privateNetwork(t, followUp, followedCall, 3, 4)
	sums := 0
	known := trainWithNoise(t, n, followedTables(1, 1200, 0.005), 1, func(Known, [32]byte) { sums++ })
	if why := n.questions.Answer(known)[0].Refused; sums != 1 || !strings.Contains(why, "count of the patients with the event") {
		t.Errorf("a few events end after %d sums with %q, want a refusal after the count", sums, why)
	}

	if a := survivalAnswer(t, followedCall, followedTables(1, 1200, 0.2), 1, nil); !strings.Contains(a.Note, "risks need about 400 events") {
		t.Errorf("about 230 events have the note %q, want a warning", a.Note)
	}
	if a := survivalAnswer(t, followedCall, followedTables(1, 1200, 100), 1, nil); a.Model == nil {
		t.Errorf("without any censoring the model is refused: %s", a.Refused)
	}

	call := strings.Replace(followedCall, "died", `course == "relapse"`, 1)
	if a := survivalAnswer(t, call, followedTables(1, 1200, 0.6), 1, nil); !a.Model.Baseline.Competing {
		t.Error("the baseline of one of several causes does not say so")
	}
}

func TestAFewPatientsAreStillFollowedToTheirUsualTime(t *testing.T) {
	for seed := range uint64(8) {
		a := survivalAnswer(t, followedCall, followedTables(seed, 260, 0.6), seed, nil)
		if end := slices.Max(a.Model.Baseline.Times); !(end >= 200 && end <= 1600) {
			t.Errorf("seed %d: the follow-up ends at day %v, want most of the mean of 370 days, and at most one bin beyond the last of 1,000", seed, end)
		}
	}
}

func TestAPrivateSurvivalModelToleratesAbsences(t *testing.T) {
	long.SkipIfShort(t)
	const lifeTable, firstStep = 8, 12
	tables := followedTables(1, 4000, 0.6)
	tables[0] = followedTables(2, 16_000, 0.6)[0]
	outside := followedTables(1000, 8000, 0.6)[0]

	for _, away := range [][2]int{{1, 1}, {lifeTable, lifeTable}, {firstStep + 4, firstStep + 14}, {lifeTable + 1, 99}} {
		a := survivalAnswer(t, followedCall, tables, 1, func(number, h int) bool { return h == 0 && number >= away[0] && number <= away[1] })
		for _, day := range []float64{100, 730} {
			if got := riskRatio(t, a.Model, outside, day); !(math.Abs(got-1) <= 0.1) {
				t.Errorf("without most patients in the sums %v, the risk up to day %v is %.2f of the true one", away, day, got)
			}
		}
		if _, isStated := a.Glance["concordance"]; isStated != (away[1] < 99) {
			t.Errorf("without most patients in the sums %v, the figures are %v, want a concordance only if the check has had them", away, a.Glance)
		}
	}
}

// Frail patients are admitted more often, and no input shows who is frail. A row's risk is then higher than the average patient's.
func TestAPrivateSurvivalModelPredictsTheRiskOfRows(t *testing.T) {
	long.SkipIfShort(t)

	const admissions = 4
	tables := followedTables(1, 4000, 0.3)
	all := &table.Table{Dictionary: followUp, Columns: map[string][]float64{}}
	for h, frail := range followedTables(2, 6400, 0.9) {
		for name, values := range frail.Columns {
			tables[h].Columns[name] = append(tables[h].Columns[name], values...)
			all.Columns[name] = append(all.Columns[name], tables[h].Columns[name]...)
		}
		for row := range frail.Rows {
			tables[h].Subjects = append(tables[h].Subjects, uint64(h<<32+1<<20+row/admissions))
		}
		tables[h].Rows += frail.Rows
		all.Rows += tables[h].Rows
	}

	a := survivalAnswer(t, followedCall, tables, 1, nil)
	if got := riskRatio(t, a.Model, all, 365); !(math.Abs(got-1) <= 0.1) {
		t.Errorf("the mean risk of the rows is %.2f of the true one", got)
	}
}

func TestANegativeSurvivalTimeEntersNoPrivateSum(t *testing.T) {
	n := privateNetwork(t, followUp, followedCall, 3, 4)
	rows := followedTables(1, 40, 1)[0]
	for days, counts := range map[float64]bool{-9: false, 0: true} {
		more := withPatient(rows, 1<<60, 1, map[string]float64{"days": days, "died": 1})
		if isSame := slices.Equal(n.Add(Known{}, more, [32]byte{}, 0), n.Add(Known{}, rows, [32]byte{}, 0)); isSame == counts {
			t.Errorf("a patient with %v days is counted: %v, want %v", days, !isSame, counts)
		}
	}
}

func TestWhatAPrivateSurvivalModelLacksIsRefusedByName(t *testing.T) {
	for call, want := range map[string]string{
		"nnet(Surv(marker, days, died) ~ age, adaptive = TRUE, revision = 6)":     "delayed entry",
		"nnet(Surv(days, died) ~ age, adaptive = TRUE, revision = 6, hidden = 8)": "no hidden units for a survival time",
		"nnet(Surv(days, course) ~ age, adaptive = TRUE, revision = 6)":           "several causes",
	} {
		if _, err := Ask(call, Context{Dictionary: followUp, Private: true}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s gives %v, want a refusal that names %q", call, err, want)
		}
	}
}

// TestSameBitsOfAPrivateSurvivalModel is [TestSameBitsOfAdaptiveTrainings] for a survival time.
func TestSameBitsOfAPrivateSurvivalModel(t *testing.T) {
	n := privateNetwork(t, rangeless, "nnet(Surv(cost, died)"+adaptiveInputs+")", 3, 4)
	state, err := trainWithNoise(t, n, bentTables(1, 1200), 1, nil).MarshalBinary()
	require.NoError(t, err)

	digest := sha256.Sum256(state)
	if got, want := hex.EncodeToString(digest[:8]), "f995fe11ece62b03"; got != want {
		t.Errorf("what is known has the hash %s, want %s", got, want)
	}

	total := 0.0
	for number := range 100 {
		total += n.questions[0].network().Adaptive.Share(number)
	}
	if sums := n.questions.Rounds(); sums != 35 || !(math.Abs(total-1) <= 1e-12) {
		t.Errorf("%d sums have %v of the charge, want 35 with all of it", sums, total)
	}
}
