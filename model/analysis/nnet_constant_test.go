package analysis

import (
	"math"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/model/curve"
	"consilium/model/table"
)

func trainAndReport(t *testing.T, call string, tables []*table.Table) (Answer, curve.Report) {
	t.Helper()
	all := Together{unlimited(t, call, Context{Dictionary: tables[0].Dictionary})}
	known := learnUntil(t, all, tables, func(Known) bool { return false })
	a := all[0].Answer(all.Of(known, 0))[0]
	if a.Refused != "" {
		t.Fatalf("%s: %s", call, a.Refused)
	}

	r, _ := all.Trainings(known)[0].Report()
	return a, r
}

func TestANetworkIsComparedWithAConstant(t *testing.T) {
	ordinary := similarHospitals(1, 800, 1, 0.3)
	for _, c := range []struct {
		call      string
		tables    []*table.Table
		isUseless bool
	}{
		{"nnet(died ~ age + marker, rounds = 20)", ordinary, false},
		{"nnet(died ~ age + marker, rounds = 20)", similarHospitals(1, 6000, 1, 0.02), false},
		{"nnet(died ~ age + marker, rounds = 2, rate = 40)", ordinary, true},
		{"nnet(twin ~ marker, rounds = 20)", ordinary, false},
		{"nnet(twin ~ age + lactate, hidden = 4, rounds = 2)", ordinary, true},
		{"nnet(Surv(lactate, died) ~ age + marker, rounds = 20)", ordinary, false},
		{"nnet(Surv(lactate, died) ~ age + marker, rounds = 1, rate = 5)", ordinary, true},
		{"nnet(kind ~ ., hidden = 4, rounds = 20, rate = 0.1)", tumourTables(0.8), false},
		{`nnet(kind ~ ., hidden = 4, rounds = 2, rate = 9, best = "last")`, tumourTables(2.5), true},
	} {
		a, r := trainAndReport(t, c.call, c.tables)
		const warning = "than a constant prediction"
		if strings.Contains(a.Note, warning) != c.isUseless || strings.Contains(r.Text(), warning) != c.isUseless {
			t.Errorf("%s: want a warning %v, got %q\n%s", c.call, c.isUseless, a.Note, r.Text())
		}
	}
}

func TestAnOverfittedNetworkIsNotToldToChangeItsRate(t *testing.T) {
	const call = `nnet(died ~ age + marker + twin + lactate, hidden = 12, decay = 0.001, rounds = 150, best = "last", ` +
		`optimiser = "carried-lbfgs")`
	a, _ := trainAndReport(t, call, similarHospitals(1, 600, 1.2, 0.3))
	if !strings.Contains(a.Note, "probably overfitted") || strings.Contains(a.Note, " rate") {
		t.Errorf("want advice on overfitting, and none on the rate: %s", a.Note)
	}
}

func TestAHospitalWithSwappedLabelsIsToldSo(t *testing.T) {
	tables := similarHospitals(1, 3000, 1.5, 0.3)
	for row, died := range tables[0].Columns["died"] {
		tables[0].Columns["died"][row] = 1 - died
	}
	all := Together{question(t, `nnet(died ~ age + marker, rounds = 10, best = "last")`, Context{Dictionary: tables[0].Dictionary})}
	known := learnUntil(t, all, tables, func(Known) bool { return false })

	r, _ := all.Trainings(known)[0].Report()
	for i, rows := range tables {
		r.Own = append(r.Own, curve.Own{Hospital: string(rune('A' + i)), Points: []curve.Point{all.EvaluateHere(known, rows)[0]}})
	}
	r.JudgeOwn()
	if len(r.Remarks) != 1 || r.Remarks[0].Hospital != "A" {
		t.Errorf("want a remark at A only:\n%s", r.Text())
	}
}

// A small test set cannot always tell a weak signal from none.
func TestHowOftenANetworkIsNoBetterThanAConstant(t *testing.T) {
	long.SkipUnlessLong(t)

	for _, c := range []struct {
		patients           int
		effect, prevalence float64
		least, most        int
	}{{600, 0, 0.3, 50, 100}, {600, 0.35, 0.3, 0, 50}, {3000, 0.35, 0.3, 0, 10}, {600, 1, 0.3, 0, 5}, {6000, 1, 0.02, 0, 10}} {
		warned := 0
		unjudged := 0
		auc := 0.0
		for seed := range uint64(100) {
			_, r := trainAndReport(t, "nnet(died ~ age + marker, rounds = 40)", similarHospitals(seed, c.patients, c.effect, c.prevalence))
			warned += min(len(r.Flaws), 1)
			unjudged += len(r.Unjudged)
			auc += r.Final["auc"] / 100
		}
		t.Logf("%+v: a mean AUC of %.2f, %d warnings and %d without a verdict in 100 trainings", c, auc, warned, unjudged)
		if warned < c.least || warned > c.most || c.effect == 0 && warned+unjudged < 95 {
			t.Fail()
		}
	}
}

func TestCutoffsOfANetworkEqualThoseOfItsPredictions(t *testing.T) {
	tables := similarHospitals(1, 3000, 1, 0.2)
	a, r := trainAndReport(t, "nnet(died ~ age + marker, rounds = 10)", tables)
	if len(r.Cutoffs) < 2 || len(r.Cutoffs) != len(a.Calibration)-1 {
		t.Fatalf("%d cutoffs between %d groups", len(r.Cutoffs), len(a.Calibration))
	}

	for _, c := range r.Cutoffs {
		var positive, negative [2]float64 // by outcome
		for _, rows := range tables {
			test := rows.Select(func(row int) bool { return rows.HeldBack[row] })
			for i, risk := range a.Model.Predict(test) {
				if died := int(test.Columns["died"][i]); risk > c.Risk {
					positive[died]++
				} else {
					negative[died]++
				}
			}
		}

		sensitivity := positive[1] / (positive[1] + negative[1])
		specificity := negative[0] / (positive[0] + negative[0])
		if !(math.Hypot(c.Sensitivity-sensitivity, c.Specificity-specificity) <= 1e-12) {
			t.Errorf("got %+v, want %v and %v", c, sensitivity, specificity)
		}
	}
}
