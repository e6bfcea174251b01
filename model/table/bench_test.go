package table

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/base/processor"
)

// export invents a table of 50 columns: 30 numbers with decimals, 10 whole, 5 categories, 5 dates.
func export(rows int) ([]byte, *Dictionary) {
	dictionary := "[variable]\n"
	var names []string
	for i := range 50 {
		name := fmt.Sprint("v", i)
		names = append(names, name)
		switch {
		case i < 40:
			dictionary += name + " = { range = [0, 250], step = 0.1 }\n"
		case i < 45:
			dictionary += name + " = { levels = ['no', 'yes', 'other'] }\n"
		default:
			dictionary += name + " = { range = [2000-01-01, 2030-01-01] }\n"
		}
	}
	random := rand.New(rand.NewPCG(1, 1))
	text := bytes.NewBuffer(make([]byte, 0, 300*rows))
	text.WriteString(strings.Join(names, ";"))
	var cell []byte
	for range rows {
		for i := range 50 {
			cell = cell[:0]
			switch {
			case random.IntN(50) == 0:
			case i < 30:
				cell = strconv.AppendInt(cell, random.Int64N(200), 10)
				cell = append(cell, ',', byte('0'+random.IntN(10)))
			case i < 40:
				cell = strconv.AppendInt(cell, random.Int64N(100), 10)
			case i < 45:
				cell = append(cell, []string{"no", "yes", "other"}[random.IntN(3)]...)
			default:
				cell = fmt.Appendf(cell, "%02d.%02d.20%02d", 1+random.IntN(28), 1+random.IntN(12), 10+random.IntN(15))
			}
			text.WriteByte("\n;"[min(i, 1)])
			text.Write(cell)
		}
	}
	d, err := ParseDictionary([]byte(dictionary))
	if err != nil {
		panic(err)
	}
	return text.Bytes(), d
}

// BenchmarkRead reads and checks a million rows of fifty columns. MiB is the memory that the program holds at the end, including
// the file's text.
func BenchmarkRead(b *testing.B) {
	text, d := export(1_000_000)
	b.SetBytes(int64(len(text)))
	start := processor.Time()
	for b.Loop() {
		t, r, err := Read(text, &Mapping{File: "export.csv"}, d)
		if err != nil || r.Err() != nil || t.Rows != 1_000_000 {
			b.Fatal(err, r.Err())
		}
	}
	b.ReportMetric((processor.Time()-start).Seconds()/float64(b.N), "cpu-s/op")
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	b.ReportMetric(float64(m.Sys)/(1<<20), "MiB")
}

// BenchmarkDescribe drafts the dictionary of a million rows of twenty columns. At 7e290bb it took 7.9 s of a processor.
func BenchmarkDescribe(b *testing.B) {
	text, _ := export(1_000_000)
	lines := bytes.Split(text, []byte("\n"))
	for i, line := range lines {
		cells := bytes.Split(line, []byte(";"))
		lines[i] = bytes.Join(slices.Concat(cells[22:34], cells[40:48]), []byte(";"))
	}
	file := filepath.Join(b.TempDir(), "export.csv")
	if err := os.WriteFile(file, bytes.Join(lines, []byte("\n")), 0o600); err != nil {
		b.Fatal(err)
	}
	start := processor.Time()
	for b.Loop() {
		draft, err := Describe(b.Context(), &Mapping{File: file}, nil)
		if err != nil || draft.Report.Rows != 1_000_000 || len(draft.LeftOut) > 0 {
			b.Fatal(err, draft)
		}
	}
	b.ReportMetric((processor.Time()-start).Seconds()/float64(b.N), "cpu-s/op")
}
