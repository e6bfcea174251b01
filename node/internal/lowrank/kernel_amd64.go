//go:build !purego

package lowrank

import "golang.org/x/sys/cpu"

// addCombinationVector processes a prefix of dst, and returns its length.
func addCombinationVector(dst, coefficients, rows []float32, stride int) int {
	if !cpu.X86.HasAVX {
		return 0
	}

	n := len(dst) &^ 15
	addCombinationAVX(dst[:n], coefficients, rows, stride)
	return n
}

// addCombinationAVX requires a multiple of 16 elements, and at least one coefficient.
//
//go:noescape
func addCombinationAVX(dst, coefficients, rows []float32, stride int)
