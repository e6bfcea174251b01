package privacy

import (
	"fmt"
	"strconv"
)

// Guarantee is the (ε, δ) of differential privacy that a study's hospitals have approved for each patient. Results and model files store it.
type Guarantee struct {
	Epsilon float64 `json:"epsilon"`
	Delta   float64 `json:"delta"`
}

// String returns "epsilon = 3, delta = 0.00001". A browser would break a line within 1e-05.
func (g Guarantee) String() string {
	return fmt.Sprintf("epsilon = %v, delta = %s", g.Epsilon, strconv.FormatFloat(g.Delta, 'f', -1, 64))
}

// Sentence states the guarantee for readers of a result.
func (g Guarantee) Sentence() string { return "Noise protects each patient (" + g.String() + ")." }

// Unit returns the noun for what a study's epsilon protects.
func Unit(isPerExample bool) string {
	if isPerExample {
		return "example"
	}
	return "patient"
}

// PerExample states the guarantee of a script whose examples cannot be matched to patients. Its last sentence is needed, since one
// further row can move many others across a script's own split.
func PerExample(epsilon float64) []string {
	return []string{
		fmt.Sprintf("Epsilon = %.3g protects each example that the script passes to fit.", epsilon),
		"A patient with several examples is protected less.",
		"How the script selects and splits its examples is not covered.",
	}
}

// OfGroup returns the ε of somebody who counts so many times, which costs that number's square times ρ. For sampled steps that rule is
// only an estimate.
func (g Guarantee) OfGroup(size int) float64 {
	return Epsilon(float64(size)*float64(size)*Rho(g.Epsilon, g.Delta), g.Delta)
}
