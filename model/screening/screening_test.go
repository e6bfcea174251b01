package screening

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/test/require"
	"consilium/model/formula"
	"consilium/model/table"
)

// patient is a row from which a test makes an input. u is uniform, and z is standard normal.
type patient struct{ died, stay, u, z float64 }

// screen returns the sign of leakage in one input of 400 patients, of whom about a quarter die.
func screen(t *testing.T, seed uint64, outcome string, input table.Variable, value func(patient) float64) string {
	d := &table.Dictionary{Variables: []table.Variable{{Name: "died", Levels: []string{"no", "yes"}}, {Name: "stay"}, input}}
	columns := map[string][]float64{}
	random := rand.New(rand.NewPCG(seed, 0))
	for range 400 {
		p := patient{math.Floor(random.Float64() + 0.25), random.ExpFloat64(), random.Float64(), random.NormFloat64()}
		columns["died"] = append(columns["died"], p.died)
		columns["stay"] = append(columns["stay"], p.stay)
		columns[input.Name] = append(columns[input.Name], value(p))
	}

	e, err := formula.Parse(outcome)
	require.NoError(t, err)
	leaks := Leaks(d, []*table.Table{{Dictionary: d, Rows: 400, Columns: columns}}, e, []string{input.Name})
	if leaks == nil {
		return ""
	}
	return leaks[0].Sign
}

func either(is bool, a, b float64) float64 {
	if is {
		return a
	}
	return b
}

func TestLeaksAreToldFromStrongPredictors(t *testing.T) {
	const byAbsence, byValue = "whether x is recorded", "x alone"
	number := table.Variable{Name: "x"}
	category := table.Variable{Name: "x", Levels: []string{"a", "b", "c"}}
	gap := math.NaN()

	for name, c := range map[string]struct {
		input table.Variable
		value func(p patient) float64
		want  string
	}{
		"a cause of death":          {category, func(p patient) float64 { return either(p.died == 1, math.Floor(3*p.u), gap) }, byAbsence},
		"a cause that is no level":  {category, func(p patient) float64 { return either(p.died == 1, table.Invalid(), gap) }, byAbsence},
		"an incomplete cause":       {category, func(p patient) float64 { return either(p.died == 1 && p.u < 0.7, 0, gap) }, byAbsence},
		"a score of the survivors":  {number, func(p patient) float64 { return either(p.died == 0, p.z, gap) }, byAbsence},
		"a destination":             {category, func(p patient) float64 { return either(p.died == 1 && p.u < 0.88, 2, either(p.z > 0, 1, 0)) }, byValue},
		"a copy with mistakes":      {category, func(p patient) float64 { return either(p.u < 0.02, 1-p.died, p.died) }, byValue},
		"a code between others":     {number, func(p patient) float64 { return either(p.died == 1, 11, either(p.z > 0, 1, 20)) }, byValue},
		"a size with an AUC of .97": {number, func(p patient) float64 { return 2.7*p.died + p.z }, ""},
		"a good test":               {category, func(p patient) float64 { return either(p.u < 0.1, 1-p.died, p.died) }, ""},
		"a test of the sicker":      {number, func(p patient) float64 { return either(p.u < 0.2+0.6*p.died, p.z, gap) }, ""},
		"a rare fatal sign":         {category, func(p patient) float64 { return either(p.died == 1 && p.u < 0.2, 1, 0) }, ""},
		"an empty column":           {number, func(patient) float64 { return gap }, ""},
	} {
		for seed, outcome := range []string{"died", `died == "no"`, "factor(died)", "Surv(stay, died)", `Surv(stay, event = died == "yes")`} {
			if got := screen(t, uint64(seed), outcome, c.input, c.value); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
				t.Errorf("%s beside %s: got %q, want %q", name, outcome, got, c.want)
			}
		}
	}

	if screen(t, 1, "stay", number, func(p patient) float64 { return -math.Log(p.stay) }) == "" {
		t.Error("a function of a numeric outcome is not found")
	}
	if got := screen(t, 1, "stay", number, func(p patient) float64 { return p.stay + 0.3*p.z }); got != "" {
		t.Errorf("a correlation of 0.96 gives %q", got)
	}
}

func TestANumberThatDecidesTwoOfThreeClasses(t *testing.T) {
	for name, c := range map[string]struct {
		third  float64 // the share of the third class
		value  func(class, z float64) float64
		isLeak bool
	}{
		"a placeholder in two classes":   {0.33, func(class, z float64) float64 { return either(class == 1, 25+z, 45) }, true},
		"a rare class among the others":  {0.08, func(class, z float64) float64 { return either(class == 1, 25, 45) + z }, true},
		"a size that singles out a kind": {0.33, func(class, z float64) float64 { return either(class == 1, 25, 45+class) + z }, false},
		"a size that tells nothing":      {0.08, func(_, z float64) float64 { return z }, false},
	} {
		d := &table.Dictionary{Variables: []table.Variable{{Name: "result", Levels: []string{"a", "b", "c"}}, {Name: "x"}}}
		columns := map[string][]float64{}
		random := rand.New(rand.NewPCG(1, 0))
		for range 400 {
			class := either(random.Float64() < c.third, 2, float64(random.IntN(2)))
			columns["result"] = append(columns["result"], class)
			columns["x"] = append(columns["x"], c.value(class, random.NormFloat64()))
		}

		rows := &table.Table{Dictionary: d, Rows: 400, Columns: columns}
		leaks := Leaks(d, []*table.Table{rows}, formula.Expr{Kind: formula.Name, Text: "result"}, []string{"x"})
		if got := leaks != nil; got != c.isLeak {
			t.Errorf("%s: got %v, want a leak: %v", name, leaks, c.isLeak)
		}
	}
}

func TestFewWholeValuesMayBeCodes(t *testing.T) {
	for _, c := range []struct {
		v      table.Variable
		values int
		want   bool
	}{
		{table.Variable{Name: "race", Step: 1}, 5, true},
		{table.Variable{Name: "race", Step: 1}, 2, false},
		{table.Variable{Name: "pulse", Step: 1}, 40, false},
		{table.Variable{Name: "dose", Step: 1, Unit: "mg"}, 5, false},
		{table.Variable{Name: "n_drugs", Step: 1}, 5, false},
		{table.Variable{Name: "ratio", Step: 0.1}, 5, false},
	} {
		var values []float64
		for row := range 400 {
			values = append(values, float64(row%c.values))
		}
		if got := MayBeCodes(&c.v, []*table.Table{{Columns: map[string][]float64{c.v.Name: values}}}); got != c.want {
			t.Errorf("%s with %d values: got %v, want %v", c.v.Name, c.values, got, c.want)
		}

		floats.AddConst(130, values)
		if MayBeCodes(&c.v, []*table.Table{{Columns: map[string][]float64{c.v.Name: values}}}) {
			t.Errorf("%s from 130 on is taken for codes", c.v.Name)
		}
	}
}

func TestNamesOfFollowUp(t *testing.T) {
	for _, c := range []struct {
		status, inputs string
		want           bool
	}{
		{"status", "time futime rfstime stime lenfol OS_MONTHS days N_Days time_days t2 days_to_last_followup", true},
		{"stroke", "time followup_time fu_days SurvivalMonths time_to_stroke stroke_days", true},
		{"status", "protime time_in_hospital operation_time pack_years age_years diabetes_duration platelets year month day t3 osmo", false},
		{"mace_event", "mace_days time_to_mace", true},
		{"stroke", "days", false},
	} {
		for input := range strings.FieldsSeq(c.inputs) {
			if got := namesFollowUp(&table.Variable{Name: input}, &table.Variable{Name: c.status, Levels: formula.Truth}); got != c.want {
				t.Errorf("%s beside %s: got %v, want %v", input, c.status, got, c.want)
			}
		}
	}
}

func TestARowNumberNeedsItsNameAndDistinctWholeValues(t *testing.T) {
	for _, c := range []struct {
		header string
		step   float64
		values []float64
		want   bool
	}{
		{"X", 1, []float64{7, 2, 9}, true},
		{"Unnamed: 0", 1, []float64{7, table.OutOfRange(), table.OutOfRange()}, true},
		{"...1", 1, []float64{7, 2, 9}, true},
		{"X", 1, []float64{7, 2, 7}, false},
		{"X", 0.1, []float64{7.5, 2, 9}, false},
		{"platelets", 1, []float64{7, 2, 9}, false},
	} {
		rows := &table.Table{Columns: map[string][]float64{"v": c.values}}
		why := Unsuited(&table.Variable{Name: "v", Label: c.header, Step: c.step}, []*table.Table{rows, rows})
		if got := why != ""; got != c.want {
			t.Errorf("%+v: got %q", c, why)
		}
	}
}
