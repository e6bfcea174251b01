package localfit

import (
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/table"
)

const trueModel = `{"question": "nnet(ill ~ .)", "scale": "probability", "outcome": {"variable": "ill", "level": "yes"},
	"network": {"columns": [{"name": "glucose", "factors": [{"variable": "glucose"}], "mean": 163, "sd": 60},
		{"name": "smokeryes", "factors": [{"variable": "smoker", "level": "yes"}], "mean": 0, "sd": 1}], "weights": [-1, 1, 2]},
	"dictionary": {"variables": [{"name": "glucose", "unit": "mg/dl", "range": [0, 9000], "step": 1},
		{"name": "smoker", "levels": ["no", "yes"]}, {"name": "ill", "levels": ["no", "yes"]}]}}`

// drawHospital returns a model, with its number under some name, and patients who follow it.
func drawHospital(t *testing.T, seed uint64, number string, patients int) (*fitted.Model, *table.Table) {
	m, err := fitted.Read([]byte(strings.ReplaceAll(trueModel, "glucose", number)))
	require.NoError(t, err)

	random := rand.New(rand.NewPCG(seed, 0))
	c := map[string][]float64{}
	for range patients {
		c[number] = append(c[number], math.Round(math.Exp(5+0.4*random.NormFloat64())))
		c["smoker"] = append(c["smoker"], float64(random.IntN(2)))
	}
	rows := &table.Table{Dictionary: m.Dictionary, Rows: patients, Columns: c}
	for _, risk := range m.Predict(rows) {
		c["ill"] = append(c["ill"], math.Floor(risk+random.Float64()))
	}
	return m, rows
}

func recode(column []float64, offset, factor float64) {
	for row, x := range column {
		column[row] = math.Round(offset + factor*x)
	}
}

func expectLines(t *testing.T, m *fitted.Model, rows *table.Table, pattern string) {
	t.Helper()
	if got := strings.Join(Describe([]analysis.Answer{{Model: m}}, rows), "\n"); !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		t.Errorf("got %q, want %q", got, pattern)
	}
}

func TestPatientsWhoFollowTheModelGetNoFinding(t *testing.T) {
	for seed := range 200 {
		m, rows := drawHospital(t, uint64(seed), "glucose", 5*seed)
		expectLines(t, m, rows, "")
	}
}

func TestAnotherUnitIsFound(t *testing.T) {
	for factor, median := range map[float64]string{1. / 18: "8", 10: "1[45]00", 1. / 400: "0"} {
		m, rows := drawHospital(t, 1, "glucose", 400)
		recode(rows.Columns["glucose"], 0, factor)
		if got := Check(m, rows); got == nil || !regexp.MustCompile("typically "+median+" here, but 160 mg/dl").MatchString(got[0].Text) {
			t.Errorf("a factor of %v gives %v, want a median of %s", factor, got, median)
		}
	}
}

func TestNumbersOfRowsAndCentresAreNoMeasurements(t *testing.T) {
	for name, want := range map[string]int{"site": 0, "hospitalid": 0, "ward_no": 0, "uric_acid": 1, "time_in_hospital": 1} {
		m, rows := drawHospital(t, 1, name, 400)
		recode(rows.Columns[name], 0, 10)
		if got := Scales(m, rows); len(got) != want {
			t.Errorf("%s has the findings %v, want %d", name, got, want)
		}

		for row := range rows.Rows {
			rows.Columns[name][row] = float64(5000 + 2*row)
		}
		if got := Scales(m, rows); got != nil {
			t.Errorf("a serial number has the findings %v", got)
		}
	}
}

func TestAReversedFlagIsFoundForEachKindOfOutcome(t *testing.T) {
	const finding = `Smoker: with “yes”, the rate of .* is [34]\d percentage points lower here. The model expects [34]\d percentage points higher.*`
	m, rows := drawHospital(t, 1, "glucose", 400)
	recode(rows.Columns["smoker"], 1, -1)
	for outcome, level := range map[string]string{"ill": "yes", "factor(ill)": "yes", `I(ill != "no")`: "TRUE"} {
		m.Question = "nnet(" + outcome + " ~ .)"
		m.Outcome.Level = level
		expectLines(t, m, rows, finding)
	}

	m.Question = "nnet(ill ~ .)"
	m.Scale = fitted.Class
	m.Network.Levels = []string{"other", "yes"}
	m.Network.Weights = []float64{0, 0, 0, -1, 1, 2}
	expectLines(t, m, rows, finding)

	m.Scale = fitted.Value
	m.Network.Levels = nil
	m.Network.Weights = []float64{0.3, 0.2, 0.4}
	m.Dictionary.Find("ill").Levels = nil
	expectLines(t, m, rows, `Smoker: with “yes”, ill is 0.[34]\d? lower here.*`)
}

func TestOnlyTheStudysPatientsCountAndEachOnce(t *testing.T) {
	m, rows := drawHospital(t, 1, "glucose", 400)
	recode(rows.Columns["smoker"], 1, -1)
	m.Question = `nnet(ill ~ ., subset = glucose > 8000)`
	expectLines(t, m, rows, "")

	m.Question = "nnet(ill ~ .)"
	rows.Subjects = slices.Repeat([]uint64{1, 2, 3, 4}, 100)
	expectLines(t, m, rows, "")
}

func TestAReversedOutcomeIsSuspected(t *testing.T) {
	m, rows := drawHospital(t, 1, "glucose", 400)
	recode(rows.Columns["ill"], 1, -1)
	expectLines(t, m, rows, "(?s).*how the outcome is coded.")
}
