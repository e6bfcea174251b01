//go:build !amd64 || purego

package lowrank

// Without assembly these process nothing, and the portable loops of kernel.go do all the work.

func addCombinationVector(_, _, _ []float32, _ int) int { return 0 }

func addProductVector([]float32, factor, []float32, int) (int, int) { return 0, 0 }
