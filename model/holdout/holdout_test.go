package holdout

import (
	"math"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/disclosure"
	"consilium/model/table"
)

var (
	secrets = disclosure.Secrets{Key: []byte("a hospital's")}
	flags   = &table.Dictionary{Variables: []table.Variable{
		{Name: "x", Levels: []string{"no", "yes"}},
		{Name: "y", Levels: []string{"no", "yes"}},
	}}
)

// repeated returns a table with so many distinct rows, of which those from the index usable on lack the outcome.
func repeated(rows, distinct, usable int) *table.Table {
	t := &table.Table{Dictionary: flags, Rows: rows, Columns: map[string][]float64{}}
	for row := range rows {
		y := float64(row % 2)
		if row >= usable {
			y = math.NaN()
		}
		t.Columns["x"] = append(t.Columns["x"], float64(row/2%2))
		t.Columns["y"] = append(t.Columns["y"], y)
		t.Patients = append(t.Patients, uint64(row%distinct))
	}
	return t
}

func draw(t *testing.T, rows *table.Table, calls ...string) []bool {
	t.Helper()
	var questions analysis.Together
	for _, call := range calls {
		q, err := analysis.Ask(call, analysis.Context{Dictionary: flags})
		require.NoError(t, err)
		questions = append(questions, q)
	}
	return Draw(rows, secrets, questions)
}

const plain, byRows = "nnet(y ~ x)", `nnet(y ~ x, split = "rows")`

func TestRepetitionsAreDrawnSeparately(t *testing.T) {
	rows := repeated(800, 16, 800)
	together := draw(t, rows, plain)
	apart := draw(t, rows, byRows, "table1(x)")

	var tested [16]int
	for row, patient := range rows.Patients {
		if together[row] != secrets.HeldBack(patient) {
			t.Fatalf("row %d has changed sides in a call without the option", row)
		}
		if apart[row] {
			tested[patient]++
		}
	}
	if slices.Min(tested[:]) < 5 || slices.Max(tested[:]) > 30 {
		t.Errorf("of 50 equal rows each, %v are test rows, want about 17", tested)
	}
	if !slices.Equal(draw(t, rows, byRows, plain), together) {
		t.Error("the option of one network has changed another's test patients")
	}

	if Warning(rows, func(row int) bool { return together[row] }) == "" || Warning(rows, func(row int) bool { return apart[row] }) != "" {
		t.Error("want a warning only where equal rows are drawn together")
	}
}

// An attacker proposes a study with and without the option, and chooses how many rows it uses.
func TestTheOptionNeverMovesAFewRows(t *testing.T) {
	seen := map[bool]bool{}
	for usable := 10; usable <= 120; usable += 2 {
		rows := repeated(120, 16, usable)
		together := draw(t, rows, plain)
		apart := draw(t, rows, byRows)

		changes := 0
		for row := range usable {
			if together[row] != apart[row] {
				changes++
			}
		}
		if changes > 0 && changes < 20 {
			t.Fatalf("of %d rows that the call uses, %d change sides", usable, changes)
		}
		seen[changes > 0] = true
	}
	if len(seen) != 2 {
		t.Errorf("the option applies: %v; want both cases", seen)
	}
}

func TestPatientsWithAnIdentifierKeepTheirSide(t *testing.T) {
	rows := repeated(800, 16, 800)
	rows.Subjects = rows.Patients
	rows.Repeats = true
	if !slices.Equal(draw(t, rows, byRows), draw(t, rows, plain)) {
		t.Error("the option has divided a patient's rows")
	}
}
