package analysis

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/formula"
	"consilium/model/table"
)

var clinic = &table.Dictionary{Variables: []table.Variable{
	numeric("age", 0, 110, 1), numeric("crp", 0, 500, 0), levels("ASA class", "I", "II", "III"), levels("died", "no", "yes"),
}}

// clinicTables returns four hospitals of 60 patients, each of whose inputs has a gap with some probability. Every third is held back.
func clinicTables(gaps float64) (tables []*table.Table) {
	random := rand.New(rand.NewPCG(1, 2))
	for hospital := range 4 {
		rows := &table.Table{Dictionary: clinic, Rows: 60, Columns: map[string][]float64{}}
		for i := range rows.Rows {
			age := float64(30 + 5*hospital + random.IntN(40))
			values := []float64{age, 1 + 99*random.Float64(), float64(random.IntN(3)), num.Indicator(age+15*random.NormFloat64() > 58)}
			for j, v := range clinic.Variables {
				if v.Name != "died" && random.Float64() < gaps {
					values[j] = math.NaN()
				}
				rows.Columns[v.Name] = append(rows.Columns[v.Name], values[j])
			}
			rows.Patients = append(rows.Patients, uint64(i))
			rows.HeldBack = append(rows.HeldBack, i%3 == 0)
		}
		tables = append(tables, rows)
	}
	return tables
}

func askClinic(t *testing.T, call string, tables []*table.Table) Answer {
	t.Helper()
	return ask(t, question(t, call, Context{Dictionary: clinic}), tables)[0]
}

// eraseFrom makes gaps of a column's values from a row on.
func eraseFrom(column []float64, row int) {
	for i := row; i < len(column); i++ {
		column[i] = math.NaN()
	}
}

const imputingCall = "nnet(died ~ age + log(crp) + `ASA class`, hidden = 3, decay = 1, rounds = 25, best = 'last', missing = 'typical')"

func TestTypicalValuesEqualPyTorch(t *testing.T) {
	python := long.Torch(t)
	tables := clinicTables(0.2)
	eraseFrom(tables[3].Columns["crp"], 0)
	q := question(t, imputingCall, Context{Dictionary: clinic})
	a := ask(t, q, tables)[0]

	given := map[string][]Number{}
	add := func(name string, values ...float64) {
		for _, x := range values {
			given[name] = append(given[name], Number(x))
		}
	}
	add("start", learnUntil(t, q, tables, func(known Known) bool { return known["weights"] != nil })["weights"]...)
	got := slices.Clone(a.Network.Weights)
	for _, rows := range tables {
		for name, values := range rows.Columns {
			add(name, values...)
		}
		got = append(got, a.Model.Predict(rows)...)
	}

	input, err := json.Marshal(given)
	require.NoError(t, err)
	cmd := exec.Command(python, "testdata/imputation.py")
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stderr = t.Output()
	output, err := cmd.Output()
	require.NoError(t, err)

	var want []float64
	require.NoError(t, json.Unmarshal(output, &want))
	requireClose(t, got, want)
}

func requireClose(t *testing.T, got, want []float64) {
	t.Helper()
	if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) <= 1e-8 }) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestOnlyGapsInTheInputsAreImputed(t *testing.T) {
	tables := clinicTables(0.2)
	first := tables[0].Columns
	first["age"][0] = table.OutOfRange()
	first["ASA class"][1] = table.Invalid()
	first["crp"][2] = 0 // it has no logarithm
	first["died"][3] = math.NaN()

	a := askClinic(t, imputingCall, tables)
	if a.Rows.Used != 236 || fmt.Sprint(a.Rows.LeftOut) != "map[ASA class:1 age:1 crp:1 died:1]" || !strings.Contains(a.Note, "invalid") {
		t.Errorf("got %+v and the note %q, want one row left out for each variable", *a.Rows, a.Note)
	}
	for i, p := range a.Model.Predict(tables[0]) {
		if i != 2 && math.IsNaN(p) != (i < 2) {
			t.Errorf("row %d has the prediction %v", i, p)
		}
	}

	for _, term := range []string{"I(age/10)", "I(age > 55)", "cut(age, c(0, 55, 110))", "ns(age, knots = 55, Boundary.knots = c(0, 110))"} {
		q := question(t, "nnet(died ~ "+term+", rounds = 2, missing = 'typical')", Context{Dictionary: clinic})
		if a := ask(t, q, tables)[0]; a.Refused != "" || a.Rows.Used != 238 {
			t.Errorf("%s: got %v (%s), want 238 patients", term, a.Rows, a.Refused)
		}
	}
}

func TestAnInputThatFewHaveIsRefusedBeforeItIsSummed(t *testing.T) {
	for _, input := range []string{"crp", "ASA class"} {
		for _, observed := range [][]int{{1, 0, 0, 0}, {60, 3, 3, 3}, {60, 60, 0, 0}, {0, 0, 0, 0}} {
			tables := clinicTables(0)
			for h, rows := range tables {
				eraseFrom(rows.Columns[input], observed[h])
			}

			q := question(t, imputingCall, Context{Dictionary: clinic})
			known := learn(t, q, tables)
			if why := q.Answer(known)[0].Refused; !strings.HasPrefix(why, "a recorded value of "+input) || known["observed"] != nil {
				t.Errorf("%s in %v patients: the refusal is %q, and the counts are %v", input, observed, why, known["observed"])
			}
		}
	}
}

func TestNoDropoutLeavesAnInputToTwoHospitals(t *testing.T) {
	for observed, want := range map[int]int{60: 1, 0: 0} {
		tables := clinicTables(0.1)
		eraseFrom(tables[3].Columns["crp"], observed)
		all := Together{question(t, imputingCall, Context{Dictionary: clinic})}
		known := learnUntil(t, all, tables, func(known Known) bool { return all.TrainingRound(known) == 2 })
		if models, spare := all.Networks(known); models == nil || spare != want {
			t.Errorf("with %d values at the fourth hospital, %d may drop out, want %d", observed, spare, want)
		}
	}
}

func TestMeansThatCouldBeSubtractedAreRefused(t *testing.T) {
	d := &table.Dictionary{Variables: slices.Clone(clinic.Variables)}
	for name, text := range map[string]string{"total": "age + crp", "months": "12 * age"} {
		value, err := formula.Parse(text)
		require.NoError(t, err)
		d.Variables = append(d.Variables, table.Variable{Name: name, Range: [2]float64{0, 2000}, Value: &value})
	}

	for _, c := range []struct {
		formula, want string
		context       Context
	}{
		{formula: "died ~ age + crp + I(age + crp)", want: "several variables"},
		{formula: "died ~ age + crp + total", want: "total uses age and crp"},
		{formula: "died ~ age * crp", want: "interaction"},
		{formula: "died ~ age + log(age)", want: "two terms"},
		{formula: "died ~ crp + is.na(crp)", want: "two terms"},
		{formula: "died ~ age + months", want: "two terms"},
		{formula: "age ~ months", want: "in the outcome"},
		{formula: "died ~ age", want: "[privacy]", context: Context{Private: true}},
		{formula: "died ~ age", want: "reveal", context: Context{Coefficients: true, Closed: true}},
	} {
		c.context.Dictionary = d
		if _, err := Ask("nnet("+c.formula+", missing = 'typical')", c.context); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want a refusal with %q", c.formula, err, c.want)
		}
	}
}

func TestEachInputsPatientsAreRemembered(t *testing.T) {
	rows := clinicTables(0)[0]
	eraseFrom(rows.Columns["crp"], 59)

	got := map[string]int{}
	for _, u := range (Together{question(t, "nnet(died ~ age + I(crp/10), missing = 'typical')", Context{Dictionary: clinic})}).Used(rows)[0] {
		got[u.Condition] = len(u.Patients)
	}
	if want := "map[:60 age is recorded:60 crp is recorded:59 died is recorded:60]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}
