package main

import "fmt"

// The fma kernel needs AVX2 and FMA. It processes four numbers at once, with digit j of the four in one row of 32 bytes.
//
// # A product of two digits
//
// Let x and y be integers below 2^52, held in doubles as x and y′ = y·2^−77. With rounding toward zero,
//
//	h = x·y′ + 2^27              the bits of h are c + ⌊xy/2^52⌋
//	l = (h − 2^27 − 2^−25) − x·y′  the bits of l are −c + (xy mod 2^52)
//
// with c = 0x41a·2^52, modulo 2^64. Both results are exact: h is x·y′ + 2^27 truncated at 2^−25, and l is a negative number of 53
// bits. The factor 2^−77 is chosen so that the two constants cancel. In a sum of products a column below the middle is left with
// −c, and a column from the middle on with c, however many products it has.
//
// # Registers
//
// Six columns are accumulated at once, for all products that begin in the first five. These five are then stored, and the sixth
// becomes the first.

const (
	fmaRow  = 32
	fmaStep = 5 * fmaRow
)

const (
	factorFMA = "Y11"
	carryFMA  = "Y12" // carry of the output digits
	otherFMA  = "Y13"
	highFMA   = "Y14" // 2^27
	lowFMA    = "Y15" // 2^27 + 2^−25
)

func columnFMA(k int) string { return fmt.Sprintf("Y%d", k) }   // 0 … 5
func spareFMA(k int) string  { return fmt.Sprintf("Y%d", 6+k) } // 0 … 4

// fmaConstants are rows of four equal words. lower and upper are c and −c, with which a column below the middle and one from the middle
// on begin, to cancel what the products leave. The suffix 2 doubles that for a sum of two products, and Lift adds lift.
var fmaConstants = []struct {
	name  string
	value uint64
}{
	{"high", 0x41a << 52},
	{"low", 0x41a<<52 + 1},
	{"whole", 0x433 << 52},  // 2^52, which converts a digit x to a double
	{"scaled", 0x3e6 << 52}, // 2^−25, which converts it to x·2^−77
	{"mask", 1<<52 - 1},
	{"carried", carried},
	{"lift", lift},
	{"lower", 0x41a << 52},
	{"lower2", 0x834 << 52},
	{"upper", -(0x41a << 52) & (1<<64 - 1)},
	{"upper2", -(0x834 << 52) & (1<<64 - 1)},
	{"lowerLift", 0x41a<<52 + lift},
	{"upperLift", (-(0x41a << 52) + lift) & (1<<64 - 1)},
}

// AVX2 has no arithmetic right shift of 64-bit words, so carries are stored with a bias of 2^10. column + lift + carry then has a
// bias of 2^62, and a logical shift by 52 gives the next biased carry. Columns may lie between −2^62 and 3·2^62.
const (
	carried = 1 << 10
	lift    = 1<<62 - carried
)

// The scratch memory starts with rows for the signs of the four operands and for one digit. Arrays follow at multiples of a unit,
// which is a quarter of a group; R10 holds its size in bytes. Reductions reuse the operands' arrays.
const (
	fmaTop    = 4 * fmaRow
	fmaArrays = 8 * fmaRow

	operandUnits = 4 // all digits (two units), the digits of the Karatsuba difference, and the same as integers
	unitLow      = 4 * operandUnits
	unitHigh     = unitLow + 4
	unitMiddle   = unitHigh + 4

	unitRemainder = 0 // doubles
	unitQuotient  = 2 // doubles
	unitSubtract  = 4 // the quotient of the low half
	unitUnused    = 6
)

// fma emits the fma kernel.
func (a *assembler) fma() {
	for _, c := range fmaConstants {
		a.WriteString("\n")
		for i := range 4 {
			fmt.Fprintf(a, "DATA %sFMA<>+%d(SB)/8, $%#016x\n", c.name, 8*i, c.value)
		}
		fmt.Fprintf(a, "GLOBL %sFMA<>(SB), RODATA|NOPTR, $%d\n", c.name, fmaRow)
	}
	a.WriteString("\n// Toward zero, no exceptions.\nDATA modeFMA<>+0(SB)/4, $0x7f80\nGLOBL modeFMA<>(SB), RODATA|NOPTR, $4\n")

	a.fmaPrepare()
	a.fmaProducts()
	a.fmaSquare()
	a.fmaKaratsuba()
	a.fmaReduce()
	a.fmaEntries()
	a.fmaPicks()
}

// constantFMA returns the operand for one of fmaConstants.
func constantFMA(name string) string { return name + "FMA<>(SB)" }

// local begins a file-local function that takes its arguments in registers.
func (a *assembler) local(name string) {
	fmt.Fprintf(a, "\nTEXT %sFMA<>(SB), NOSPLIT|NOFRAME, $0-0\n", name)
}

func (a *assembler) call(name string) { a.op("CALL %sFMA<>(SB)", name) }

// unit loads the address of an array of the scratch memory into a register.
func (a *assembler) unit(number int, register string) {
	if number == 0 {
		a.op("LEAQ %d(BX), %s", fmaArrays, register)
		return
	}
	a.op("IMUL3Q $%d, R10, %s", number, register)
	a.op("LEAQ %d(BX)(%s*1), %s", fmaArrays, register, register)
}

// cell names one digit product: a row at DI to multiply by factorFMA, and the column that receives it.
type cell struct{ row, column int }

// multiply emits up to five products with the given row at SI, and adds them to their columns.
func (a *assembler) multiply(row int, cells ...cell) {
	a.op("VMOVUPD %d(SI), %s", row*fmaRow, factorFMA)
	for i, c := range cells {
		a.op("VMOVAPD %s, %s", factorFMA, spareFMA(i))
		a.op("VFMADD132PD %d(DI), %s, %s", c.row*fmaRow, highFMA, spareFMA(i))
	}
	for i, c := range cells {
		a.add(spareFMA(i), columnFMA(c.column+1))
		a.op("VSUBPD %s, %s, %s", lowFMA, spareFMA(i), spareFMA(i))
	}
	for i, c := range cells {
		a.op("VFNMADD231PD %d(DI), %s, %s", c.row*fmaRow, factorFMA, spareFMA(i))
	}
	for i, c := range cells {
		a.add(spareFMA(i), columnFMA(c.column))
	}
}

func (a *assembler) add(what, to string) { a.op("VPADDQ %s, %s, %s", what, to, to) }

// rows emits a loop over CX > 0 rows, ascending from SI, that multiplies each by five rows descending from DI.
func (a *assembler) rows(name string) {
	a.label(name)
	a.multiply(0, cell{0, 0}, cell{1, 1}, cell{2, 2}, cell{3, 3}, cell{4, 4})
	a.op("ADDQ $%d, SI", fmaRow)
	a.op("SUBQ $%d, DI", fmaRow)
	a.op("DECQ CX")
	a.op("JNZ %s", name)
}

// beginColumns moves the sixth column to the first, and initialises the first five with a constant.
func (a *assembler) beginColumns(constant string) {
	a.op("VPADDQ %s, %s, %s", constantFMA(constant), columnFMA(5), columnFMA(0))
	for k := 1; k < 5; k++ {
		a.op("VMOVDQU %s, %s", constantFMA(constant), columnFMA(k))
	}
	a.clear(columnFMA(5))
}

func (a *assembler) clear(register string) { a.op("VPXOR %s, %s, %s", register, register, register) }

// below emits the products of x·y for the step at column R9/32 < n.
func (a *assembler) below(name, x, y string) {
	a.op("MOVQ %s, SI", x)
	a.op("LEAQ (%s)(R9*1), DI", y)
	a.op("MOVQ R9, CX")
	a.op("SHRQ $5, CX")
	a.op("INCQ CX")
	a.rows(name)

	a.op("ADDQ $%d, DI", fmaRow)
	a.multiply(0, cell{0, 1}, cell{1, 2}, cell{2, 3}, cell{3, 4})
	a.multiply(1, cell{0, 2}, cell{1, 3}, cell{2, 4})
	a.multiply(2, cell{0, 3}, cell{1, 4})
	a.multiply(3, cell{0, 4})
}

// above emits the products of x·y for the step at column n + R9/32. The register size holds the bytes of n rows.
func (a *assembler) above(name, x, y, size string) {
	a.corner5(x, y, size)
	a.op("MOVQ %s, CX", size)
	a.op("SUBQ R9, CX")
	a.op("SHRQ $5, CX")
	a.op("SUBQ $5, CX")
	a.op("JZ %s_done", name)
	a.op("ADDQ $%d, SI", 4*fmaRow)
	a.op("SUBQ $%d, DI", fmaRow)
	a.rows(name)
	a.label(name + "_done")
}

// corner5 adds the products of a step from column n on whose rows do not reach all five columns. Afterwards SI is at the first of
// four rows of x, and DI at the fourth row from the end of y.
func (a *assembler) corner5(x, y, size string) {
	a.op("LEAQ %d(%s)(R9*1), SI", fmaRow, x)
	a.op("LEAQ %d(%s)(%s*1), DI", -4*fmaRow, y, size)
	a.multiply(0, cell{3, 0})
	a.multiply(1, cell{2, 0}, cell{3, 1})
	a.multiply(2, cell{1, 0}, cell{2, 1}, cell{3, 2})
	a.multiply(3, cell{0, 0}, cell{1, 1}, cell{2, 2}, cell{3, 3})
}

// normalise emits one step of carry propagation: register = (register + carry) mod 2^52, and the new carry.
func (a *assembler) normalise(register, carry string) {
	a.add(carry, register)
	a.op("VPSRLQ $52, %s, %s", register, carry)
	a.op("VPAND %s, %s, %s", constantFMA("mask"), register, register)
}

// toDouble converts a digit to a double. scale is the constant "whole" or "scaled".
func (a *assembler) toDouble(register, scale string) {
	a.op("VPOR %s, %s, %s", scale, register, register)
	a.op("VSUBPD %s, %s, %s", scale, register, register)
}
