//go:build !purego

#include "textflag.h"

// Lane i of each register belongs to message i. Z0 to Z7 hold the working variables, and Z16 to Z31 the latest words of the schedule.
// The names are those of FIPS 180-4, section 6.2.2.

#define LOW Z12
#define HIGH Z13
#define SWAP Z14

// LOAD reads the block at offset AX of a message, as big-endian words.
#define LOAD(i, row) \
	MOVQ      (8*i)(SI), R8   \
	VMOVDQU32 (R8)(AX*1), row \
	VPSHUFB   SWAP, row, row

// INTERLEAVE leaves the low halves of two rows in the first, and the high halves in the second.
#define INTERLEAVE(a, b) \
	VMOVDQA32 a, Z8      \
	VPERMT2D  b, LOW, a  \
	VPERMT2D  Z8, HIGH, b

// TRANSPOSE interleaves four rows in two stages.
#define TRANSPOSE(a, b, c, d) \
	INTERLEAVE(a, c) \
	INTERLEAVE(b, d) \
	INTERLEAVE(a, b) \
	INTERLEAVE(c, d)

// ADDSIGMA adds Σ₀ or Σ₁ of x to sum if last is VPRORD, and σ₀ or σ₁ if it is VPSRLD.
#define ADDSIGMA(x, i, j, k, last, sum) \
	VPRORD     $i, x, Z8          \
	VPRORD     $j, x, Z9          \
	last       $k, x, Z10         \
	VPTERNLOGD $0x96, Z10, Z9, Z8 \
	VPADDD     Z8, sum, sum

// ADDLOGIC adds a function of three bits to sum: Ch for the truth table 0xca, and Maj for 0xe8.
#define ADDLOGIC(truth, x, y, z, sum) \
	VMOVDQA32  x, Z11            \
	VPTERNLOGD $truth, z, y, Z11 \
	VPADDD     Z11, sum, sum

// ROUND leaves the next a in h, and the next e in d. BX points to the constants of sixteen rounds.
#define ROUND(t, w, a, b, c, d, e, f, g, h) \
	VPADDD.BCST (4*t)(BX), h, h       \
	VPADDD      w, h, h               \
	ADDLOGIC(0xca, e, f, g, h)        \
	ADDSIGMA(e, 6, 11, 25, VPRORD, h) \
	VPADDD      h, d, d               \
	ADDLOGIC(0xe8, a, b, c, h)        \
	ADDSIGMA(a, 2, 13, 22, VPRORD, h)

// SCHEDULE replaces word t by word t+16. Its other arguments are the words t+1, t+9 and t+14.
#define SCHEDULE(w, w1, w9, w14) \
	ADDSIGMA(w1, 7, 18, 3, VPSRLD, w) \
	VPADDD w9, w, w                   \
	ADDSIGMA(w14, 17, 19, 10, VPSRLD, w)

// FINISH adds word i of the state to a working variable, and stores it there.
#define FINISH(i, x) \
	VPADDD    (64*i)(DI), x, x \
	VMOVDQU32 x, (64*i)(DI)

// func compress(state *[8][Lanes]uint32, messages *[Lanes]*byte, count int, constants *table)
TEXT ·compress(SB), NOSPLIT, $0-32
	MOVQ      state+0(FP), DI
	MOVQ      messages+8(FP), SI
	MOVQ      count+16(FP), CX
	MOVQ      constants+24(FP), DX
	VMOVDQU32 0(DX), LOW
	VMOVDQU32 64(DX), HIGH
	VMOVDQU32 128(DX), SWAP
	VMOVDQU32 0(DI), Z0
	VMOVDQU32 64(DI), Z1
	VMOVDQU32 128(DI), Z2
	VMOVDQU32 192(DI), Z3
	VMOVDQU32 256(DI), Z4
	VMOVDQU32 320(DI), Z5
	VMOVDQU32 384(DI), Z6
	VMOVDQU32 448(DI), Z7
	XORQ      AX, AX

block:
	LOAD(0, Z16)
	LOAD(1, Z17)
	LOAD(2, Z18)
	LOAD(3, Z19)
	LOAD(4, Z20)
	LOAD(5, Z21)
	LOAD(6, Z22)
	LOAD(7, Z23)
	LOAD(8, Z24)
	LOAD(9, Z25)
	LOAD(10, Z26)
	LOAD(11, Z27)
	LOAD(12, Z28)
	LOAD(13, Z29)
	LOAD(14, Z30)
	LOAD(15, Z31)

	// Four stages turn sixteen words of each message into each word of sixteen messages.
	TRANSPOSE(Z16, Z20, Z24, Z28)
	TRANSPOSE(Z17, Z21, Z25, Z29)
	TRANSPOSE(Z18, Z22, Z26, Z30)
	TRANSPOSE(Z19, Z23, Z27, Z31)
	TRANSPOSE(Z16, Z17, Z18, Z19)
	TRANSPOSE(Z20, Z21, Z22, Z23)
	TRANSPOSE(Z24, Z25, Z26, Z27)
	TRANSPOSE(Z28, Z29, Z30, Z31)
	LEAQ 192(DX), BX
	MOVQ $4, R9

rounds:
	ROUND(0, Z16, Z0, Z1, Z2, Z3, Z4, Z5, Z6, Z7)
	ROUND(1, Z17, Z7, Z0, Z1, Z2, Z3, Z4, Z5, Z6)
	ROUND(2, Z18, Z6, Z7, Z0, Z1, Z2, Z3, Z4, Z5)
	ROUND(3, Z19, Z5, Z6, Z7, Z0, Z1, Z2, Z3, Z4)
	ROUND(4, Z20, Z4, Z5, Z6, Z7, Z0, Z1, Z2, Z3)
	ROUND(5, Z21, Z3, Z4, Z5, Z6, Z7, Z0, Z1, Z2)
	ROUND(6, Z22, Z2, Z3, Z4, Z5, Z6, Z7, Z0, Z1)
	ROUND(7, Z23, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z0)
	ROUND(8, Z24, Z0, Z1, Z2, Z3, Z4, Z5, Z6, Z7)
	ROUND(9, Z25, Z7, Z0, Z1, Z2, Z3, Z4, Z5, Z6)
	ROUND(10, Z26, Z6, Z7, Z0, Z1, Z2, Z3, Z4, Z5)
	ROUND(11, Z27, Z5, Z6, Z7, Z0, Z1, Z2, Z3, Z4)
	ROUND(12, Z28, Z4, Z5, Z6, Z7, Z0, Z1, Z2, Z3)
	ROUND(13, Z29, Z3, Z4, Z5, Z6, Z7, Z0, Z1, Z2)
	ROUND(14, Z30, Z2, Z3, Z4, Z5, Z6, Z7, Z0, Z1)
	ROUND(15, Z31, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z0)
	DECQ R9
	JZ   finish

	SCHEDULE(Z16, Z17, Z25, Z30)
	SCHEDULE(Z17, Z18, Z26, Z31)
	SCHEDULE(Z18, Z19, Z27, Z16)
	SCHEDULE(Z19, Z20, Z28, Z17)
	SCHEDULE(Z20, Z21, Z29, Z18)
	SCHEDULE(Z21, Z22, Z30, Z19)
	SCHEDULE(Z22, Z23, Z31, Z20)
	SCHEDULE(Z23, Z24, Z16, Z21)
	SCHEDULE(Z24, Z25, Z17, Z22)
	SCHEDULE(Z25, Z26, Z18, Z23)
	SCHEDULE(Z26, Z27, Z19, Z24)
	SCHEDULE(Z27, Z28, Z20, Z25)
	SCHEDULE(Z28, Z29, Z21, Z26)
	SCHEDULE(Z29, Z30, Z22, Z27)
	SCHEDULE(Z30, Z31, Z23, Z28)
	SCHEDULE(Z31, Z16, Z24, Z29)
	ADDQ $64, BX
	JMP  rounds

finish:
	FINISH(0, Z0)
	FINISH(1, Z1)
	FINISH(2, Z2)
	FINISH(3, Z3)
	FINISH(4, Z4)
	FINISH(5, Z5)
	FINISH(6, Z6)
	FINISH(7, Z7)
	ADDQ $64, AX
	DECQ CX
	JNZ  block
	VZEROUPPER
	RET
