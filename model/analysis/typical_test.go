package analysis

import (
	"math"
	"slices"
	"testing"

	"gonum.org/v1/gonum/mat"

	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/fitted"
	"consilium/model/table"
)

// saved returns a model as predict reads it from its file.
func saved(t *testing.T, a Answer) *fitted.Model {
	t.Helper()
	if a.Model == nil {
		t.Fatalf("%s has no model: %s", a.Question, a.Refused)
	}

	text, err := a.Model.Text()
	require.NoError(t, err)
	m, err := fitted.Read(text)
	require.NoError(t, err)
	return m
}

// Whatever an attack computes from the gradients, it would get the same from patients who really have the typical values.
func TestTypicalValuesGiveTheSumsOfATableWithoutGaps(t *testing.T) {
	withGaps := smokers(func(hospital, row int, p patient) {
		if hospital == 3 {
			p["age"] = math.NaN()
		}
		if row%7 == 0 {
			p["stage"] = math.NaN()
		}
	})
	filled := smokers(func(hospital, row int, p patient) {
		if hospital == 3 {
			p["age"] = 60
		}
		if row%7 == 0 {
			p["stage"] = 2
		}
	})

	for _, outcome := range []string{"died", "days", "cut(days, c(0, 10, 20, 99))", "Surv(days, died)"} {
		for _, options := range []string{"hidden = 2", "optimiser = 'carried-lbfgs'"} {
			call := "nnet(" + outcome + " ~ age + stage, rounds = 4, " + options
			got := trainSmokers(t, call+", missing = 'typical')", withGaps, undisturbed)
			want := trainSmokers(t, call+")", filled, undisturbed)
			requireClose(t, slices.Concat(got.steps...), slices.Concat(want.steps...))

			m := saved(t, got.answer)
			requireClose(t, m.Predict(withGaps[3]), want.answer.Model.Predict(filled[3]))
			if centre := m.Network.Columns[0].Mean; m.Network.Missing != table.ImputeTypical || centre != 60 {
				t.Errorf("%s: the file fills age with the %s value %v, want the typical 60", call, m.Network.Missing, centre)
			}
		}
	}
}

func TestASubtractedVariableCostsNoRowWhereGapsAreFilled(t *testing.T) {
	tables := smokers(func(_, row int, p patient) {
		p["days"] = []float64{math.NaN(), table.Invalid(), table.OutOfRange()}[row%3]
	})
	a := trainSmokers(t, simplifying("died ~ . - days"), tables, undisturbed).answer
	if days := saved(t, a).Dictionary.Find("days"); days != nil || a.Rows.Used != 300 {
		t.Errorf("the model has %d rows and the variable %v, want 300 and none", a.Rows.Used, days)
	}
}

// The first gradient gives the total age of the dead. Recorded ages are whole, so only one multiple of an exact mean would fit that total.
func TestATypicalValueHidesTheDeathsOfAHospitalWithoutAColumn(t *testing.T) {
	tables := smokers(nil)
	eraseFrom(tables[3].Columns["age"], 0)

	run := trainSmokers(t, "nnet(died ~ age, rounds = 1, test = 0, missing = typical)", tables, undisturbed)
	n := run.answer.Network
	total := float64(run.answer.Glance["nevent.observed"])*n.Mean[0] - run.steps[0][3]*n.SD[0]

	var possible []float64
	for deaths := 0.0; deaths <= 60; deaths++ {
		if rest := total - deaths*run.answer.Model.Network.Columns[0].Mean; math.Abs(rest-math.Round(rest)) < 1e-6 {
			possible = append(possible, deaths)
		}
	}

	deaths := num.Sum(tables[3].Columns["died"])
	if len(possible) != 61 {
		t.Errorf("%v have died, and the sums allow %v", deaths, possible)
	}
}

// crossProducts returns Σ x·xᵀ over the 300 training rows of a linear regression, as any member can compute it: the gradient is linear
// in the weights, and its slopes are the cross-products of the standardised columns.
func crossProducts(t *testing.T, run trace) *mat.Dense {
	n := run.answer.Network
	size := len(run.weights[0]) - 1 // the answer has further columns for joined levels
	weights := mat.NewDense(len(run.steps), 1+size, slices.Concat(run.weights...))
	gradients := mat.NewDense(len(run.steps), size, nil)
	for i, step := range run.steps {
		weights.Set(i, 0, 1) // centred columns are orthogonal to the bias, so its place can hold the constant term
		gradients.SetRow(i, step[3:3+size])
	}

	var slopes mat.Dense
	require.NoError(t, slopes.Solve(weights, gradients))
	products := mat.NewDense(size, size, nil)
	products.Apply(func(i, j int, _ float64) float64 { return slopes.At(1+i, j)*n.SD[i]*n.SD[j] + 300*n.Mean[i]*n.Mean[j] }, products)
	return products
}

// withLonePatient returns tables without pipe smokers, in which one patient is 77 years old and differs by an edit.
func withLonePatient(edit func(patient)) []*table.Table {
	return smokers(func(hospital, row int, p patient) {
		p["smoking"] = min(1, p["smoking"])
		if hospital == 0 && row == 0 {
			p["age"] = 77
			edit(p)
		}
	})
}

// The products of age with a recorded value are whole, so only one multiple of an exact mean would fit their sum.
func TestATypicalValueHidesTheRowWithAGap(t *testing.T) {
	for _, input := range []string{"ever", "pressure"} {
		tables := withLonePatient(func(p patient) { p[input] = math.NaN() })
		run := trainSmokers(t, "nnet(days ~ "+input+" + age, rounds = 20, test = 0, missing = typical)", tables, undisturbed)
		total := crossProducts(t, run).At(0, 1)

		var possible []float64
		for age := 30.0; age < 90; age++ {
			if rest := total - age*run.answer.Model.Network.Columns[0].Mean; math.Abs(rest-math.Round(rest)) < 1e-4 {
				possible = append(possible, age)
			}
		}
		if len(possible) != 60 {
			t.Errorf("the patient without %s is 77, and the sums allow %v", input, possible)
		}
	}
}

// This leak remains, and approvers are warned: ever − former is 1 only for the patient whose smoking has become "never".
func TestALoneCombinationOfLevelsRevealsARow(t *testing.T) {
	for name, smoking := range map[string]float64{"filled": math.NaN(), "joined": 2} {
		tables := withLonePatient(func(p patient) { p["smoking"] = smoking })
		call := "nnet(days ~ age + ever + I(smoking == 'former'), rounds = 30, test = 0, missing = 'typical')"
		if name == "joined" {
			call = "nnet(days ~ age + ever + smoking, rounds = 30, test = 0, missing = 'typical', simplify = TRUE)"
		}

		products := crossProducts(t, trainSmokers(t, call, tables, undisturbed))
		if age := products.At(0, 1) - products.At(0, 2); !(math.Abs(age-77) < 0.01) {
			t.Errorf("the sums give the age %v for the patient with the %s level, want 77", age, name)
		}
	}
}
