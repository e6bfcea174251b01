package analysis

import (
	"runtime"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/model/analysis/internal/num"
)

// TestAnyNumberOfProcessors: a hospital's part has the same bits on any number of processors, although
// they share its patients.
func TestAnyNumberOfProcessors(t *testing.T) {
	long.SkipIfShort(t)

	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	rows := large(2*num.BlockRows + 100)
	for _, text := range bigQuestions {
		q := question(t, text, Context{Dictionary: rows.Dictionary})
		known := Known{}
		for q.Next(known) > 0 {
			runtime.GOMAXPROCS(1)
			alone := q.Add(known, rows)
			runtime.GOMAXPROCS(7)
			if !slices.Equal(alone, q.Add(known, rows)) {
				t.Fatalf("%s: seven processors have another part than one", text)
			}
			var err error
			if known, err = q.Take(known, scaled(alone)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// scaled is the sum of three hospitals with the same patients.
func scaled(part []float64) []float64 {
	sum := slices.Clone(part)
	for i := range sum {
		sum[i] *= 3
	}
	return sum
}
