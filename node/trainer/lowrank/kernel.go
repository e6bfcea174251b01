package lowrank

// This file has the matrix products behind projection and expansion. Each lets assembly (kernel_amd64.go) do as much as fills whole
// vector registers, and finishes in Go. A BLAS would not do: its order of additions, and so its bits, depend on the processor.

// addCombination adds a linear combination of rows, which begin stride values apart, to dst. Each element takes the terms in their
// order, so vector instructions and the portable loop give the same bits.
func addCombination(dst, coefficients, rows []float32, stride int) {
	if len(dst) == 0 || len(coefficients) == 0 {
		return
	}
	rows = rows[:(len(coefficients)-1)*stride+len(dst)] // the assembly checks no bounds

	done := addCombinationVector(dst, coefficients, rows, stride)
	if done < len(dst) {
		addCombinationPortable(dst[done:], coefficients, rows[done:], stride)
	}
}

// addCombinationPortable converts each product to float32, which forbids the compiler to fuse it with the sum.
func addCombinationPortable(dst, coefficients, rows []float32, stride int) {
	row := func(k int) []float32 { return rows[k*stride:][:len(dst)] }

	k := 0
	for ; k+4 <= len(coefficients); k += 4 {
		c, r0, r1, r2, r3 := [4]float32(coefficients[k:]), row(k), row(k+1), row(k+2), row(k+3)
		for j, x := range dst {
			dst[j] = x + float32(c[0]*r0[j]) + float32(c[1]*r1[j]) + float32(c[2]*r2[j]) + float32(c[3]*r3[j])
		}
	}
	for ; k < len(coefficients); k++ {
		for j, x := range row(k) {
			dst[j] += float32(coefficients[k] * x)
		}
	}
}

// factor is a row-major matrix whose rows begin stride values apart.
type factor struct {
	values                []float32
	rows, columns, stride int
}

// addProduct adds left·right to dst. Both dst and right are row-major with so many columns, and no matrix is empty. The result is that of
// addCombination for each row, but several rows share each value that is loaded from right.
func addProduct(dst []float32, left factor, right []float32, columns int) {
	// The assembly checks no bounds.
	dst, right = dst[:left.rows*columns], right[:left.columns*columns]
	left.values = left.values[:(left.rows-1)*left.stride+left.columns]

	doneRows, doneColumns := addProductVector(dst, left, right, columns)
	for i := range left.rows {
		// The assembly has done the upper left corner. What remains is the rest of its rows, and all rows below it.
		first := 0
		if i < doneRows {
			first = doneColumns
		}
		addCombination(dst[i*columns:][first:columns], left.values[i*left.stride:][:left.columns], right[first:], columns)
	}
}
