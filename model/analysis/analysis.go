package analysis

// Known is the shared state: what all hospitals have learned in the rounds so far. It is immutable, and each round makes a new one.
type Known map[string][]float64
