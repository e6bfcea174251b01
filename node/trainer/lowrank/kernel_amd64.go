//go:build !purego

package lowrank

import "golang.org/x/sys/cpu"

// hasAVX512 is a variable so that tests can compare both kernels.
var hasAVX512 = cpu.X86.HasAVX512F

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

// addProductVector processes the upper left corner of a product whose bounds are checked, and returns the corner's size.
func addProductVector(dst []float32, left factor, right []float32, columns int) (doneRows, doneColumns int) {
	if !cpu.X86.HasAVX {
		return 0, 0
	}

	addBlock := addBlockAVX
	if hasAVX512 {
		addBlock = addBlockAVX512
	}

	const panel = 128 // columns of right, which stay in the first-level cache while all rows use them
	// addBlock takes rows in fours and columns in sixteens.
	doneRows = left.rows &^ 3
	doneColumns = columns &^ 15
	for first := 0; first < doneColumns; first += panel {
		for i := 0; i < doneRows; i += 4 {
			addBlock(&dst[i*columns+first], &left.values[i*left.stride], &right[first], min(panel, doneColumns-first), left.columns,
				columns, left.stride)
		}
	}
	return doneRows, doneColumns
}

// addBlockAVX adds four rows of a product, for a positive multiple of 16 columns and at least one term. The rows of dst and of right
// are stride values apart.
//
//go:noescape
func addBlockAVX(dst, left, right *float32, columns, terms, stride, leftStride int)

// addBlockAVX512 is addBlockAVX with registers of twice the width.
//
//go:noescape
func addBlockAVX512(dst, left, right *float32, columns, terms, stride, leftStride int)
