//go:build !purego

#include "textflag.h"

// TERM adds the coefficient in Y8 times eight values of the row at R10 to an accumulator. It rounds the product, as the portable
// loop does.
#define TERM(offset, sum) \
	VMULPS offset(R10), Y8, Y9 \
	VADDPS Y9, sum, sum

// func addCombinationAVX(dst, coefficients, rows []float32, stride int)
TEXT ·addCombinationAVX(SB), NOSPLIT, $0-80
	MOVQ dst_base+0(FP), DI
	MOVQ dst_len+8(FP), CX
	MOVQ coefficients_base+24(FP), R8
	MOVQ coefficients_len+32(FP), R9
	MOVQ rows_base+48(FP), SI
	MOVQ stride+72(FP), DX
	SHLQ $2, DX

wide: // 64 elements at a time
	CMPQ    CX, $64
	JLT     narrow
	VMOVUPS 0(DI), Y0
	VMOVUPS 32(DI), Y1
	VMOVUPS 64(DI), Y2
	VMOVUPS 96(DI), Y3
	VMOVUPS 128(DI), Y4
	VMOVUPS 160(DI), Y5
	VMOVUPS 192(DI), Y6
	VMOVUPS 224(DI), Y7
	MOVQ    SI, R10
	XORQ    AX, AX

wideTerm:
	VBROADCASTSS (R8)(AX*4), Y8
	TERM(0, Y0)
	TERM(32, Y1)
	TERM(64, Y2)
	TERM(96, Y3)
	TERM(128, Y4)
	TERM(160, Y5)
	TERM(192, Y6)
	TERM(224, Y7)
	ADDQ         DX, R10
	INCQ         AX
	CMPQ         AX, R9
	JLT          wideTerm

	VMOVUPS Y0, 0(DI)
	VMOVUPS Y1, 32(DI)
	VMOVUPS Y2, 64(DI)
	VMOVUPS Y3, 96(DI)
	VMOVUPS Y4, 128(DI)
	VMOVUPS Y5, 160(DI)
	VMOVUPS Y6, 192(DI)
	VMOVUPS Y7, 224(DI)
	ADDQ    $256, DI
	ADDQ    $256, SI
	SUBQ    $64, CX
	JMP     wide

narrow: // 16 elements at a time
	CMPQ    CX, $16
	JLT     done
	VMOVUPS 0(DI), Y0
	VMOVUPS 32(DI), Y1
	MOVQ    SI, R10
	XORQ    AX, AX

narrowTerm:
	VBROADCASTSS (R8)(AX*4), Y8
	TERM(0, Y0)
	TERM(32, Y1)
	ADDQ         DX, R10
	INCQ         AX
	CMPQ         AX, R9
	JLT          narrowTerm

	VMOVUPS Y0, 0(DI)
	VMOVUPS Y1, 32(DI)
	ADDQ    $64, DI
	ADDQ    $64, SI
	SUBQ    $16, CX
	JMP     narrow

done:
	VZEROUPPER
	RET

// ROW adds a coefficient times the sixteen values in Y8 and Y9 to the two accumulators of a row.
#define ROW(coefficient, low, high) \
	VBROADCASTSS coefficient, Y10 \
	VMULPS       Y8, Y10, Y11     \
	VADDPS       Y11, low, low    \
	VMULPS       Y9, Y10, Y11     \
	VADDPS       Y11, high, high

// func addBlockAVX(dst, left, right *float32, columns, terms, stride, leftStride int)
TEXT ·addBlockAVX(SB), NOSPLIT, $0-56
	MOVQ dst+0(FP), DI
	MOVQ right+16(FP), SI
	MOVQ columns+24(FP), CX
	MOVQ stride+40(FP), DX
	MOVQ leftStride+48(FP), BX
	SHLQ $2, DX
	SHLQ $2, BX
	LEAQ (DX)(DX*2), R8 // three rows of dst
	LEAQ (BX)(BX*2), R9 // three rows of left

tile: // four rows of sixteen elements stay in Y0 to Y7 for all terms
	VMOVUPS (DI), Y0
	VMOVUPS 32(DI), Y1
	VMOVUPS (DI)(DX*1), Y2
	VMOVUPS 32(DI)(DX*1), Y3
	VMOVUPS (DI)(DX*2), Y4
	VMOVUPS 32(DI)(DX*2), Y5
	VMOVUPS (DI)(R8*1), Y6
	VMOVUPS 32(DI)(R8*1), Y7
	MOVQ    SI, R10
	MOVQ    left+8(FP), R11
	MOVQ    terms+32(FP), AX

tileTerm:
	VMOVUPS (R10), Y8
	VMOVUPS 32(R10), Y9
	ROW((R11), Y0, Y1)
	ROW((R11)(BX*1), Y2, Y3)
	ROW((R11)(BX*2), Y4, Y5)
	ROW((R11)(R9*1), Y6, Y7)
	ADDQ    DX, R10
	ADDQ    $4, R11
	DECQ    AX
	JNZ     tileTerm

	VMOVUPS Y0, (DI)
	VMOVUPS Y1, 32(DI)
	VMOVUPS Y2, (DI)(DX*1)
	VMOVUPS Y3, 32(DI)(DX*1)
	VMOVUPS Y4, (DI)(DX*2)
	VMOVUPS Y5, 32(DI)(DX*2)
	VMOVUPS Y6, (DI)(R8*1)
	VMOVUPS Y7, 32(DI)(R8*1)
	ADDQ    $64, DI
	ADDQ    $64, SI
	SUBQ    $16, CX
	JGT     tile
	VZEROUPPER
	RET

// ROW512 adds a coefficient times the sixteen values in Z8 to the accumulator of a row.
#define ROW512(coefficient, sum) \
	VBROADCASTSS coefficient, Z10 \
	VMULPS       Z8, Z10, Z11     \
	VADDPS       Z11, sum, sum

// func addBlockAVX512(dst, left, right *float32, columns, terms, stride, leftStride int)
TEXT ·addBlockAVX512(SB), NOSPLIT, $0-56
	MOVQ dst+0(FP), DI
	MOVQ right+16(FP), SI
	MOVQ columns+24(FP), CX
	MOVQ stride+40(FP), DX
	MOVQ leftStride+48(FP), BX
	SHLQ $2, DX
	SHLQ $2, BX
	LEAQ (DX)(DX*2), R8 // three rows of dst
	LEAQ (BX)(BX*2), R9 // three rows of left

tile: // four rows of sixteen elements stay in Z0 to Z3 for all terms
	VMOVUPS (DI), Z0
	VMOVUPS (DI)(DX*1), Z1
	VMOVUPS (DI)(DX*2), Z2
	VMOVUPS (DI)(R8*1), Z3
	MOVQ    SI, R10
	MOVQ    left+8(FP), R11
	MOVQ    terms+32(FP), AX

tileTerm:
	VMOVUPS (R10), Z8
	ROW512((R11), Z0)
	ROW512((R11)(BX*1), Z1)
	ROW512((R11)(BX*2), Z2)
	ROW512((R11)(R9*1), Z3)
	ADDQ    DX, R10
	ADDQ    $4, R11
	DECQ    AX
	JNZ     tileTerm

	VMOVUPS Z0, (DI)
	VMOVUPS Z1, (DI)(DX*1)
	VMOVUPS Z2, (DI)(DX*2)
	VMOVUPS Z3, (DI)(R8*1)
	ADDQ    $64, DI
	ADDQ    $64, SI
	SUBQ    $16, CX
	JGT     tile
	VZEROUPPER
	RET
