package model

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestReadTable(t *testing.T) {
	task := parseSmall(t)
	text := "ill, pain ,comment,age\r\n" + // columns in another order, one unused
		"0,1,\"a, \"\"quoted\"\"\",63\r\n" +
		"\r\n" +
		"2, 3.0 ,,0.5e2\r\n" + // levels compare as numbers, spaces do not count
		"1,2,x,?\r\n" + // missing everywhere
		"1,-9.0,x,40\r\n" + // missing in this column
		"0,02,,120\r\n"
	data, report, err := task.ReadTable(strings.NewReader("\ufeff"+text), "t.csv")
	require.NoError(t, err)
	if report != (Report{Rows: 5, Dropped: 2}) {
		t.Errorf("report %+v", report)
	}
	if !slices.Equal(data.X, []float64{63, 0, 0, 50, 0, 1, 120, 1, 0}) || !slices.Equal(data.Y, []float64{0, 1, 0}) || !data.Binary {
		t.Errorf("read %+v", data)
	}
}

func TestCodesInALabelAreDoubted(t *testing.T) {
	for _, c := range []struct {
		rule   string
		labels string
		want   string
	}{
		{"ill > 0", "0 1 -9 -9 -9 -9 -9", "ill: is -9 in 5 rows"},
		{"ill > 0", "0 1 -999", "ill: is one of -9, -99 and -999 in 1 row"},
		{"ill == yes", "no yes -99 -99 -99 -99 -99", "ill: is -99 in 5 rows"},
		{"ill < -3", "2 -7 -9 -99", "in 1 row"},
		{"ill < -3", "2 -7 -9", ""},
		{"ill == -9", "0 -9", ""},
		{"ill > 0", "0 1 2", ""},
	} {
		task := parseSmall(t)
		task.Label.Rule = c.rule
		text := "age,pain,ill\n50,1," + strings.ReplaceAll(c.labels, " ", "\n50,1,") + "\n"

		_, report, err := task.ReadTable(strings.NewReader(text), "t.csv")
		require.NoError(t, err)
		if (report.Doubt != nil) != (c.want != "") || report.Doubt != nil && !strings.Contains(report.Doubt.Error(), c.want) {
			t.Errorf("%s of %s: got %v, want %q", c.rule, c.labels, report.Doubt, c.want)
		}
	}
}

func TestTablesThatAreRefused(t *testing.T) {
	cases := []struct{ name, table, want string }{
		{"empty", "", "it is empty"},
		{"missing column", "age,ill\n1,0\n", "pain: no column has this name"},
		{"repeated column", "age,pain,ill,age\n1,1,0,2\n", `age: 2 columns are called "age"`},
		{"ragged, longer", "age,pain,ill\n1,1,0,0\n1,1,0\n1,1,0\n", "4 instead of 3 cells in 1 row (line 2)"},
		{"unknown level", "age,pain,ill\n1,4,0\n", "pain: the value in 1 row is not a level (line 2)"},
		{"text in a number", "age,pain,ill\n\n1,1,0\nold,1,0\n", "age: the value in 1 row is not a number (line 4)"},
		{"infinity", "age,pain,ill\n-Inf,1,0\n", "age: the value in 1 row is not a number (line 2)"},
		{"overflow", "age,pain,ill\n1e999,1,0\n", "age: the value in 1 row is not a number (line 2)"},
		{"out of range", "age,pain,ill\n121,1,0\n1,1,0\n1,1,0\n", "age: 1 of 3 values is above 120 (line 2)"},
		{"below the range", "age,pain,ill\n-0.5,1,0\n", "age: 1 of 1 values is below 0 (line 2)"},
		{"error in a row that is dropped", "age,pain,ill\n?,7,0\n", "pain: the value in 1 row is not a level (line 2)"},
		{"missing label", "age,pain,ill\n1,1,?\n", "the label ill is missing in row 1: remove the row or enter its outcome"},
		{"empty label", "age,pain,ill\n1,1, \n", "the label ill is missing in row 1"},
		{"text in the label", "age,pain,ill\n1,1,yes\n", "ill: the value in 1 row is not a number (line 2)"},
		{"open quote", "age,pain,ill\n1,\"1,0\n1,1,0\n", "line 2: a quote is opened and never closed"},
		{"too many rows", "age,pain,ill\n" + strings.Repeat("1,1,0\n", 101), "there are 101 complete rows, but the task's max_rows " +
			"is 100"},
	}
	task := parseSmall(t)
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			data, _, err := task.ReadTable(strings.NewReader(c.table), "t.csv")
			if err == nil || !strings.HasPrefix(err.Error(), "read table t.csv") || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v, want %s", err, c.want)
			}
			if data != nil {
				t.Error("a data set beside an error")
			}
		})
	}
}

// TestHospitalsOwnTable reads a task's table with the hospital's own names, units and words, as for questions.
func TestHospitalsOwnTable(t *testing.T) {
	task := parseSmall(t)
	m := must[*table.Mapping](t)(table.ParseMapping([]byte("column.age = '`Alter (Monate)` / 12'\ncolumn.ill = 'krank'\nrecode.ill " +
		"= { ja = 1, nein = 0 }\n")))
	m.File = filepath.Join(t.TempDir(), "t.csv")
	require.NoError(t, os.WriteFile(m.File, []byte("Alter (Monate);krank;pain\n600;ja;1\n66,0;nein;3\n"), 0o600))
	data, _, err := task.Read(t.Context(), m)
	require.NoError(t, err)
	if !slices.Equal(data.X, []float64{50, 0, 0, 5.5, 0, 1}) || !slices.Equal(data.Y, []float64{1, 0}) {
		t.Errorf("%+v", data)
	}
	words := must[*Task](t)(ParseTask("small.toml", []byte(strings.Replace(small, "ill > 0", "ill == yes", 1))))
	data, _, err = words.ReadTable(strings.NewReader("age,pain,ill\n1,1,yes\n2,1,no\n"), "t.csv")
	if err != nil || !slices.Equal(data.Y, []float64{1, 0}) {
		t.Errorf("%+v, %v", data, err)
	}
}

func TestReadTableWithoutHeader(t *testing.T) {
	text := strings.Replace(small, "header = true", `columns = ["ill", "age", "pain"]`, 1)
	task := must[*Task](t)(ParseTask("small.toml", []byte(text)))
	data, report, err := task.ReadTable(strings.NewReader("1,50,2\n"), "t.csv")
	if err != nil || report.Rows != 1 || !slices.Equal(data.X, []float64{50, 1, 0}) || !slices.Equal(data.Y, []float64{1}) {
		t.Errorf("read %+v, %+v, %v", data, report, err)
	}
	_, _, err = task.ReadTable(strings.NewReader(""), "t.csv")
	checkError(t, err, "read table t.csv: it is empty")
}

// A table with no rows or one class is no error.
func TestTablesWithoutUsableRows(t *testing.T) {
	task := parseSmall(t)
	for _, table := range []string{"age,pain,ill\n", "age,pain,ill\n?,1,0\n"} {
		data, _, err := task.ReadTable(strings.NewReader(table), "t.csv")
		if err != nil || data.Rows() != 0 {
			t.Errorf("%q: %v rows, %v", table, data.Rows(), err)
		}
	}
}

func TestReadTableFile(t *testing.T) {
	task := parseSmall(t)
	name := filepath.Join(t.TempDir(), "t.csv")
	_, _, err := task.ReadTableFile(name)
	if !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
	require.NoError(t, os.WriteFile(name, []byte("age,pain,ill\n1,9,0\n"), 0o600))
	_, _, err = task.ReadTableFile(name)
	if want := "pain: the value in 1 row is not a level (line 2)"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestReadTableReportsReadErrors(t *testing.T) {
	broken := io.MultiReader(strings.NewReader("age,pain,ill\n1,1,0\n"), brokenReader{})
	_, _, err := parseSmall(t).ReadTable(broken, "t.csv")
	checkError(t, err, "read table t.csv: the disk is on fire")
}

type brokenReader struct{}

func (brokenReader) Read([]byte) (int, error) { return 0, errors.New("the disk is on fire") }

func TestReadTableRefusesATaskThatIsNotValid(t *testing.T) {
	_, _, err := new(Task).ReadTable(strings.NewReader("1"), "t.csv")
	checkError(t, err, `read table t.csv: task: task name: "" has 0 characters; use 1 to 64`)
}

// The tables of heart have 303, 261, 46 and 130 rows, 383 of 740 positive, and 13 features.
func TestHeartCounts(t *testing.T) {
	dir := realdata.Of(t, "heart")
	hospitals, err := embedded(t, "heart").Load(dir, 0, 0)
	require.NoError(t, err)
	want := []struct {
		name   string
		report Report
		rows   int
	}{
		{"cleveland", Report{Rows: 303, Dropped: 0}, 303}, {"hungarian", Report{Rows: 294, Dropped: 33}, 261},
		{"switzerland", Report{Rows: 123, Dropped: 77}, 46}, {"va", Report{Rows: 200, Dropped: 70}, 130},
	}
	rows := 0
	positive := 0.0
	for i, h := range hospitals {
		if h.Name != want[i].name || h.Report != want[i].report || h.Data.Rows() != want[i].rows {
			t.Errorf("hospital %s: %+v, %d rows; want %+v", h.Name, h.Report, h.Data.Rows(), want[i])
		}
		if len(h.Data.X) != 13*h.Data.Rows() {
			t.Errorf("hospital %s: %d values for %d rows of 13 features", h.Name, len(h.Data.X), h.Data.Rows())
		}
		rows += h.Data.Rows()
		for _, y := range h.Data.Y {
			positive += y
		}
	}
	if rows != 740 || positive != 383 {
		t.Errorf("%v of %d positive, want 383 of 740", positive, rows)
	}
	// The line in processed.cleveland.data is 67.0,1.0,4.0,160.0,286.0,0.0,2.0,108.0,1.0,1.5,2.0,3.0,3.0,2.
	if got, want := hospitals[0].Data.Row(1), []float64{67, 1, 0, 0, 1, 160, 286, 0, 0, 1, 108, 1, 1.5}; !slices.Equal(got, want) {
		t.Errorf("second row %v, want %v", got, want)
	}
}

func TestPimaCounts(t *testing.T) {
	dir := realdata.Of(t, "pima")
	task := embedded(t, "pima")
	data, report, err := task.ReadTableFile(filepath.Join(dir, "pima.csv"))
	if err != nil || report != (Report{Rows: 768, Dropped: 44}) || data.Rows() != 724 {
		t.Errorf("%+v, %d rows, %v; want 724 of 768", report, data.Rows(), err)
	}
	// With all eight columns, 392 rows remain.
	for _, column := range []string{"insulin", "skin_thickness"} {
		task.Features = append(task.Features, Feature{
			Column:  column,
			Kind:    Number,
			Min:     1,
			Max:     1000,
			Missing: []string{"0"},
		})
	}
	data, _, err = task.ReadTableFile(filepath.Join(dir, "pima.csv"))
	if err != nil || data.Rows() != 392 {
		t.Errorf("with insulin and skin_thickness %d rows, %v; want 392", data.Rows(), err)
	}
}

// FuzzReadTable checks that accepted values keep what the task promises.
func FuzzReadTable(f *testing.F) {
	task := parseSmall(f)
	f.Add([]byte("age,pain,ill\n1,1,0\n"))
	f.Add([]byte("\ufeffill,pain,age\r\n1,\"2\",?\r\n"))
	f.Add([]byte("age,pain,ill\n\"1\n,1,0\n"))
	f.Fuzz(func(t *testing.T, table []byte) {
		data, report, err := task.ReadTable(bytes.NewReader(table), "fuzz")
		if err != nil {
			if data != nil {
				t.Error("a data set beside an error")
			}
			return
		}
		if data.Rows() != report.Rows-report.Dropped || len(data.X) != 3*data.Rows() {
			t.Errorf("%+v, %d rows, %d values", report, data.Rows(), len(data.X))
		}
		for i := range data.Rows() {
			row := data.Row(i)
			if !(row[0] >= 0 && row[0] <= 120) || !(row[1]+row[2] <= 1) || data.Y[i] != 0 && data.Y[i] != 1 {
				t.Errorf("row %v, label %v", row, data.Y[i])
			}
		}
	})
}

// TestRowsOfPublicData checks the rows behind the poster's figures and published studies, to the bit, and each patient's
// identity.
func TestRowsOfPublicData(t *testing.T) {
	for task, want := range map[string]string{
		"heart":       "1808e52d88fef9aa",
		"pima":        "e5156540952d3c0c",
		"diabetes442": "1f50aa168af25ba5",
	} {
		hospitals, err := embedded(t, task).Load(realdata.Of(t, task), 0, 1)
		require.NoError(t, err)
		sum := sha256.New()
		for _, h := range hospitals {
			require.NoError(t, binary.Write(sum, binary.BigEndian, h.Data.X))
			require.NoError(t, binary.Write(sum, binary.BigEndian, h.Data.Y))
			require.NoError(t, binary.Write(sum, binary.BigEndian, h.Data.Patients))
		}
		if got := fmt.Sprintf("%x", sum.Sum(nil)[:8]); got != want {
			t.Errorf("%s: %s, want %s", task, got, want)
		}
	}
}
