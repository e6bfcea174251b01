//go:build !amd64 || purego

package lowrank

func addCombinationVector(_, _, _ []float32, _ int) int { return 0 }

func addProductVector([]float32, factor, []float32, int) (int, int) { return 0, 0 }
