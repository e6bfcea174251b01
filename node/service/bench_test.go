package service

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// wide is a table of 180,000 patients and 20 columns, and a study that asks about all of these.
func wide(b *testing.B) (file, dictionary, study string) {
	var names []string
	dictionary = "[variable]\n"
	for i := range 20 {
		names = append(names, fmt.Sprint("v", i))
		if i%4 == 3 {
			dictionary += names[i] + " = { levels = ['no', 'yes'] }\n"
		} else {
			dictionary += names[i] + " = { range = [0, 250], step = 0.1 }\n"
		}
	}
	random := rand.New(rand.NewPCG(1, 1))
	var text strings.Builder
	text.WriteString(strings.Join(names, ",") + "\n")
	for range 180_000 {
		for i := range 20 {
			if i > 0 {
				text.WriteByte(',')
			}
			if i%4 == 3 {
				text.WriteString([]string{"no", "yes"}[random.IntN(2)])
			} else {
				fmt.Fprintf(&text, "%d.%d", random.IntN(250), random.IntN(10))
			}
		}
		text.WriteByte('\n')
	}
	file = filepath.Join(b.TempDir(), "wide.csv")
	require.NoError(b, os.WriteFile(file, []byte(text.String()), 0o600))
	study = "dictionary = \"d.toml\"\n[analysis]\nAll = \"table1(" + strings.Join(names[:19], " + ") + " ~ v19)\"\n"
	return file, dictionary, study
}

// BenchmarkPropose measures the processor time of `study propose` beside that of `data check` on the same file, which
// reads it once: it is to be 1.2 times that at most.
func BenchmarkPropose(b *testing.B) {
	file, text, study := wide(b)
	b.Run("check", func(b *testing.B) {
		d, err := table.ParseDictionary([]byte(text))
		require.NoError(b, err)
		start := processor.Time()
		for b.Loop() {
			_, _, err := table.Open(b.Context(), &table.Mapping{File: file}, d)
			require.NoError(b, err)
		}
		b.ReportMetric((processor.Time()-start).Seconds()/float64(b.N), "cpu-s/op")
	})
	b.Run("propose", func(b *testing.B) {
		f := newRealFederation(b, 4)
		_, err := tables.Add(b.Context(), f.Homes[0], file)
		require.NoError(b, err)
		start := processor.Time()
		n := 0
		for b.Loop() {
			n++
			files := map[string][]byte{proposal.StudyFile: []byte(fmt.Sprintf("name = \"study-%d\"\n%s", n, study)), "d.toml": []byte(text)}
			_, err := NewClient(f.Homes[0]).Propose(b.Context(), Wanted{Files: files})
			require.NoError(b, err)
		}
		b.ReportMetric((processor.Time()-start).Seconds()/float64(b.N), "cpu-s/op")
	})
}
