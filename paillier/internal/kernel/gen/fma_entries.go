package main

import "fmt"

// The operands of mulFMA are the halves of a and b. Those of squareFMA are a₀, scaled a₀ and scaled a₁.
const (
	operandA0 = iota
	operandA1
	operandB0
	operandB1
)

// fmaEntries emits the functions that Go calls. Each sets the rounding mode on entry and restores it on return.
func (a *assembler) fmaEntries() {
	// In dual form the low columns are a₀b₀ and the high ones a₀b₁ + a₁b₀. Of each pair of factors one is "whole" and one "scaled", as
	// the product of two digits in fma.go requires.
	a.entry("mulFMA", "dst, a, b, scratch, modulus *uint64, half int", 6)
	a.prepare("a", 0, operandA0, "whole")
	a.prepare("a", 2, operandA1, "whole")
	a.prepare("b", 0, operandB0, "scaled")
	a.prepare("b", 2, operandB1, "scaled")
	a.karatsubaProduct("product", unitLow, []int{operandA0, operandB0})
	a.karatsubaProduct("sum", unitHigh, []int{operandA0, operandB1, operandA1, operandB0})
	a.reduceAndReturn()

	a.entry("squareFMA", "dst, a, scratch, modulus *uint64, half int", 5)
	a.prepare("a", 0, 0, "whole")
	a.prepare("a", 0, 1, "scaled")
	a.prepare("a", 2, 2, "scaled")
	a.karatsubaProduct("square", unitLow, []int{0, 1})
	a.karatsubaProduct("product", unitHigh, []int{0, 2})
	a.comment("a₀a₁ twice")
	a.unit(unitHigh, "DI")
	a.eachRow("double", 4, func() {
		a.op("VMOVDQU (DI), Y0")
		a.add("Y0", "Y0")
		a.op("VMOVDQU Y0, (DI)")
	})
	a.reduceAndReturn()

	a.entry("mulHalfFMA", "dst, a, b, scratch, modulus *uint64, half int", 6)
	a.prepare("a", 0, operandA0, "whole")
	a.prepare("b", 0, operandB0, "scaled")
	a.karatsubaProduct("product", unitLow, []int{operandA0, operandB0})
	a.reduceLow()
	a.restore()

	a.entry("squareHalfFMA", "dst, a, scratch, modulus *uint64, half int", 5)
	a.prepare("a", 0, 0, "whole")
	a.prepare("a", 0, 1, "scaled")
	a.karatsubaProduct("square", unitLow, []int{0, 1})
	a.reduceLow()
	a.restore()

	a.entry("reduceFMA", "dst, scratch, modulus *uint64, half int", 4)
	a.reduceAndReturn()

	// The plain product x·N, with which fma.join turns the dual form into an integer. It takes whole halves, so R10 is doubled.
	a.entry("timesModulusFMA", "x, scratch, modulus *uint64, half int", 4)
	a.prepare("x", 0, 0, "whole")
	a.unit(0, "R12")
	a.op("LEAQ (R10)(R10*1), R10")
	a.op("LEAQ %d(R8)(R10*1), R13", fmaRow)
	a.op("MOVQ scratch+8(FP), R11")
	a.op("MOVQ half+24(FP), AX")
	a.op("IMUL3Q $%d, AX, AX", unitLow)
	a.op("LEAQ %d(R11)(AX*1), R11", fmaArrays)
	a.call("product")
	a.restore()

	a.WriteString("\n// func swapModeFMA(mode uint32) uint32\nTEXT ·swapModeFMA(SB), NOSPLIT, $0-12\n")
	a.op("STMXCSR ret+8(FP)")
	a.op("LDMXCSR mode+0(FP)")
	a.op("RET")
}

// entry begins a function that Go calls. The last three arguments of all such functions go to the same registers: the scratch
// memory to BX, the modulus to R8, and the bytes of a unit to R10.
func (a *assembler) entry(name, arguments string, count int) {
	fmt.Fprintf(a, "\n// func %s(%s)\nTEXT ·%s(SB), NOSPLIT, $8-%d\n", name, arguments, name, 8*count)
	a.op("STMXCSR mode-8(SP)")
	a.op("LDMXCSR modeFMA<>(SB)")
	a.op("MOVQ scratch+%d(FP), BX", 8*(count-3))
	a.op("MOVQ modulus+%d(FP), R8", 8*(count-2))
	a.op("MOVQ half+%d(FP), R10", 8*(count-1))
	a.op("VMOVUPD %s, %s", constantFMA("high"), highFMA)
	a.op("VMOVUPD %s, %s", constantFMA("low"), lowFMA)
}

// prepare converts the half of an argument that starts at the given unit into an operand.
func (a *assembler) prepare(argument string, half, operand int, scale string) {
	// The argument's offset in the frame, in bytes: a and b follow dst, and x comes first.
	offset := map[string]int{"a": 8, "b": 16, "x": 0}[argument]
	a.op("MOVQ %s+%d(FP), SI", argument, offset)
	if half > 0 {
		a.op("LEAQ (SI)(R10*%d), SI", half)
	}
	a.unit(operand*operandUnits, "R11")
	a.op("LEAQ %d(BX), AX", operand*fmaRow)
	a.op("VMOVDQU %s, Y8", constantFMA(scale))
	a.call("prepare")
}

// karatsubaProduct emits the sum of the products of pairs of operands by Karatsuba multiplication, into the columns at unit to.
func (a *assembler) karatsubaProduct(function string, to int, operands []int) {
	registers := []string{"R12", "R13", "R14", "R15"}
	for part, target := range []int{to, to + 2, unitMiddle} { // lower digits, upper digits, differences
		a.unit(target, "R11")
		for i, o := range operands {
			a.unit(o*operandUnits+part, registers[i])
		}
		a.call(function)
	}

	a.unit(to, "R11")
	a.unit(unitMiddle, "R12")
	a.call("recombine")

	for i := 0; i < len(operands); i += 2 {
		a.unit(to, "R11")
		for j, o := range operands[i : i+2] {
			a.unit(o*operandUnits+3, registers[j])
			a.op("VMOVDQU %d(BX), Y%d", o*fmaRow, j)
		}
		a.call("signs")
	}
}

// eachRow emits a loop over the rows of that many units at DI.
func (a *assembler) eachRow(name string, units int, work func()) {
	// R10 is the size of a unit in bytes, and a row has 32.
	a.op("IMUL3Q $%d, R10, CX", units)
	a.op("SHRQ $5, CX")
	a.loops++
	name = fmt.Sprint(name, a.loops)
	a.label(name)
	work()
	a.op("ADDQ $%d, DI", fmaRow)
	a.op("DECQ CX")
	a.op("JNZ %s", name)
}

// reduceLow emits the Montgomery reduction that gives the low half of dst.
func (a *assembler) reduceLow() {
	a.unit(unitLow, "R11")
	a.unit(unitSubtract, "R15")
	a.op("MOVQ dst+0(FP), DX")
	a.call("reduce")
}

// reduceAndReturn emits both reductions, which set dst to the dual form of the columns, and the return.
func (a *assembler) reduceAndReturn() {
	a.reduceLow()
	a.comment("the quotient leaves the high half")
	a.unit(unitHigh, "DI")
	a.unit(unitSubtract, "SI")
	a.eachRow("subtract", 2, func() {
		a.op("VMOVDQU (DI), Y0")
		a.op("VPSUBQ (SI), Y0, Y0")
		a.op("VMOVDQU Y0, (DI)")
		a.op("ADDQ $%d, SI", fmaRow)
	})
	a.unit(unitHigh, "R11")
	a.unit(unitUnused, "R15")
	a.op("MOVQ dst+0(FP), DX")
	a.op("LEAQ (DX)(R10*2), DX")
	a.call("reduce")
	a.restore()
}

// restore ends a function that entry began: it restores the caller's rounding mode and returns.
func (a *assembler) restore() {
	a.op("LDMXCSR mode-8(SP)")
	a.finish()
}
