package main

// fmaReduce emits the Montgomery reduction r = (t + q·N)/R. t has 2D columns at R11, and r has D digits at DX, which take 2·R10
// bytes. q is stored at R15. R8 points to the scaled rows of −1/N mod R, a row of zeros, and the scaled rows of N.
//
// q is computed as the low half of one product, (t mod R)·(−1/N) mod R, so that no digit of q depends on the previous one. Of q·N
// only the high half is computed, since its low half and t mod R sum to a multiple of R. The columns below D−1 add less than 2^52
// to column D−1 and make it a multiple of 2^52, so the carry out of it is its own sum divided by 2^52, rounded up.
func (a *assembler) fmaReduce() {
	a.local("reduce")
	a.unit(unitRemainder, "R12")
	a.unit(unitQuotient, "R14")
	a.op("VMOVDQU %s, %s", constantFMA("carried"), carryFMA)
	a.op("VMOVDQU %s, %s", constantFMA("carried"), otherFMA)
	a.clear(columnFMA(5))
	a.op("XORL R9, R9")
	a.op("LEAQ (R10)(R10*1), R13")

	a.label("reduce_quotient")
	a.remainderDigits()
	a.beginColumns("lowerLift")
	a.below("reduce_below", "R12", "R8")
	for k := range 5 {
		x := columnFMA(k)
		a.normalise(x, otherFMA)
		a.op("VMOVDQU %s, %d(R15)", x, k*fmaRow)
		a.toDouble(x, constantFMA("whole"))
		a.op("VMOVUPD %s, %d(R14)(R9*1)", x, k*fmaRow)
	}

	a.op("ADDQ $%d, R11", fmaStep)
	a.op("ADDQ $%d, R15", fmaStep)
	a.op("ADDQ $%d, R9", fmaStep)
	a.op("CMPQ R9, R13")
	a.op("JLT reduce_quotient")
	a.lastColumn()

	a.op("LEAQ %d(R8)(R13*1), R15", fmaRow) // N
	a.op("XORL R9, R9")

	a.label("reduce_result")
	a.beginColumns("upperLift")
	a.above("reduce_above", "R14", "R15", "R13")
	for k := range 5 {
		x := columnFMA(k)
		a.op("VPADDQ %d(R11), %s, %s", k*fmaRow, x, x)
		a.normalise(x, carryFMA)
		a.op("VMOVDQU %s, %d(DX)", x, k*fmaRow)
	}

	a.op("ADDQ $%d, R11", fmaStep)
	a.op("ADDQ $%d, DX", fmaStep)
	a.op("ADDQ $%d, R9", fmaStep)
	a.op("CMPQ R9, R13")
	a.op("JLT reduce_result")
	a.op("RET")
}

// remainderDigits normalises five columns of t into digits and stores them as doubles. It also saves the highest as an integer.
func (a *assembler) remainderDigits() {
	for k := range 5 {
		x := spareFMA(k)
		a.op("VMOVDQU %d(R11), %s", k*fmaRow, x)
		a.op("VPADDQ %s, %s, %s", constantFMA("lift"), x, x)
		a.normalise(x, carryFMA)
		if k == 4 {
			a.op("VMOVDQU %s, %d(BX)", x, fmaTop)
		}
		a.toDouble(x, constantFMA("whole"))
		a.op("VMOVUPD %s, %d(R12)(R9*1)", x, k*fmaRow)
	}
}

// lastColumn adds the carry out of column D−1 to the running carry, and leaves the high halves of that column's products in the
// sixth register. The row of zeros below N gives column D−1 equally many low and high halves, so that their constants cancel.
func (a *assembler) lastColumn() {
	const sum, next = "Y0", "Y5"
	a.op("VMOVDQU %d(BX), %s", fmaTop, sum)
	// Adding 2^52 − 1 makes the final shift round up.
	a.op("VPADDQ %s, %s, %s", constantFMA("mask"), sum, sum)
	a.clear(next)
	a.op("MOVQ R14, SI")
	a.op("LEAQ (R8)(R13*2), DI") // the last digit of N
	a.op("MOVQ R13, CX")
	a.op("SHRQ $5, CX")

	a.label("reduce_last")
	a.op("VMOVUPD (SI), %s", factorFMA)
	a.op("VMOVAPD %s, Y6", factorFMA)
	a.op("VMOVAPD %s, Y7", factorFMA)
	a.op("VFMADD132PD (DI), %s, Y6", highFMA)
	a.op("VFMADD132PD %d(DI), %s, Y7", -fmaRow, highFMA)
	a.add("Y6", next)
	a.add("Y7", sum)
	a.op("VSUBPD %s, Y6, Y6", lowFMA)
	a.op("VFNMADD231PD (DI), %s, Y6", factorFMA)
	a.add("Y6", sum)
	a.op("ADDQ $%d, SI", fmaRow)
	a.op("SUBQ $%d, DI", fmaRow)
	a.op("DECQ CX")
	a.op("JNZ reduce_last")

	a.op("VPSRLQ $52, %s, %s", sum, sum)
	a.add(sum, carryFMA)
}
