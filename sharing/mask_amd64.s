//go:build !purego

#include "textflag.h"

// func addLanes(a, b *byte, n int, flip uint64)
TEXT ·addLanes(SB), NOSPLIT, $0-32
	MOVQ         a+0(FP), DI
	MOVQ         b+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVQ         flip+24(FP), AX
	VMOVQ        AX, X1
	VPBROADCASTQ X1, Y1
	XORQ         AX, AX

loop: // a−b = ¬(¬a+b), as in the portable loop
	VPXOR   (DI)(AX*4), Y1, Y0
	VPADDD  (SI)(AX*4), Y0, Y0
	VPXOR   Y1, Y0, Y0
	VMOVDQU Y0, (DI)(AX*4)
	ADDQ    $8, AX
	CMPQ    AX, CX
	JLT     loop
	VZEROUPPER
	RET

// func narrowLanes(lanes *byte, values *int64, n int)
TEXT ·narrowLanes(SB), NOSPLIT, $0-24
	MOVQ lanes+0(FP), DI
	MOVQ values+8(FP), SI
	MOVQ n+16(FP), CX
	XORQ AX, AX

loop:
	VMOVDQU (SI)(AX*8), Y0
	VSHUFPS $0x88, 32(SI)(AX*8), Y0, Y0 // the low halves of the values 0, 1, 4, 5, 2, 3, 6, 7
	VPERMQ  $0xd8, Y0, Y0               // in their order
	VMOVDQU Y0, (DI)(AX*4)
	ADDQ    $8, AX
	CMPQ    AX, CX
	JLT     loop
	VZEROUPPER
	RET

// func widenLanes(values *int64, lanes *byte, n int)
TEXT ·widenLanes(SB), NOSPLIT, $0-24
	MOVQ values+0(FP), DI
	MOVQ lanes+8(FP), SI
	MOVQ n+16(FP), CX
	XORQ AX, AX

loop:
	VPMOVSXDQ (SI)(AX*4), Y0
	VMOVDQU   Y0, (DI)(AX*8)
	ADDQ      $4, AX
	CMPQ      AX, CX
	JLT       loop
	VZEROUPPER
	RET
