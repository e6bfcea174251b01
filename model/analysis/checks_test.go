package analysis

import (
	"testing"

	"consilium/model/analysis/internal/cox"
	"consilium/model/analysis/internal/engine"
)

// TestChecksOpenLessThanPatientsHave: of as many sums as patients have values, somebody who knows them could compute these. In the
// smallest study that is told how good its model is, all numbers that open are fewer.
func TestChecksOpenLessThanPatientsHave(t *testing.T) {
	const text = "coxph(Surv(days, died) ~ age*bmi*hba1c + smoker*sex + arm + strata(hospital))"
	tables := invented()
	opened := func(patients int) (numbers, columns int, checked bool) {
		q := question(t, text, Context{Dictionary: ward})
		p := q.spec.Method.(cox.Model)
		some := tables[:0:0]
		for i, rows := range tables {
			left := patients / len(tables)
			if i == 0 {
				left += patients % len(tables)
			}
			some = append(some, someRows(rows, func(i int) bool { return i < left }))
		}
		known := engine.State{"rows": {float64(patients)}, "hospitals": {3}}
		for s := p.Step(known); s.Len > 0; s = p.Step(known) {
			sum := make([]float64, s.Len)
			numbers += len(sum)
			for _, rows := range some {
				for i, x := range s.Local(rows) {
					sum[i] += x
				}
			}
			next, err := s.Apply(known, sum)
			if err != nil {
				t.Fatal(err)
			}
			known = next
		}
		return numbers, len(p.Design.Columns), known["checks"] != nil
	}
	_, columns, _ := opened(100)
	least := cox.PatientsPerCheck * (1 + columns)
	if _, _, checked := opened(least - 1); checked {
		t.Errorf("%d patients are enough", least-1)
	}
	if numbers, _, checked := opened(least); !checked || numbers >= least*(columns+2) {
		t.Errorf("%d numbers open about %d patients with %d values each (%t)", numbers, least, columns+2, checked)
	} else {
		t.Logf("%d numbers of %d", numbers, least*(columns+2))
	}
}
