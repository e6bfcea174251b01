package analysis

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"testing"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/optimiser"
	"consilium/model/table"
)

// large is a hospital's table of so many rows and 50 columns: 46 numbers x1, x2, … of which some decide
// who has the event, how many there are and when; sex, arm, event and days.
func large(rows int) *table.Table {
	d := &table.Dictionary{Variables: []table.Variable{levels("sex", "female", "male"), levels("arm", "usual", "new"),
		levels("event", "no", "yes"), numeric("days", 0, 4000, 1)}}
	for j := range 46 {
		d.Variables = append(d.Variables, numeric(fmt.Sprintf("x%d", j+1), -10, 10, 0))
	}
	t := &table.Table{Dictionary: d, Rows: rows, Columns: map[string][]float64{}}
	random := rand.New(rand.NewPCG(1, 2))
	for _, v := range d.Variables {
		t.Columns[v.Name] = make([]float64, rows)
	}
	for i := range rows {
		for _, v := range d.Variables[4:] {
			t.Columns[v.Name][i] = random.NormFloat64()
		}
		t.Columns["sex"][i] = float64(random.IntN(2))
		t.Columns["arm"][i] = float64(random.IntN(2))
		risk := t.Columns["x1"][i]/2 - t.Columns["x2"][i]/4 + t.Columns["sex"][i]/2 - 1
		t.Columns["event"][i] = num.Indicator(random.Float64() < 1/(1+math.Exp(-risk)))
		if i%10 == 0 {
			t.Columns["x3"][i] = math.NaN()
		}
		t.Columns["days"][i] = math.Floor(min(4000, 1000*random.ExpFloat64()*math.Exp(-risk)))
	}
	return t
}

// bigQuestions are asked of such tables, with ten coefficients each.
var bigQuestions = []string{
	"glm(event ~ x1 + x2 + x3 + x4 + x5 + x6 + x7 + sex + arm, binomial)",
	"glm(event ~ x1 + x2 + x3 + x4 + x5 + x6 + x7 + x8 + sex + arm + strata(hospital), binomial)",
	"coxph(Surv(days, event) ~ x1 + x2 + x3 + x4 + x5 + x6 + x7 + x8 + sex + arm + strata(hospital))",
}

// BenchmarkRound is one hospital's part of a round of Newton's method, of 10⁶ rows × 50 columns. MiB is
// the memory that the program has from the system at the end, the table's 381 included.
func BenchmarkRound(b *testing.B) {
	rows := large(1_000_000)
	for i, name := range []string{"glm", "glm-strata", "coxph"} {
		q := question(b, bigQuestions[i], Context{Dictionary: rows.Dictionary})
		known := Known{}
		for known["loss"] == nil && known["model/loss"] == nil { // until the search has begun
			var err error
			if known, err = q.Take(known, scaled(q.Add(known, rows))); err != nil {
				b.Fatal(err)
			}
		}
		b.Run(name, func(b *testing.B) {
			start := processor.Time()
			for b.Loop() {
				q.Add(known, rows)
			}
			b.ReportMetric((processor.Time()-start).Seconds()/float64(b.N), "cpu-s/op")
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			b.ReportMetric(float64(m.Sys)/(1<<20), "MiB")
		})
	}
	runtime.KeepAlive(rows)
}

// BenchmarkNetworkRound measures what a node computes for a round of nnet on 100,000 patients: its update, and the evaluations that it
// shows to its own people. kept-MiB is the memory that stays in use between rounds, beside the table.
func BenchmarkNetworkRound(b *testing.B) {
	const call = "nnet(event ~ sex + arm + x1 + x2 + x3 + x4 + x5 + x6 + x7 + x8, hidden = 8, rounds = 1000)"
	rows := large(100_000)
	rows.HeldBack = make([]bool, rows.Rows)
	for i := 0; i < rows.Rows; i += 3 {
		rows.HeldBack[i] = true
	}

	for _, cached := range []bool{false, true} {
		b.Run(fmt.Sprint("cached=", cached), func(b *testing.B) {
			before := liveMiB()
			all := Together{question(b, call, Context{Dictionary: rows.Dictionary, Carry: true})}
			if cached {
				all = all.Cached(rows)
			}

			known := Known{}
			round := func() {
				all.EvaluateHere(known, rows)
				all.Right(known, rows)

				var err error
				known, err = all.TakeOver(known, scaled(all.Add(optimiser.CarryAt(known, 1), rows)), []int{1, 2, 3})
				require.NoError(b, err)
			}
			for all.Next(known) > 0 && all.TrainingRound(known) < 2 {
				round()
			}

			b.ReportAllocs()
			start := processor.Time()
			for b.Loop() {
				round()
			}
			b.ReportMetric((processor.Time()-start).Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(liveMiB()-before, "kept-MiB")
			if all.TrainingRound(known) == 0 {
				b.Fatal("the training ended before the benchmark")
			}
		})
	}
}

func liveMiB() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc) / (1 << 20)
}
