package main

import "fmt"

// fmaPrepare emits the conversion of D digits at SI into an operand. Split the number as x = x₀ + x₁·B, and write x₀ − x₁ = d + s·B
// with s = 0 or −1. The code stores all digits as doubles at R11, followed by d as doubles and by d as integers, and stores s at
// AX. Y8 holds the scale of the doubles.
func (a *assembler) fmaPrepare() {
	a.local("prepare")
	a.op("VMOVDQU %s, %s", constantFMA("carried"), carryFMA)
	a.op("VMOVDQU %s, Y9", constantFMA("lift"))
	a.op("LEAQ (R11)(R10*2), DI")
	a.op("MOVQ R10, CX")
	a.op("SHRQ $5, CX")

	a.label("prepare_digit")
	a.op("VMOVDQU (SI), Y0")
	a.op("VMOVDQU (SI)(R10*1), Y1")
	a.op("VPSUBQ Y1, Y0, Y2")
	a.add("Y9", "Y2")
	a.normalise("Y2", carryFMA)
	a.op("VMOVDQU Y2, (DI)(R10*1)")
	for k, to := range []string{"(R11)", "(R11)(R10*1)", "(DI)"} {
		x := fmt.Sprintf("Y%d", k)
		a.toDouble(x, "Y8")
		a.op("VMOVUPD %s, %s", x, to)
	}
	a.op("ADDQ $%d, SI", fmaRow)
	a.op("ADDQ $%d, DI", fmaRow)
	a.op("ADDQ $%d, R11", fmaRow)
	a.op("DECQ CX")
	a.op("JNZ prepare_digit")

	a.op("VPSUBQ %s, %s, %s", constantFMA("carried"), carryFMA, carryFMA)
	a.op("VMOVDQU %s, (AX)", carryFMA)
	a.op("RET")
}

// fmaKaratsuba emits the two routines that assemble a product from three products of half the length. recombine sets
// t = l + (l + u − v)·B + u·B², where t holds the columns of l and u, and v, at R12, is the product of the differences' digits.
// signs corrects v for the differences' signs, as in the ifma kernel.
func (a *assembler) fmaKaratsuba() {
	a.local("recombine")
	a.op("LEAQ (R11)(R10*2), DI")
	a.op("MOVQ R10, CX")
	a.op("SHRQ $5, CX")

	a.label("recombine_column")
	a.op("VMOVDQU (R11)(R10*1), Y0")
	a.op("VPADDQ (DI), Y0, Y0")
	a.op("VPADDQ (R11), Y0, Y1")
	a.op("VPSUBQ (R12), Y1, Y1")
	a.op("VPADDQ (DI)(R10*1), Y0, Y0")
	a.op("VPSUBQ (R12)(R10*1), Y0, Y0")
	a.op("VMOVDQU Y1, (R11)(R10*1)")
	a.op("VMOVDQU Y0, (DI)")
	for _, r := range []string{"R11", "R12", "DI"} {
		a.op("ADDQ $%d, %s", fmaRow, r)
	}
	a.op("DECQ CX")
	a.op("JNZ recombine_column")
	a.op("RET")

	a.local("signs")
	a.comment("t at R11, digits at R12 with sign Y0, digits at R13 with sign Y1")
	a.op("LEAQ (R11)(R10*2), DI")
	a.op("MOVQ R10, CX")
	a.op("SHRQ $5, CX")

	a.label("signs_column")
	a.op("VPAND (R13), Y0, Y2")
	a.op("VPAND (R12), Y1, Y3")
	a.add("Y2", "Y3")
	a.op("VPADDQ (DI), Y3, Y3")
	a.op("VMOVDQU Y3, (DI)")
	for _, r := range []string{"R12", "R13", "DI"} {
		a.op("ADDQ $%d, %s", fmaRow, r)
	}
	a.op("DECQ CX")
	a.op("JNZ signs_column")

	a.op("VPAND Y0, Y1, Y0")
	a.op("VPADDQ (DI), Y0, Y0")
	a.op("VMOVDQU Y0, (DI)")
	a.op("RET")
}
