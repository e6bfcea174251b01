package table

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

const trainingDictionary = `[variable]
age    = { range = [0, 100] }
sex    = { levels = ["F", "M"] }
ward   = { levels = ["east", "north", "west"] }
copd   = { levels = ["no", "yes"] }
ill    = { levels = ["no", "yes"] }
status = { range = [0, 3], step = 1 }`

// wardEdit changes the cells of a row, by column.
type wardEdit func(row int, cells map[string]any)

// put writes a text into every step-th row of a column, from one row up to another.
func put(column, text string, from, to, step int) wardEdit {
	return func(row int, cells map[string]any) {
		if row >= from && row < to && (row-from)%step == 0 {
			cells[column] = text
		}
	}
}

func rowsPerPatient(count int) wardEdit {
	return func(row int, cells map[string]any) { cells["patient_id"] = 5000 + row/count }
}

func wardTable(edits []wardEdit) []byte {
	yes := map[bool]string{false: "no", true: "yes"}
	text := []byte("patient_id,age,sex,ward,copd,ill,status\n")
	for row := range 300 {
		c := map[string]any{
			"patient_id": 5000 + row,
			"age":        30 + row%53,
			"sex":        []string{"F", "M"}[row/7%2],
			"ward":       []string{"east", "north", "west"}[row%3],
			"copd":       yes[row%15 == 1],
			"ill":        yes[row%10 == 0],
			"status":     row % 25 / 12,
		}
		for _, edit := range edits {
			edit(row, c)
		}
		text = fmt.Appendf(text, "%v,%v,%v,%v,%v,%v,%v\n", c["patient_id"], c["age"], c["sex"], c["ward"], c["copd"], c["ill"], c["status"])
	}
	return text
}

func TestTrainingsAskLessButReadTheSameValues(t *testing.T) {
	for name, c := range map[string]struct {
		fits  bool
		edits []wardEdit
	}{
		"NA in a number":             {true, []wardEdit{put("age", "NA", 0, 9, 1)}},
		"NA in the outcome":          {true, []wardEdit{put("ill", "NA", 0, 9, 1)}},
		"a rare text":                {true, []wardEdit{put("sex", "U", 3, 5, 1)}},
		"a further level":            {true, []wardEdit{put("ward", "annex", 0, 45, 1)}},
		"three rows a patient":       {true, []wardEdit{rowsPerPatient(3)}},
		"a text in the outcome":      {false, []wardEdit{put("ill", "pending", 1, 2, 1)}},
		"nil in a category":          {false, []wardEdit{put("copd", "nil", 2, 12, 1)}},
		"NA written as ?":            {true, []wardEdit{put("copd", "?", 0, 99, 1), put("age", "?", 0, 9, 1)}},
		"a known synonym":            {false, []wardEdit{put("copd", "ja", 1, 2, 1)}},
		"another word for each yes":  {false, []wardEdit{put("copd", "igen", 1, 300, 15)}},
		"half of the events":         {false, []wardEdit{put("sex", "X", 0, 300, 20)}},
		"a class of a number":        {false, []wardEdit{put("sex", "X", 24, 300, 25)}},
		"two columns lose 15 % each": {false, []wardEdit{put("sex", "X", 0, 45, 1), put("copd", "maybe", 255, 300, 1)}},
		"a censored number":          {false, []wardEdit{put("age", ">89", 3, 4, 1)}},
		"a word among numbers":       {false, []wardEdit{put("age", "old", 3, 4, 1)}},
		"fifteen rows a patient":     {false, []wardEdit{rowsPerPatient(15)}},
		"rows without a patient":     {false, []wardEdit{rowsPerPatient(3), put("patient_id", "", 1, 300, 30)}},
	} {
		d, m := parse(t, trainingDictionary, "")
		text := wardTable(c.edits)
		strict, report, err := Read(text, m, d)
		require.NoError(t, err)
		if report.Err() == nil {
			t.Errorf("%s: other studies no longer ask", name)
		}

		m.Options.Training = &Training{Decisive: []string{"ill", "status"}}
		trained, report, err := Read(text, m, d)
		require.NoError(t, err)
		if fits := report.Err() == nil; fits != c.fits {
			t.Errorf("%s: fits is %v, want %v:\n%s", name, fits, c.fits, report.Text(false))
		}

		for variable, column := range trained.Columns {
			for row, x := range column {
				if want := strict.Columns[variable][row]; ValueBits(x) != ValueBits(want) || IsInvalid(x) != IsInvalid(want) {
					t.Fatalf("%s: row %d of %s is %v, want %v", name, row, variable, x, want)
				}
			}
			if strings.HasPrefix(name, "NA") && CountValues(column, IsInvalid) > 0 {
				t.Errorf("%s: %s has invalid values, want missing ones", name, variable)
			}
		}
	}
}

// describeText drafts a dictionary for a table.
func describeText(t *testing.T, text string) (*Draft, *Mapping) {
	m := &Mapping{File: filepath.Join(t.TempDir(), "ward.csv")}
	require.NoError(t, os.WriteFile(m.File, []byte(text), 0o600))
	draft, err := Describe(t.Context(), m, nil)
	require.NoError(t, err)
	return draft, m
}

func TestADraftFitsItsHeadersWithoutAMapping(t *testing.T) {
	for _, header := range []string{
		"alk.phos,CRP (mg/l)", "2nd dose,hospital", "Weight (kg),Weight (lb)", "Weight (kg),Weight", "Age,age", "Age,AGE", "A.B,a_b",
	} {
		text := header + "\n"
		want := make([][]float64, 2)
		for i := range 40 {
			text += fmt.Sprintf("%d,%d\n", 10+i%7, 10+i%5)
			want[0] = append(want[0], float64(10+i%7))
			want[1] = append(want[1], float64(10+i%5))
		}

		draft, m := describeText(t, text)
		d, _ := parse(t, draft.Dictionary, "")
		rows, report, err := Open(t.Context(), m, d)
		require.NoError(t, err)
		got := [][]float64{rows.Columns[d.Variables[0].Name], rows.Columns[d.Variables[1].Name]}
		if report.Err() != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the variables do not have their own columns:\n%s", header, report.Text(false))
		}
	}

	const crp = "[variable]\ncrp = { label = 'CRP', unit = 'mg/l', range = [0, 300] }"
	if _, report := readText(t, crp, "", "CRP (mg/dl)\n1\n2"); report.Err() == nil {
		t.Error("a column in another unit is taken for the variable")
	}
}

func TestADraftGivesTheTrueReasonForAMissingColumn(t *testing.T) {
	either := func(is bool, a, b any) any { return map[bool]any{true: a, false: b}[is] }
	for want, cell := range map[string]func(i int) any{
		`all values but "0" are rare`:       func(i int) any { return either(i%70 == 9, 1, 0) },
		"a value in it is rare":             func(i int) any { return either(i%70 == 9, "x", "") },
		`its only value is "x"`:             func(i int) any { return either(i%4 == 1, "x", "") },
		"it has 40 levels":                  func(i int) any { return fmt.Sprint("ward ", i%40) },
		"too many rows have a rare level":   func(i int) any { return fmt.Sprint("ward ", either(i < 160, i%2, i/4)) },
		"it mixes numbers and words":        func(i int) any { return either(i%2 == 0, i, "too low") },
		"it is free text, or an identifier": func(i int) any { return fmt.Sprint("seen by ", i) },
	} {
		text := "age,x\n"
		for i := range 200 {
			text += fmt.Sprintf("%d,%v\n", 30+i%53, cell(i))
		}
		if draft, _ := describeText(t, text); !strings.Contains(fmt.Sprint(draft.LeftOut), want) {
			t.Errorf("left out are %v, want the reason %q", draft.LeftOut, want)
		}
	}
}

func TestAColumnThatDiffersOnlyInCaseNeedsNoNote(t *testing.T) {
	if _, report := readText(t, "[variable]\nage = { range = [0, 100] }", "", "AGE\n61\n72"); len(report.Findings) > 0 {
		t.Errorf("want no finding:\n%s", report.Text(false))
	}
}
