//go:build !amd64 || purego

package lowrank

func addCombinationVector(_, _, _ []float32, _ int) int { return 0 }
