package questions

import (
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/dishonest"
)

// This file serves the cost estimate that a hospital reads before it approves a study between two hospitals (see package node/study). It
// dry-runs the code of step.go on zeros.

// Forecast estimates the bytes that each hospital sends and the rounds that these regressions take between two hospitals without
// helpers. It assumes the maximum number of steps, and sends nothing.
func Forecast(ask analysis.Together, d *table.Dictionary) (all spdz.Cost, err error) {
	for i, need := range ask.Needs(table.Empty(d)) {
		k := need.Parameters
		steps := ask[i].StepsOfTwo()
		for step := range steps {
			// Only the shapes matter for the cost. A packed Cholesky factor of k parameters has k(k+1)/2 entries.
			own := analysis.Equations{
				Factor:   make([]float64, k*(k+1)/2),
				Gradient: make([]float64, k),
				Rough:    step < steps-2, // typical of a fit
				Last:     step == steps-1,
			}
			if own.Last {
				own.Figures = make([]float64, 1)
				own.Combinations = make([][]float64, k)
				for i := range own.Combinations {
					own.Combinations[i] = make([]float64, k)
					own.Combinations[i][i] = 1
				}
			}

			cost, err := dishonest.Forecast(2, spdz.Config{}, func(e *spdz.Engine) error {
				r := run{engine: e}
				_, err := r.newStep(e, own).run()
				return err
			})
			if err != nil {
				return all, err
			}
			all.Bytes += cost.Bytes
			all.Rounds += cost.Rounds
		}
	}
	return all, nil
}
