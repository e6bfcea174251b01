package dishonest

import (
	"fmt"
	"testing"

	"consilium/internal/base/processor"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
)

// measured runs code for two parties, with all preparations. It reports the processor time of both, the bytes of one and the
// message rounds, without the set-up.
func measured(b *testing.B, code func(e *spdz.Engine) error) {
	b.Helper()
	var seconds, bytes, rounds float64
	for b.Loop() {
		programs := make([]interactive.Program, 2)
		var before spdz.Cost
		var began float64
		for i := range programs {
			programs[i] = program(Config{}, 1, nil, func(_ *party, e *spdz.Engine) error {
				if i == 0 {
					before = e.Cost()
					began = processor.Time().Seconds()
				}
				err := code(e)
				if i == 0 {
					cost := e.Cost()
					bytes += float64(cost.Bytes - before.Bytes)
					rounds += float64(cost.Rounds - before.Rounds)
				}
				return err
			})
		}
		if err := interactivetest.Run(interactivetest.Options{}, programs...).Err(); err != nil {
			b.Fatal(err)
		}
		seconds += processor.Time().Seconds() - began
	}
	n := float64(b.N)
	b.ReportMetric(seconds/n, "processor-s/op")
	b.ReportMetric(bytes/n/1e6, "MB-a-party/op")
	b.ReportMetric(rounds/n, "rounds/op")
}

// BenchmarkProduct multiplies matrices of 14×14, as a step does that inverts the second derivatives of 14 coefficients. It
// computes one product, and two with one factor in common.
func BenchmarkProduct(b *testing.B) {
	const size = 14
	for count := 1; count <= 2; count++ {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			measured(b, func(e *spdz.Engine) error {
				x := e.Constant(size, size, 24, make([]float64, size*size)).Within(1)
				products := []*spdz.Product{e.MatMul(x, x).Keep(24), e.MatMul(x, x).Keep(24)}
				_, err := e.Reduce(products[:count]...)
				return err
			})
		})
	}
}

// BenchmarkStep runs a step of a regression with 14 coefficients. Both parties share a triangular factor of their second
// derivatives, and only the step opens.
func BenchmarkStep(b *testing.B) {
	const size = 14
	measured(b, func(e *spdz.Engine) error {
		if err := e.Rehearse(func(e *spdz.Engine) error { return step(e, size) }); err != nil {
			return err
		}
		return step(e, size)
	})
}

func step(e *spdz.Engine, size int) error {
	e.SetFraction(e.NormalFraction())
	shapes := make([]spdz.Shape, e.Parties()+1)
	var own []float64
	for i := range size {
		for j := range i + 1 {
			v := 0.0
			if i == j {
				v = 0.12 + 0.002*float64(i*e.Self())
			}
			own = append(own, v)
		}
	}
	for party := 1; party <= e.Parties(); party++ {
		shapes[party] = spdz.Shape{Rows: len(own), Cols: 1}
	}
	factors, err := e.Input(shapes, own, 1)
	if err != nil {
		return err
	}
	n, err := e.Normal(size, factors, own, false)
	if err != nil {
		return err
	}
	x, err := e.Invert(n, true)
	if err != nil {
		return err
	}
	g := e.Constant(size, 1, e.Fraction, make([]float64, size))
	s, err := e.Towards(x, g, g)
	if err != nil {
		return err
	}
	_, err = e.Open(s)
	return err
}

// BenchmarkNetwork runs a pass through the rows of two hospitals, for logistic regression by gradient steps, and for four hidden
// units.
func BenchmarkNetwork(b *testing.B) {
	for name, n := range map[string]spdz.Network{
		"logistic": {Inputs: 8, Output: cubic},
		"hidden":   {Inputs: 8, Hidden: []int{4}, Activation: cubic, Output: cubic},
	} {
		b.Run(name, func(b *testing.B) {
			measured(b, func(e *spdz.Engine) error {
				_, err := network(e, spdz.Training{Network: n, Rate: 0.5, Epochs: 1, Limit: 4, Guard: spdz.Halve}, 100)
				return err
			})
		})
	}
}
