package analysis

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/table"
)

// A constant has no slope, whether a draft has listed it or a person's dictionary calls it a number.
func TestAConstantHasNoCoefficient(t *testing.T) {
	constants := []table.Variable{{Name: "form", Levels: []string{"2"}}, {Name: "dose", Range: table.NoRange}}
	d := &table.Dictionary{Variables: slices.Concat(rangeless.Variables, constants)}

	for _, c := range []struct {
		outcome string
		rows    int // of a patient
	}{{"died", 1}, {"stage", 1}, {"died", 3}, {"stage", 3}} {
		tables := rangelessTables(1, 1200*c.rows, 1)
		for _, rows := range tables {
			rows.Dictionary, rows.Repeats = d, c.rows > 1
			rows.Columns["form"], rows.Columns["dose"] = make([]float64, rows.Rows), make([]float64, rows.Rows)
			for row := range rows.Subjects {
				rows.Subjects[row] -= uint64(row % c.rows)
			}
		}

		n := privateNetwork(t, d, "nnet("+c.outcome+" ~ age + form + dose, adaptive = TRUE, revision = 6)", 3, len(tables))
		e := n.questions.Answer(trainWithNoise(t, n, tables, 1, nil))[0].Model.Equation()
		for _, term := range e.Terms {
			if term.Variable != "age" {
				t.Errorf("%+v: the equation has %v with %v, want only age", c, term.Factor, term.Coefficients)
			}
		}
	}
}

func TestTheStatedAUCIsThatOfNewPatients(t *testing.T) {
	long.SkipUnlessLong(t) // one training's figure has an error of 0.02
	const trainings = 100
	unseen := rangelessTables(1000, 80_000, 1.5)[0]

	var gap float64
	covered := 0
	for seed := range uint64(trainings) {
		n := privateNetwork(t, rangeless, adaptiveCalls[0], 3, 4)
		a := n.questions.Answer(trainWithNoise(t, n, rangelessTables(seed, 2000, 1.5), seed, nil))[0]
		auc := Number(curve.MeasureAUC("auc", a.Model.Predict(unseen), unseen.Columns["died"], 0)[0].Estimate)
		gap += float64(a.Glance["auc"]-auc) / float64(trainings)
		if a.Glance["auc.conf.low"] <= auc && auc <= a.Glance["auc.conf.high"] {
			covered++
		}
	}

	t.Logf("the stated AUC is off by %+.4f on average, and %d of %d intervals cover", gap, covered, trainings)
	if !(math.Abs(gap) <= 0.012) || 10*covered < 9*trainings {
		t.Error("want at most 0.012, and nine in ten")
	}
}

func TestSixtyEventsGiveAModel(t *testing.T) {
	for seed := range uint64(6) {
		tables := rangelessTables(seed, 500, 1)
		for _, rows := range tables {
			for row := range rows.Rows {
				rows.Columns["died"][row] = float64(min(1, max(0, 15-row)))
			}
		}

		n := privateNetwork(t, rangeless, adaptiveCalls[0], 3, 4)
		if why := n.questions.Answer(trainWithNoise(t, n, tables, seed, nil))[0].Refused; why != "" {
			t.Errorf("seed %d: %s", seed, why)
		}
	}
}

func TestALevelOfTheHospitalThatMissesTheSurveyKeepsItsWeight(t *testing.T) {
	const survey, pipe = 3, 3
	tables := unequalTables(1500, 500, 500, 500)
	for row := range 400 {
		tables[0].Columns["smoker"][row], tables[0].Columns["died"][row] = pipe, 1
	}

	terms := answerWithout(t, adaptiveCalls[0], tables, survey, survey).Model.Equation().Terms
	if !slices.ContainsFunc(terms, func(term fitted.EquationTerm) bool { return term.Level == "pipe" && term.Coefficients[0] > 1 }) {
		t.Errorf("the terms are %+v, want one above 1 for pipe", terms)
	}
}

// Most of these patients die early, and a tenth is followed beyond ten times the median.
func TestAThinTailIsFollowed(t *testing.T) {
	for seed := range uint64(4) {
		tables := followedTables(seed, 800, 1)
		random := rand.New(rand.NewPCG(seed, 1))
		for _, rows := range tables {
			for row := range rows.Rows {
				mean := []float64{30, 200, 300, 400, 3000}[row%5]
				rows.Columns["days"][row], rows.Columns["died"][row] = math.Ceil(mean*random.ExpFloat64()), 1
			}
		}
		if end := slices.Max(survivalAnswer(t, followedCall, tables, seed, nil).Model.Baseline.Times); !(end >= 1826) {
			t.Errorf("seed %d: the follow-up ends at day %v, want five years, after which about 90 patients remain", seed, end)
		}
	}
}
