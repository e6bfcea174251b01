package main

// This file emits the fma kernel's schoolbook products, by product scanning in steps of five columns; fma.go explains the digits, the
// rows and the constants. The factors have n digits. A first loop makes the columns below n, which get more products with each step, and
// a second loop those from n on, which get fewer. R9 is the step's offset in bytes within its loop.

// fmaProducts emits t = x·y and t = x·y + z·w, for factors of R10 bytes. t is at R11, x and y are at R12 and R13, and z and w at
// R14 and R15.
func (a *assembler) fmaProducts() {
	a.local("product")
	a.fmaProduct("product", "", [][2]string{{"R12", "R13"}})
	a.local("sum")
	a.fmaProduct("sum", "2", [][2]string{{"R12", "R13"}, {"R14", "R15"}})
}

// fmaProduct emits the sum of the products of pairs of factors, which are given by their registers. name prefixes the labels, and times
// is the suffix of the constants that cancel the bias of that many products.
func (a *assembler) fmaProduct(name, times string, pairs [][2]string) {
	a.clear(columnFMA(5))
	a.op("XORL R9, R9")

	a.label(name + "_below")
	a.beginColumns("lower" + times)
	for i, p := range pairs {
		a.below(name+"_below"+digitName(i), p[0], p[1])
	}
	a.storeColumns()
	a.op("CMPQ R9, R10")
	a.op("JLT %s_below", name)

	a.op("XORL R9, R9")
	a.label(name + "_above")
	a.beginColumns("upper" + times)
	for i, p := range pairs {
		a.above(name+"_above"+digitName(i), p[0], p[1], "R10")
	}
	a.storeColumns()
	a.op("CMPQ R9, R10")
	a.op("JLT %s_above", name)
	a.op("RET")
}

// digitName returns i as one character, to make a label unique.
func digitName(i int) string { return string(rune('0' + i)) }

// storeColumns stores five columns and advances to the next step.
func (a *assembler) storeColumns() {
	for k := range 5 {
		a.op("VMOVDQU %s, %d(R11)", columnFMA(k), k*fmaRow)
	}
	a.op("ADDQ $%d, R11", fmaStep)
	a.op("ADDQ $%d, R9", fmaStep)
}

// fmaSquare emits t = x² for a factor of R10 bytes, with t at R11, x at R12, and the scaled x at R13. The off-diagonal products are
// computed once and doubled.
func (a *assembler) fmaSquare() {
	a.local("square")
	a.clear(carryFMA) // the sixth column, doubled
	a.op("XORL R9, R9")

	a.label("square_below")
	a.clearColumns()
	a.op("MOVQ R12, SI")
	a.op("LEAQ (R13)(R9*1), DI")
	a.op("LEAQ %d(R9), CX", fmaRow)
	a.op("SHRQ $6, CX")
	a.op("JZ square_even")
	a.rows("square_rows_below")

	a.comment("rows in the middle meet themselves: a step begins at an even column or at an odd one")
	a.op("TESTQ $%d, R9", fmaRow)
	a.op("JNZ square_odd")
	a.label("square_even")
	a.squareMiddle(true, "lower")
	a.op("CMPQ R9, R10")
	a.op("JLT square_below")
	a.op("JMP square_half")

	a.label("square_odd")
	a.squareMiddle(false, "lower")
	a.op("CMPQ R9, R10")
	a.op("JLT square_below")

	a.label("square_half")
	a.squareAbove()
}

// squareAbove emits the steps from column n on.
func (a *assembler) squareAbove() {
	a.op("XORL R9, R9")

	a.label("square_above")
	a.clearColumns()
	a.op("LEAQ %d(R9), AX", fmaStep)
	a.op("CMPQ AX, R10")
	a.op("JEQ square_last")

	a.corner5("R12", "R13", "R10")
	a.op("ADDQ $%d, SI", 4*fmaRow)
	a.op("SUBQ $%d, DI", fmaRow)
	a.comment("rows from i = k−n+5 to the largest below k/2, for k = n + R9/32")
	a.op("LEAQ (R10)(R9*1), DX")
	a.op("LEAQ %d(DX), CX", fmaRow)
	a.op("SHRQ $6, CX")
	a.op("MOVQ R9, AX")
	a.op("SHRQ $5, AX")
	a.op("SUBQ AX, CX")
	a.op("SUBQ $5, CX")
	a.op("JZ square_above_middle")
	a.rows("square_rows_above")

	a.label("square_above_middle")
	a.op("TESTQ $%d, DX", fmaRow)
	a.op("JNZ square_above_odd")
	a.squareMiddle(true, "upper")
	a.op("JMP square_above")
	a.label("square_above_odd")
	a.squareMiddle(false, "upper")
	a.op("JMP square_above")

	a.label("square_last")
	a.op("LEAQ %d(R12)(R9*1), SI", fmaRow)
	a.op("LEAQ %d(R13)(R10*1), DI", -3*fmaRow)
	a.multiply(0, cell{2, 0})
	a.multiply(1, cell{1, 0}, cell{2, 1})
	a.op("ADDQ $%d, SI", 2*fmaRow)
	a.multiply(0, cell{2, 2})
	a.finishSquare([][2]int{{1, 1}, {2, 3}}, "upper")
	a.op("RET")
}

func (a *assembler) clearColumns() {
	for k := range 6 {
		a.clear(columnFMA(k))
	}
}

// squareMiddle emits the products of a step that lie next to the diagonal. For the step at column k, SI points to the first row
// i ≥ k/2, and DI to row k−i.
func (a *assembler) squareMiddle(even bool, constant string) {
	if even {
		a.multiply(0, cell{1, 1}, cell{2, 2}, cell{3, 3}, cell{4, 4})
		a.multiply(1, cell{2, 3}, cell{3, 4})
		a.finishSquare([][2]int{{0, 0}, {1, 2}, {2, 4}}, constant)
		return
	}
	a.multiply(0, cell{2, 2}, cell{3, 3}, cell{4, 4})
	a.multiply(1, cell{3, 4})
	a.finishSquare([][2]int{{1, 1}, {2, 3}}, constant)
}

// finishSquare doubles the columns and adds the diagonal products. Entry i of squares gives the row at DI that multiplies row i at
// SI, and the column.
func (a *assembler) finishSquare(squares [][2]int, constant string) {
	for k := range 6 {
		a.add(columnFMA(k), columnFMA(k))
	}
	a.add(carryFMA, columnFMA(0))
	for i, s := range squares {
		a.multiply(i, cell{s[0], s[1]})
	}
	for k := range 5 {
		a.op("VPADDQ %s, %s, %s", constantFMA(constant), columnFMA(k), columnFMA(k))
	}
	a.op("VMOVDQA %s, %s", columnFMA(5), carryFMA)
	a.storeColumns()
}
