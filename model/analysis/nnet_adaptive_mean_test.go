package analysis

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"consilium/internal/test/long"
	"consilium/model"
	"consilium/model/analysis/internal/engine"
	"consilium/model/fitted"
	"consilium/model/table"
)

// This file tests that a private model's mean prediction is that of the rows, and that its figures for a number are true.

const siteText = `
[variable]
age = { range = [-4294967296, 4294967296] }
ventilated = { levels = ["no", "yes"] }
back = { levels = ["no", "yes"] }
course = { levels = ["home", "back", "transfer"] }
stay = { range = [-4294967296, 4294967296] }
`

var siteDictionary, _ = table.ParseDictionary([]byte(siteText))

// site describes an invented hospital. The outcome back is an event, which course and stay follow.
type site struct {
	rows       int
	logOdds    float64 // of a patient who is not ventilated
	ventilated float64 // the share who are, which the model sees
	readmits   bool    // each event adds a row of the same patient
}

func (w site) draw(random *rand.Rand) *table.Table {
	t := &table.Table{Dictionary: siteDictionary, Rows: w.rows, Repeats: w.readmits, Columns: map[string][]float64{}}
	var patient uint64
	var age, back float64
	for range w.rows {
		if back == 0 || !w.readmits {
			patient, age = random.Uint64(), random.NormFloat64()
		}
		ventilated := math.Floor(random.Float64() + w.ventilated)
		back = math.Floor(random.Float64() + model.Sigmoid(w.logOdds+0.6*age+3*ventilated))

		t.Subjects = append(t.Subjects, patient)
		for name, x := range map[string]float64{
			"age": 64 + 10*age, "ventilated": ventilated, "back": back, "course": max(back, (1-back)*2*float64(random.IntN(3)/2)),
			"stay": math.Exp(1.2 + 0.3*age + 0.5*back + 0.8*random.NormFloat64()),
		} {
			t.Columns[name] = append(t.Columns[name], x)
		}
	}
	return t
}

// trainSites trains at ε = 3. The first hospital misses every sum from a gradient on, or from the check on if that is 23.
func trainSites(t *testing.T, outcome string, sites []site, seed uint64, leavesAt int) (Answer, []*table.Table) {
	random := rand.New(rand.NewPCG(seed, 5))
	var tables []*table.Table
	for _, w := range sites {
		tables = append(tables, w.draw(random))
	}

	const preparingSums = 9
	n := privateNetwork(t, siteDictionary, "nnet("+outcome+" ~ age + ventilated, adaptive = TRUE, revision = 6)", 3, len(sites))
	isAway := func(number, hospital int) bool {
		return hospital == 0 && leavesAt > 0 && number >= preparingSums+leavesAt
	}
	return n.questions.Answer(trainWithAbsences(t, n, tables, seed, nil, isAway))[0], tables
}

// meanPrediction returns that of the event, or of the stay, and what was observed.
func meanPrediction(a Answer, tables ...*table.Table) (predicted, observed float64) {
	var predictions, outcomes []float64
	for _, rows := range tables {
		own := a.Model.Predict(rows)
		for i, classes := range a.Model.Probabilities(rows) {
			own[i] = classes[1]
		}
		predictions = append(predictions, own...)
		outcomes = append(outcomes, rows.Columns[strings.Replace(a.Network.Outcome, "course", "back", 1)]...)
	}
	return stat.Mean(predictions, nil), stat.Mean(outcomes, nil)
}

func TestTheMeanRiskIsThatOfTheRowsThatRemain(t *testing.T) {
	long.SkipIfShort(t)
	usual, frequent := site{rows: 800, logOdds: -2.6, ventilated: 0.1}, site{rows: 800, logOdds: -0.9, ventilated: 0.1, readmits: true}
	rare := site{rows: 800, logOdds: -3, ventilated: 0.1, readmits: true}

	for name, c := range map[string]struct {
		first, others site
		leavesAt      int
	}{
		"frequent readmissions":            {frequent, frequent, 0},
		"rare readmissions":                {rare, rare, 0},
		"readmissions and a dropout":       {frequent, frequent, 5},
		"a referral centre misses the end": {site{rows: 800, logOdds: -2.6, ventilated: 0.95}, usual, 23},
		"a referral centre leaves":         {site{rows: 800, logOdds: -2.6, ventilated: 0.95}, usual, 5},
		"a large and sicker one leaves":    {site{rows: 4000, logOdds: -1, ventilated: 0.1}, usual, 5},
		"a large and healthier one leaves": {site{rows: 4000, logOdds: -3, ventilated: 0.1, readmits: true}, frequent, 5},
	} {
		// Several classes are shifted only approximately, and a number not by less than twice its far larger noise.
		for outcome, limit := range map[string]float64{"back": 0.1, "course": 0.2, "stay": 0.15} {
			var ratios []float64
			for seed := range uint64(long.Size(2, 20, 20)) {
				a, tables := trainSites(t, outcome, []site{c.first, c.others, c.others, c.others}, seed, c.leavesAt)
				predicted, observed := meanPrediction(a, tables[1:]...)
				ratios = append(ratios, predicted/observed)
			}

			t.Logf("%s, %s: %.3f, from %.2f to %.2f", name, outcome, stat.Mean(ratios, nil), slices.Min(ratios), slices.Max(ratios))
			if !(math.Abs(stat.Mean(ratios, nil)-1) <= limit) {
				t.Errorf("%s, %s: the mean predictions are %.2f of what was observed, want 1 ± %v on average", name, outcome, ratios, limit)
			}
		}
	}
}

// This search draws the traits by which a mean risk has gone wrong: several rows, a hospital that is unlike the others, and its absence.
func TestDrawnFederationsKeepTheirMeanRisk(t *testing.T) {
	long.SkipIfShort(t)
	for seed := range long.Seeds(t, 4, 40) {
		random := rand.New(rand.NewPCG(seed, 6))
		others := site{rows: 2000, logOdds: -1 - 1.5*random.Float64(), ventilated: 0.1, readmits: random.IntN(2) == 0}
		first := others
		first.rows = 500 + random.IntN(4000)
		first.ventilated = 0.6 * random.Float64()
		leavesAt := []int{0, 5, 23}[random.IntN(3)]
		if leavesAt == 5 { // only then may the model differ from all patients' for what its inputs do not explain
			first.logOdds += 2*random.Float64() - 1
		}

		a, tables := trainSites(t, "back", []site{first, others, others, others}, seed, leavesAt)
		if leavesAt > 0 {
			tables = tables[1:]
		}
		if predicted, observed := meanPrediction(a, tables...); !(math.Abs(predicted/observed-1) <= long.Tolerance(0.12, 0.2)) {
			t.Errorf("seed %d, with %+v leaving %+v at %d: the mean risk is %.3f, want %.3f", seed, first, others, leavesAt, predicted, observed)
		}
	}
}

// The gradients have fitted the intercept to all hospitals. The few who are left for the last sums must not take it over.
func TestALateAbsenceLeavesTheRisksToAll(t *testing.T) {
	long.SkipIfShort(t)
	small := site{rows: 400, logOdds: -3, ventilated: 0.1}
	a, tables := trainSites(t, "back", []site{{rows: 4000, logOdds: -1, ventilated: 0.1}, small, small, small}, 1, 23)
	if predicted, observed := meanPrediction(a, tables...); !(math.Abs(predicted/observed-1) <= 0.15) {
		t.Errorf("the mean risk of all hospitals is %.3f, want about %.3f", predicted, observed)
	}
}

func TestTheStatedRatesFollowTheLastSum(t *testing.T) {
	sites := slices.Repeat([]site{{rows: 900, logOdds: -0.9, ventilated: 0.1, readmits: true}}, 4)
	a, tables := trainSites(t, "back", sites, 1, 0)
	predicted, observed := meanPrediction(a, tables...)
	if !(math.Abs(predicted-observed) <= 0.03) {
		t.Errorf("the rows' mean risk is %.3f, want about %.3f", predicted, observed)
	}

	// Each patient counts once in the joint figures, with the mean of their rows' risks.
	var means []float64
	for _, rows := range tables {
		risks := a.Model.Predict(rows)
		for _, own := range engine.RowsByPatient(rows) {
			means = append(means, stat.Mean(risks[own[0]:][:len(own)], nil))
		}
	}
	want := stat.Mean(means, nil)

	var patients, events, expected float64
	for _, group := range a.Calibration {
		patients += float64(group.N)
		events += float64(group.Event)
		expected += float64(group.N) * float64(group.Predicted)
	}
	stated := []float64{float64(a.Glance["risk.expected"]), float64(a.Glance["risk.observed"]), events / patients, expected / patients}
	if !(max(slices.Max(stated)-want, want-slices.Min(stated)) <= 0.02) {
		t.Errorf("the two stated rates and those of the calibration are %.3f, want about %.3f", stated, want)
	}

	if a, _ := trainSites(t, "course", sites, 1, 0); a.Glance["accuracy"] > 0 || !strings.Contains(a.Note, "corrected the classes' shares") {
		t.Errorf("three classes have the figures %v and the note %q, want none from before the correction", a.Glance, a.Note)
	}
}

// checkStatedShare compares what a model of a number states with its errors on new patients.
func checkStatedShare(t *testing.T, a Answer, outside *table.Table) {
	t.Helper()
	if a.Model.Scale != fitted.Value {
		return
	}

	errors := floats.SubTo(make([]float64, outside.Rows), a.Model.Predict(outside), outside.Columns[a.Network.Outcome])
	isHit := func(x float64) bool { return math.Abs(x) < float64(a.Glance["tolerance"]) }
	want := float64(floats.Count(isHit, errors)) / float64(outside.Rows)
	if !(math.Abs(float64(a.Glance["within"])-want) <= 0.04) || !(a.Glance["within"] > a.Glance["within.constant"]-0.1) || want < 0.5 {
		t.Errorf("it states %v, want a share of about %.3f, and a constant's that is not much larger", a.Glance, want)
	}
}

func TestALongTailHasNoSquaredErrorButATrueShare(t *testing.T) {
	w := site{rows: 1000, logOdds: -2, ventilated: 0.3}
	a, _ := trainSites(t, "stay", slices.Repeat([]site{w}, 4), 1, 0)
	for _, clipped := range []string{"mse", "r.squared", "loss"} {
		if _, isStated := a.Glance[clipped]; isStated {
			t.Errorf("%s is stated, although clipping hides much of it", clipped)
		}
	}

	w.rows = 20_000
	checkStatedShare(t, a, w.draw(rand.New(rand.NewPCG(9, 9))))
}
