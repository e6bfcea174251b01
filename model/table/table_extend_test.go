package table

import (
	"math"
	"slices"
	"strings"
	"testing"
)

// extend adds a column with a value for each patient's row.
func extend(data []byte, m *Mapping, name string, values []float64) ([]byte, error) {
	s, err := newSheet(data, m)
	if err != nil {
		return nil, err
	}
	return newLayout(data, s, m, notARow, func(visited int) int { return visited }).Extend(NewColumn{Name: name, Values: values})
}

func TestExtend(t *testing.T) {
	nan := math.NaN()
	for _, c := range []struct {
		text   string
		want   string
		values []float64
	}{
		{"age,sex\n61,m\n\n62,w\n", "age,sex,prediction\n61,m,0.123457\n62,w,\n", []float64{0.123456789, nan}},
		{"sep=;\r\nage;name\r\n61,5;\"a; \"\"b\"\"\"\r\n", "age;name;prediction\r\n61,5;\"a; \"\"b\"\"\";0,5\r\n", []float64{0.5}},
		{"\ufeffage\tsex\n61\n", "\ufeffage\tsex\tprediction\n61\t\t0.00001\n", []float64{1e-5}},
	} {
		got, err := extend([]byte(c.text), &Mapping{}, "prediction", c.values)
		if err != nil || string(got) != c.want {
			t.Errorf("%q: %q, %v, want %q", c.text, got, err, c.want)
		}
	}
	got, err := extend([]byte("Gr\xf6\xdfe;p\n180;1.5\n"), &Mapping{Encoding: "windows-1252"}, "p", []float64{1234567})
	if err != nil || string(got) != "\ufeffGröße;p;p_2\n180;1.5;1234570\n" {
		t.Errorf("in windows-1252: %q, %v", got, err)
	}
	if got, err := extend([]byte("61,m\n"), &Mapping{
		Columns: []string{"age", "sex"},
		Decimal: ",",
	}, "p", []float64{0.5}); err != nil || string(got) != "age,sex,p\n61,m,\"0,5\"\n" {
		t.Errorf("without names: %q, %v", got, err)
	}
	_, err = extend([]byte("age\n61\n"), &Mapping{}, "p", nil)
	if want := "0 values for 1 row"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// FuzzExtend checks that all rows keep their order and cells, and have the new one.
func FuzzExtend(f *testing.F) {
	f.Add("a;b\n1,5;2\n\n;\n\"x\n\"\"y\";3\n")
	f.Add("title\na,b,\n1,\" 2\",,\na,b,\n3\n")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := newSheet([]byte(text), &Mapping{})
		if err != nil {
			return
		}
		plain := func(cell []byte) string { return strings.ReplaceAll(string(cell), "\r", "") }
		want := [][]string{s.names}
		rows, err := s.eachPatientRow(func(_ int, cells [][]byte) {
			row := make([]string, len(s.names))
			for i := range row {
				row[i] = plain(cells[i])
			}
			want = append(want, row)
		}, nil)
		if err != nil {
			return
		}
		extended, err := extend([]byte(text), &Mapping{}, "p", slices.Repeat([]float64{7}, rows))
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		scan := &scanner{data: []byte(strings.TrimPrefix(string(extended), "\ufeff")), separator: s.separator, line: 1}
		for i, row := range want {
			if _, err := scan.next(); err != nil {
				t.Fatalf("%q: row %d of %q: %v", text, i, extended, err)
			}
			for j, cell := range row {
				if got := plain(scan.cells[j]); got != strings.ReplaceAll(cell, "\r", "") {
					t.Fatalf("%q: row %d of %q has %q, want %q", text, i, extended, got, cell)
				}
			}
			if last := string(scan.cells[len(row)]); i > 0 && last != "7" {
				t.Fatalf("%q: row %d of %q ends with %q", text, i, extended, last)
			}
		}
	})
}
