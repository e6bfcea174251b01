package analysis

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/model/table"
)

var visits = &table.Dictionary{Variables: []table.Variable{
	numeric("x0", -6, 6, 0), numeric("x1", -6, 6, 0), numeric("x2", -6, 6, 0), numeric("x3", -6, 6, 0), numeric("lab", -6, 6, 0),
	levels("y", "no", "yes"), {Name: "id", Identifier: true, Range: [2]float64{0, 1e6}},
}}

// visitTables returns three hospitals with 80 patients each. A patient has eight rows that differ in lab alone, and a coin toss as
// the outcome.
func visitTables() (tables []*table.Table) {
	r := rand.New(rand.NewPCG(4, 4))
	for range 3 {
		rows := &table.Table{Dictionary: visits, Rows: 640, Columns: map[string][]float64{}, Repeats: true}
		for patient := range 80 {
			own := map[string]float64{"y": float64(r.IntN(2)), "id": float64(patient)}
			subject := r.Uint64()
			for j := range 4 {
				own[fmt.Sprint("x", j)] = r.NormFloat64()
			}
			for range 8 {
				own["lab"] = r.NormFloat64()
				rows.Subjects = append(rows.Subjects, subject)
				for name, x := range own {
					rows.Columns[name] = append(rows.Columns[name], x)
				}
			}
		}
		tables = append(tables, rows)
	}
	return tables
}

func TestAnswersDistinguishRowsFromPatients(t *testing.T) {
	for text, advice := range map[string]string{
		"glm(y ~ x0, binomial)":               "Add cluster = id",
		"table1(x0 ~ y)":                      `row = "first"`,
		"glm(y ~ x0, binomial, cluster = id)": "",
	} {
		a := ask(t, question(t, text, Context{Dictionary: visits}), visitTables())[0]
		if a.Refused != "" || a.Rows.String() != "1920 rows of 240 patients" || a.Model != nil && a.Model.Patients != 240 {
			t.Fatalf("%s: %q, about %v", text, a.Refused, a.Rows)
		}
		if strings.Contains(a.Note, "several rows") != (advice != "") || !strings.Contains(a.Note, advice) {
			t.Errorf("%s: the note is %q, want the advice %q", text, a.Note, advice)
		}
	}

	if a := ask(t, question(t, "lm(bmi ~ age)", Context{Dictionary: ward}), invented())[0]; a.Rows.Patients != 0 || a.Note != "" {
		t.Errorf("with one row for each patient: %v, %q", a.Rows, a.Note)
	}
}

// TestCalibrationGroupsCountPatients: the eight rows of a single patient must not make a group large enough to be revealed.
func TestCalibrationGroupsCountPatients(t *testing.T) {
	a := ask(t, question(t, "glm(y ~ x0, binomial)", Context{Dictionary: visits}), visitTables())[0]
	if len(a.Calibration) == 0 {
		t.Fatalf("no calibration: %q", a.Refused)
	}
	for _, bin := range a.Calibration {
		events := bin.Event / 8
		others := (bin.N - bin.Event) / 8
		if !(events >= FewestPatients) || !(others >= FewestPatients) {
			t.Errorf("a group has %v patients with the event and %v without", events, others)
		}
	}
}

func TestAUCOfRepeatedRowsHasNoConfidenceInterval(t *testing.T) {
	for _, text := range []string{"glm(y ~ x0, binomial)", "glm(y ~ x0, binomial, cluster = id)", "nnet(y ~ x0, hidden = 1, rounds = 2)"} {
		a := ask(t, question(t, text, Context{Dictionary: visits}), visitTables())[0]
		_, hasAUC := a.Glance["auc"]
		_, hasInterval := a.Glance["auc.conf.low"]
		if !hasAUC || hasInterval || !strings.Contains(a.Note, "The AUC has no confidence interval") {
			t.Errorf("%s: %v, with the note %q %s", text, a.Glance, a.Note, a.Refused)
		}
	}
}
