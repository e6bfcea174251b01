package table

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"consilium/internal/test/require"
)

// together reads tables without a dictionary. texts has the text of each.
func together(t *testing.T, texts ...string) (*Dictionary, []*Table, []*Report, []LeftOut) {
	t.Helper()
	var mappings []*Mapping
	for i, text := range texts {
		m := &Mapping{File: filepath.Join(t.TempDir(), string(rune('a'+i))+".csv")}
		require.NoError(t, os.WriteFile(m.File, []byte(text), 0o600))
		mappings = append(mappings, m)
	}
	d, tables, reports, left, err := Together(t.Context(), mappings, nil)
	require.NoError(t, err)
	return d, tables, reports, left
}

// rows returns a header, and below it the same cells again and again.
func rows(header string, cells ...string) string {
	return header + strings.Repeat("\n"+strings.Join(cells, "\n"), 6) + "\n"
}

// TestTableWithoutDictionary checks that tables are read as their senders mean them. x is the first three values, or the levels.
func TestTableWithoutDictionary(t *testing.T) {
	for name, c := range map[string]struct{ text, want, noted string }{
		"a dose of 0":             {rows("x,y", "0,1", "20,2", "40,3", "80,4"), "0 20 40", "x"},
		"no pain":                 {rows("x,y", "None,1", "Mild,2", "Severe,3"), "[Mild None Severe]", ""},
		"wards":                   {rows("x,y", "01,1", "02,2", "2E1,3"), "[01 02 2E1]", ""},
		"levels in other letters": {rows("x,y", "Yes,1", "yes,2", "yes,2", "no,3"), "[no yes]", ""},
		"a date of SAS":           {rows("x,y", "05JAN2024,1", "06feb2024,2"), "19727 19759 19727", ""},
		"a date of HL7":           {rows("x,y", "20240105081500,1", "202402061200,2"), "19727 19759 19727", "times of the day"},
		"a date in words":         {rows("x;y", "5 Jan 2024;1", "Feb 6, 2024;2", "7. März 2024;3"), "19727 19759 19789", ""},
		"no end":                  {rows("x,y", "2024-01-05,1", "9999-12-31,2", "0000-00-00,3"), "19727 NaN NaN", ""},
		"a minus of Unicode":      {rows("x,y", "\u22121.5,1", "2.5,2", "0.5,3"), "-1.5 2.5 0.5", ""},
		"pH":                      {rows("x;y", "7.380;1", "7.412;2", "7.295;3"), "7.38 7.412 7.295", `decimal = "."`},
		"thousands":               {rows("x;y", "7.800;1", "12.300;2", "950;3"), "7800 12300 950", `decimal = ","`},
		"a cell of Excel":         {rows("x,y", "1.5,1", "2.5,2", "3.5,3", "4.5,4") + "#DIV/0!,1\n", "1.5 2.5 3.5", ""},
		"older than 89":           {rows("x,y", "61,1", "72,1", "83,1", "54,1") + "> 89,1\n", "61 72 83", "is not a number"},
		"a row of units":          {"x,y\nyears,\n" + rows("", "61,a", "72,b", "83,a")[1:], "61 72 83", "line 2 is left out"},
		"a row of dashes": {"x|y\n---|---\n" + rows("", "61|a", "72|b", "83|a")[1:] + "(18 rows)\n", "61 72 83",
			"line 2 is left out"},
		"names of rows": {"\"x\" \"y\"\n" + rows("", `"1" 61 "a"`, `"2" 72 "b"`, `"3" 83 "a"`)[1:], "61 72 83",
			"names of the rows"},
		"the end of DOS":    {rows("x,y", "61,a", "72,b", "83,a") + "\x1a", "61 72 83", ""},
		"percent signs":     {rows("x,y", "36%,a", "41%,b", "52%,a", "61%,a", "7%,a", "8%,a"), "36 41 52", ""},
		"a weight at birth": {"birth_weight,y\n" + rows("", "3200,a", "2900,b", "3100,a")[1:], "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			d, tables, reports, left := together(t, c.text)
			if c.want == "" {
				if d.Find("birth_weight") == nil {
					t.Error(left)
				}
				return
			}
			x := d.Find("x")
			if x == nil {
				t.Fatal(left)
			}
			got := fmt.Sprint(x.Levels)
			if x.Levels == nil {
				got = strings.Trim(fmt.Sprint(tables[0].Columns["x"][:3]), "[]")
			}
			if notes := strings.Join(reports[0].Notes(nil), "\n"); got != c.want || !strings.Contains(notes, c.noted) {
				t.Errorf("%s, want %s\n%s", got, c.want, notes)
			}
		})
	}
}

// TestTablesThatDiffer checks that a question about common columns is answered, whatever other columns the tables have.
func TestTablesThatDiffer(t *testing.T) {
	d, tables, _, left := together(t, rows("Age,score,bmi,sex", "61,0,20.5,f", "72,1,21.5,m"), rows("age;score;sex", "50;6;f", "40;3;0"))
	if age := d.Find("Age"); age == nil || tables[1].Columns["Age"][1] != 40 {
		t.Error(d.Variables)
	}
	if score := d.Find("score"); score == nil || score.Levels != nil {
		t.Errorf("%+v", score)
	}
	if said := fmt.Sprint(left); d.Find("bmi") != nil || !strings.Contains(said, "bmi there is no such column in b.csv") {
		t.Error(said)
	}
}

// TestOneTableInManyFiles reads the same patients from files of different formats.
func TestOneTableInManyFiles(t *testing.T) {
	plain := rows("age,admitted,bmi,note", "61,2024-01-05,20.5,a", "72,2024-02-29,,b", "83,2023-12-31,33.125,a")
	book := excelize.NewFile()
	require.NoError(t, book.SetSheetRow("Sheet1", "A1", &[]any{"Export", "of today"}))
	index, err := book.NewSheet("Patients")
	require.NoError(t, err)
	style, err := book.NewStyle(&excelize.Style{NumFmt: 14})
	require.NoError(t, err)
	for i, line := range strings.Split(strings.TrimSpace(plain), "\n") {
		for j, cell := range strings.Split(line, ",") {
			at, _ := excelize.CoordinatesToCellName(j+1, i+1)
			day, isDate := splitDate([]byte(cell))
			switch x, isNumber := parseNumber([]byte(cell), '.'); {
			case isDate:
				days, _ := day.days(yearFirst)
				require.NoError(t, book.SetCellValue("Patients", at, days+25569))
				require.NoError(t, book.SetCellStyle("Patients", at, at, style))
			case isNumber:
				require.NoError(t, book.SetCellValue("Patients", at, x))
			case cell != "":
				require.NoError(t, book.SetCellValue("Patients", at, cell))
			}
		}
	}
	book.SetActiveSheet(index)
	workbook, err := book.WriteToBuffer()
	require.NoError(t, err)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write([]byte(plain))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	utf16 := "\xff\xfe"
	for _, c := range plain {
		utf16 += string([]byte{byte(c), 0})
	}
	semicolons := strings.NewReplacer(",", ";", ".", ",").Replace(plain)
	want := ""
	for name, text := range map[string]string{"": plain, "semicolons": semicolons, "gzip": packed.String(), "UTF-16": utf16,
		"Excel": workbook.String()} {
		_, tables, _, _ := together(t, text)
		got := string(tables[0].CSV([]string{"age", "admitted", "bmi", "note"}))
		if want == "" {
			_, first, _, _ := together(t, plain)
			want = string(first[0].CSV([]string{"age", "admitted", "bmi", "note"}))
		}
		if got != want {
			t.Errorf("%s:\n%s, want %v", name, got, want)
		}
	}
}

// TestRowsArePatients checks that a patient with several rows is noticed, and that a person says which one counts.
func TestRowsArePatients(t *testing.T) {
	labs := "record_id,crp\n"
	for i := range 30 {
		labs += fmt.Sprintf("%d,%d\n", i/3, i)
	}
	for name, c := range map[string]struct {
		mapping, text, said string
		rows                int
	}{
		"laboratory values": {"", labs, "decide     30 rows are of 10 patients, by column record_id: which row counts?", 30},
		"the first": {"row = 'first'", labs, "noted      30 rows are of 10 patients, by column record_id: the first of each " +
			"counts", 10},
		"the last": {"row = 'last'\npatient = 'record_id'", labs, "the last of each counts", 10},
		"each":     {"row = 'all'", labs, "", 30},
	} {
		got, report := readText(t, "[variable]\ncrp = { range = [0, 100] }", c.mapping, c.text)
		if text := report.Text(false); got.Rows != c.rows || !strings.Contains(text, c.said) {
			t.Errorf("%s: %d rows\n%s", name, got.Rows, text)
		}
		if first := got.Columns["crp"][0]; first != map[string]float64{"the last": 2}[name] {
			t.Errorf("%s: begins with %v", name, first)
		}
	}
}

// endless repeats a text.
type endless string

func (e endless) Read(p []byte) (n int, err error) {
	for n < len(p) {
		n += copy(p[n:], e)
	}
	return n, nil
}

// TestLimits checks that a table larger than any hospital's is refused while it is read, and that the error names the limit.
func TestLimits(t *testing.T) {
	for text, want := range map[string]string{
		"y\n": "more than 5,000,000 lines",
		"y":   "line 1 has more than 1,048,576 bytes",
		"y,":  "line 1 has more than 10,000 columns",
	} {
		if _, err := readAll(endless(text), 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	file := filepath.Join(t.TempDir(), "big.csv")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	require.NoError(t, os.Truncate(file, MostBytes+1)) // sparse
	_, err := (&Mapping{File: file}).Load(t.Context())
	if want := "over the limit of 1 GB"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// TestOtherPrograms checks the error for a file that is not text. It names the program that can turn the file into text.
func TestOtherPrograms(t *testing.T) {
	for begins, want := range map[string]string{
		"$FL3": "SPSS", "<stata_dta>": "Stata", "HEADER RECORD*******LIBRARY": "SAS", "BZh9": "bunzip2", "PAR1": "duckdb",
		"<html><table>": "web page", "{\"age\": 1}": "JSON", "[\n{\"age\": 1}]": "JSON",
		`{"resourceType":"Patient","id":"1"}`: "OMOP and FHIR", `<?xml version="1.0"?><Bundle xmlns="http://hl7.org/fhir">`: "FHIR resources",
	} {
		if _, err := newSheet([]byte(begins+"...."), &Mapping{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", begins, err, want)
		}
	}
}

func TestDescribePointsFromOMOPToAFlatTable(t *testing.T) {
	for header, points := range map[string]bool{"PERSON_ID,GENDER_CONCEPT_ID,YEAR_OF_BIRTH": true, "person_id,gender,born": false} {
		text := header + "\n"
		for i := range 40 {
			text += fmt.Sprintf("%d,%d,%d\n", i+1, 8507+25*(i%2), 1940+i*7%40)
		}
		file := filepath.Join(t.TempDir(), "person.csv")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))

		draft, err := Describe(t.Context(), &Mapping{File: file}, nil)
		require.NoError(t, err)
		if slices.ContainsFunc(draft.Report.Findings, func(f Finding) bool { return f.Hint == flattenAdvice }) != points {
			t.Errorf("%s: %+v", header, draft.Report.Findings)
		}
	}
}
