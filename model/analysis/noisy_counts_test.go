package analysis

import (
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/long"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// TestCountsWithNoise compares tables and curves with noise with the exact ones, over many draws.
func TestCountsWithNoise(t *testing.T) {
	long.SkipIfShort(t)

	d := &table.Dictionary{Variables: []table.Variable{
		{Name: "arm", Range: [2]float64{0, 1}, Levels: []string{"old", "new"}},
		{Name: "pain", Range: [2]float64{0, 2}, Levels: []string{"none", "some", "much"}},
		{Name: "died", Range: [2]float64{0, 1}, Levels: []string{"no", "yes"}},
		numeric("days", 0, 1000, 1), numeric("age", 18, 98, 0),
	}}
	const runs = 300
	noise := Noise{Cost: oneRegression / 4, Certain: 3, Hospitals: 4}
	odds := 0
	survived := 0
	tests := 0
	for seed := range runs {
		r := rand.New(rand.NewPCG(uint64(seed), 3))
		var tables []*table.Table
		for range 4 {
			rows := &table.Table{Dictionary: d, Rows: 500, Columns: map[string][]float64{}}
			columns := make([][]float64, len(d.Variables))
			for range rows.Rows {
				arm := num.Indicator(r.Float64() < 0.5)
				time := 600 * r.ExpFloat64()
				end := 300 + 700*r.Float64()
				for j, x := range []float64{arm, float64(r.IntN(3)), num.Indicator(time < end), min(time, end), 58 + 12*r.NormFloat64()} {
					columns[j] = append(columns[j], x)
				}
			}
			for j, v := range d.Variables {
				rows.Columns[v.Name] = columns[j]
			}
			tables = append(tables, rows)
		}
		answers := askNoisy(t, noise, tables, uint64(seed), question(t, "table(arm, died)", Context{Dictionary: d}),
			question(t, "table(arm, pain)", Context{Dictionary: d}), question(t, "survfit(Surv(days, died) ~ arm)", Context{Dictionary: d}),
			question(t, "table1(age + pain ~ arm)", Context{Dictionary: d}))
		for _, a := range answers {
			if a.Refused != "" {
				t.Fatalf("%s: %s", a.Question, a.Refused)
			}
		}
		if o := answers[0].OddsRatio; float64(o[1]) <= 1 && 1 <= float64(o[2]) { // arm has no effect
			odds++
		}
		if answers[1].Glance["p.value"] < 0.05 {
			tests++
		}
		for _, p := range answers[2].Curve {
			if p.Time == 500 && p.Strata == "arm=new" {
				if truth := math.Exp(-500.0 / 600); float64(p.ConfLow) <= truth && truth <= float64(p.ConfHigh) {
					survived++
				}
			}
		}
		if mean := float64(*answers[3].Table[0].Mean); !(math.Abs(mean-58) <= 3) {
			t.Errorf("seed %d: a mean age of %.1f, and it is about 58", seed, mean)
		}
	}
	t.Logf("of %d: odds ratios %d, curves %d, false alarms %d", runs, odds, survived, tests)
	for what, share := range map[string]float64{"odds ratio": float64(odds) / runs, "curve": float64(survived) / runs,
		"no false alarm": 1 - float64(tests)/runs} {
		if !(share >= 0.92 && share <= 0.98) {
			t.Errorf("%s: %.3f of %d are right, and 0.95 should be", what, share, runs)
		}
	}
}
