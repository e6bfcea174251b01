//go:build !amd64 || purego

package optimiser

// moveAdamVector moves no weight where there is no assembly, which leaves all of them to the loop of moveAllAdam.
func (Step) moveAdamVector(_, _ Stored, _ []float64, _ float64) int { return 0 }
