package lowrank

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
