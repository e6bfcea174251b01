package privacy

import "fmt"

// Guarantee is the (ε, δ) of differential privacy that a study's hospitals have approved for each patient. Results and model files store it.
type Guarantee struct {
	Epsilon float64 `json:"epsilon"`
	Delta   float64 `json:"delta"`
}

// String returns "epsilon = 3, delta = 1e-05".
func (g Guarantee) String() string {
	return fmt.Sprintf("epsilon = %v, delta = %v", g.Epsilon, g.Delta)
}

// Sentence states the guarantee for readers of a result.
func (g Guarantee) Sentence() string { return "Noise protects each patient (" + g.String() + ")." }
