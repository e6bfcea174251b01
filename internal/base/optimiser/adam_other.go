//go:build !amd64 || purego

package optimiser

func (Step) moveAdamVector(_, _ Stored, _ []float64, _ float64) int { return 0 }
