package neural

import "math"

// Adam is the state of the optimiser of Kingma and Ba (2015), with their default constants. The zero value has taken no step.
type Adam struct {
	First, Second []float64 // moving averages of the gradient and of its square
	Steps         int
}

const (
	beta1   = 0.9
	beta2   = 0.999
	epsilon = 1e-8
)

// Step returns the state and the weights after one step. It changes neither a nor its arguments.
func (a Adam) Step(weights, gradient []float64, rate float64) (Adam, []float64) {
	next := Adam{First: make([]float64, len(weights)), Second: make([]float64, len(weights)), Steps: a.Steps + 1}
	copy(next.First, a.First)
	copy(next.Second, a.Second)

	// math.Pow and fused products would differ between processors.
	power1, power2 := 1.0, 1.0
	for range next.Steps {
		power1, power2 = float64(power1*beta1), float64(power2*beta2)
	}

	moved := make([]float64, len(weights))
	for i, g := range gradient {
		next.First[i] = float64(beta1*next.First[i]) + float64((1-beta1)*g)
		next.Second[i] = float64(beta2*next.Second[i]) + float64((1-beta2)*g*g)
		moved[i] = weights[i] - rate*next.First[i]/(1-power1)/(math.Sqrt(next.Second[i]/(1-power2))+epsilon)
	}
	return next, moved
}
