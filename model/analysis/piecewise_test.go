package analysis

import (
	"math/rand/v2"
	"testing"

	"consilium/model/analysis/internal/cox"
	"consilium/model/analysis/internal/engine"
)

// TestNobodyHasMuchOfAnInterval: the sums of an interval would be nearly those of a patient who was at risk for most of its time, such
// as the only one who is observed for years.
func TestNobodyHasMuchOfAnInterval(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for _, text := range []string{"coxph(Surv(days, died) ~ age + sex)", `crr(Surv(days, pain) ~ age, failcode = "severe")`} {
		for range 20 {
			tables := invented()
			for _, rows := range tables {
				for i := range rows.Columns["days"] { // most have left early, and some stay for long
					rows.Columns["days"][i] = float64(1 + random.IntN(300))
				}
			}
			for range 1 + random.IntN(4) {
				tables[random.IntN(3)].Columns["days"][random.IntN(60)] = float64(1500 + random.IntN(500))
			}
			known := engine.State(learn(t, question(t, text, Context{Dictionary: ward}), tables))
			p := question(t, text, Context{Dictionary: ward}).spec.Method.(cox.Piecewise)
			ends := p.Ends(known)
			longest := make([]float64, len(ends))
			time := make([]float64, len(ends))
			events := make([]float64, len(ends))
			for _, rows := range tables {
				rows := question(t, text, Context{Dictionary: ward}).usable(rows)
				for _, own := range p.Patients(known, make([]float64, len(ends)+len(p.Design.Columns)), rows) {
					for _, s := range own.Expected {
						longest[s.Interval] = max(longest[s.Interval], s.Expected)
						time[s.Interval] += s.Expected
					}
					if own.Event >= 0 {
						events[own.Event]++
					}
				}
			}
			for i, end := range ends {
				if !(events[i] >= FewestPatients) || !(longest[i] <= 0.12*time[i]) {
					t.Errorf("%s: of the interval until %v one patient has %.2f, with %v events", text, end, longest[i]/time[i], events[i])
				}
			}
		}
	}
}
