package spdz

import (
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/long"
)

// patients invents patients. It returns a column of ones, and columns with different means and spreads. The last is constant.
func patients(count int, spreads []float64, seed uint64) (x []float64) {
	random := rand.New(rand.NewPCG(seed, 1))
	for range count {
		x = append(x, 1)
		for j, s := range spreads {
			x = append(x, max(-1, min(1, 0.5-0.2*float64(j%5)+s*random.NormFloat64())))
		}
	}
	return x
}

func TestStandard(t *testing.T) {
	long.SkipIfShort(t)

	spreads := []float64{0.3, 0.1, 0.01, 0.005, 0}
	const count = 60
	x := patients(count, spreads, 1)
	for _, parties := range []int{3, 10} {
		run(t, parties, Config{Threshold: (parties - 1) / 2}, 1, func(e *Engine) error {
			e.SetFraction(e.RowFraction(count, len(spreads)+1))
			s, err := shared(e, count, len(spreads)+1, x, 1)
			if err != nil {
				return err
			}
			columns, err := e.Varying(Rows{X: s, Patients: count})
			if err != nil {
				return err
			}
			if len(columns) != len(spreads) {
				t.Errorf("%v vary", columns)
			}
			s = e.Columns(s, columns)
			scale, err := e.standardiseRows(Rows{X: s, Patients: count})
			if err != nil {
				return err
			}
			z, err := e.reduceOne(e.MatMul(s, scale).bounded(30).Keep(18))
			if err != nil {
				return err
			}
			opened, err := e.Open(z)
			if e.Self() > 1 || err != nil {
				return err
			}
			for j := range columns {
				var sum, square float64
				for i := range count {
					v := opened[i*len(columns)+j]
					sum += v / count
					square += math.Ldexp(v*v, -e.rowScale(count))
				}
				t.Logf("%d parties, column %d: mean %.3f, square %.3f", parties, j, sum, square)
				if j > 0 && !(math.Abs(sum) <= 0.1) || j > 0 && square < 0.5 || !(square <= 1.05) {
					t.Errorf("%d parties, column %d: mean %.3f, square %.3f", parties, j, sum, square)
				}
			}
			return nil
		})
	}
}
