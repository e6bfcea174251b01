package table

import (
	"bytes"
	"encoding/csv"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"unicode/utf8"
)

// FuzzScanner checks that the scanner reads the same cells as encoding/csv, where that finds no error.
func FuzzScanner(f *testing.F) {
	for _, text := range []string{"a,b\n1,2\n", "a,\"b\"\"c\nd\",e\r\n,,\n", "\"a\"", "a,b\r\n\r\nc", "\"\",x", "\"", "a\"b,c\n"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		reader := csv.NewReader(bytes.NewReader([]byte(text)))
		reader.FieldsPerRecord = -1
		want, err := reader.ReadAll()
		var got [][]string
		scan := &scanner{data: []byte(text), separator: ',', line: 1}
		for {
			_, scanErr := scan.next()
			if scanErr != nil {
				break
			}
			row := []string{}
			for _, cell := range scan.cells {
				row = append(row, string(cell))
			}
			if !slices.Equal(row, []string{""}) {
				got = append(got, row)
			}
		}
		if err != nil || bytes.Contains([]byte(text), []byte("\r")) { // it knows no line end but \n
			return
		}
		want = slices.DeleteFunc(want, func(row []string) bool { return slices.Equal(row, []string{""}) })
		if !slices.EqualFunc(got, want, slices.Equal[[]string]) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	})
}

// FuzzNumber checks that plain numbers have the same bits as with strconv.
func FuzzNumber(f *testing.F) {
	for _, text := range []string{"1", "-0.5", "1,234.5", "1.234,5", "1e3", "12345678901234567890", ".", "-", "0x1p3", "1'000",
		"31.05.2026"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		x, ok := parseNumber([]byte(text), '.')
		want, err := strconv.ParseFloat(text, 64)
		digits := text != "" && !bytes.ContainsFunc([]byte(text), func(r rune) bool { return (r < '0' || r > '9') && r != '.' && r != '-' })
		if digits && err == nil && (!ok || math.Float64bits(x) != math.Float64bits(want)) {
			t.Errorf("%q: %v, %v, want %v", text, x, ok, want)
		}
		if ok && (math.IsNaN(x) || math.IsInf(x, 0)) {
			t.Errorf("%q: %v", text, x)
		}
		parseNumber([]byte(text), ',')
		if d, ok := splitDate([]byte(text)); ok {
			d.days(dayFirst)
		}
		if short, ok := plainDecimal(text, '.'); ok && !sameText(short, text) {
			t.Errorf("%q is not the same as %q", short, text)
		}
	})
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("\xff\xfea\x00"), "")
	f.Add([]byte("M\xfcller"), "")
	f.Add([]byte("\xef\xbb\xbfx"), "utf-8")
	f.Add([]byte("x"), "shift_jis")
	f.Fuzz(func(t *testing.T, data []byte, encoding string) {
		if text, err := decode(data, encoding); err == nil && !utf8.Valid(text) {
			t.Errorf("%q as %q is no UTF-8: %q", data, encoding, text)
		}
	})
}

// FuzzRead checks that any three files lead to an error, or to a table with as many values as rows.
func FuzzRead(f *testing.F) {
	f.Add("[variable]\nx = { range = [0, 20], step = 0.1 }\ny = { levels = ['a', 'b'], value = 'x > z' }\n[population]\np = 'x > 3'",
		"column.x = 'a*2'\nrecode.x = { b = '' }", "a;b;z\n1,5;2;3\n")
	f.Add("[variable]\nx = { range = [2000-01-01, 2030-01-01] }", "dates = 'dd/mm/yyyy'\ncolumns = ['x']", "sep=,\n05/07/2024\n")
	f.Add("[variable]\nx = { levels = ['no', 'yes'], codes = [0, 1], missing = [9] }", "missing = ['-']", "x\n1\n0\n9\n-\n")
	f.Fuzz(func(t *testing.T, dictionary, mapping, text string) {
		d, err := ParseDictionary([]byte(dictionary))
		if err != nil {
			return
		}
		m, err := ParseMapping([]byte(mapping))
		if err != nil {
			return
		}
		table, report, err := Read([]byte(text), m, d)
		if err != nil {
			return
		}
		_ = report.Text(true)
		for _, v := range d.Variables {
			column := table.Columns[v.Name]
			if len(column) != table.Rows {
				t.Fatalf("%s has %d values in %d rows", v.Name, len(column), table.Rows)
			}
			for _, x := range column {
				inside := x >= v.Range[0] && x <= v.Range[1]
				if v.Levels != nil {
					inside = x >= 0 && int(x) < len(v.Levels) && x == math.Trunc(x)
				}
				if !math.IsNaN(x) && !inside {
					t.Fatalf("%s is %v", v.Name, x)
				}
			}
		}
	})
}

// FuzzDescribe checks that a draft can be read again, and fits the table from which it was made.
func FuzzDescribe(f *testing.F) {
	f.Add("a;b;z\n1,5;2;3\n2,5;2;3\n")
	f.Add("Größe (cm),\"x \"\"y\"\"\"\n180,ja\n170,nein\n")
	f.Add("Ηλικία,Пол\n61,м\n47,ж\n")
	f.Add("b\n70010\n7.11\n1e90\n-1e90\n")
	f.Add("a\n5\n5.0\n5.00\n0.1\n1e9\n")
	f.Fuzz(func(t *testing.T, text string) {
		file := filepath.Join(t.TempDir(), "ward.csv")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		draft, err := Describe(t.Context(), &Mapping{File: file}, nil)
		if err != nil {
			return
		}
		d, err := ParseDictionary([]byte(draft.Dictionary))
		if err != nil {
			t.Fatalf("%v\n%s", err, draft.Dictionary)
		}
		m, err := ParseMapping([]byte(draft.Table))
		if err != nil {
			t.Fatalf("%v\n%s", err, draft.Table)
		}
		if _, _, err := Read([]byte(text), m, d); err != nil {
			t.Fatal(err)
		}
	})
}

// sameText reports whether two texts are equal, or plain decimals of one value, such as "1" and "1.0". "20" and "2E1", which is a
// ward, differ, and so do "042" and "0042".
func sameText(a, b string) bool {
	if a == b {
		return true
	}
	if isCode(a) && isCode(b) {
		return false
	}
	x, ok := plainDecimal(a, '.')
	y, too := plainDecimal(b, '.')
	return ok && too && x == y
}
