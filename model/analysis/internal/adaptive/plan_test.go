package adaptive

import (
	"math"
	"math/rand/v2"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/test/require"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// A restored home is charged by the stored state alone, so that must show which stages were skipped.
func TestAStoredFitKnowsWhatItsSumsHaveCost(t *testing.T) {
	number := &table.Variable{Name: "a", Range: table.NoRange}
	flag := &table.Variable{Name: "b", Levels: []string{"no", "yes"}}
	totals := map[int]bool{}

	for _, c := range []struct {
		input    *table.Variable
		bend     float64
		patients int
	}{{number, 0, 400}, {number, 3, 400}, {flag, 0, 400}, {number, 0, 3}} {
		p := Problem{Outcome: &table.Variable{Name: "y", Levels: flag.Levels}, Classes: 2, Curves: 4, Revision: Revision}
		p.Inputs = []*table.Variable{c.input}
		random := rand.New(rand.NewPCG(1, 1))
		rows := &table.Table{Dictionary: &table.Dictionary{Variables: []table.Variable{*c.input}}, Rows: c.patients, Columns: map[string][]float64{}}
		for range rows.Rows {
			a := random.NormFloat64()
			isEvent := c.bend*(a*a-1) > random.NormFloat64()
			for name, x := range map[string]float64{"a": a, "b": num.Indicator(a > 0), "y": num.Indicator(isEvent)} {
				rows.Columns[name] = append(rows.Columns[name], x)
			}
		}

		paid := 0.0
		for f := (Fit{Problem: p, Number: 1}); !f.Done(); {
			paid += p.Share(f.Number)
			if f.Nominates() {
				f = f.WithLevels(nil)
			} else {
				sum := f.Next()
				total := make([]float64, sum.Length)
				sum.EachPatient(rows, func(vector []float64) { floats.Add(total, vector) })
				f = sum.Learn(total, 1, Attendance{Hospitals: 1, IsWhole: true})
			}

			stored, err := p.Load(f.StoreIn(engine.State{}))
			require.NoError(t, err)
			if !(math.Abs(stored.Spent()-paid) <= 1e-9) {
				t.Fatalf("%+v: before sum %d the fit has spent %v, want %v", c, f.Number, stored.Spent(), paid)
			}
		}
		totals[int(math.Round(100*paid))] = true
	}
	if len(totals) != 4 {
		t.Errorf("the fits have spent %v percent, want four ways of skipping", totals)
	}
}
