//go:build !purego

#include "textflag.h"

// In every function AX is the index of the next value, and CX their number: a positive multiple of eight.
#define NEXT(step) \
	ADDQ $step, AX \
	CMPQ AX, CX    \
	JLT  loop

// func largestBitsAVX2(values *byte, n int) uint32
TEXT ·largestBitsAVX2(SB), NOSPLIT, $0-20
	MOVQ     values+0(FP), SI
	MOVQ     n+8(FP), CX
	XORQ     AX, AX
	VPXOR    Y0, Y0, Y0
	VPCMPEQD Y1, Y1, Y1
	VPSRLD   $1, Y1, Y1 // all bits but the sign

loop:
	VPAND   (SI)(AX*4), Y1, Y2
	VPMAXUD Y2, Y0, Y0
	NEXT(8)

	VEXTRACTI128 $1, Y0, X1
	VPMAXUD      X1, X0, X0
	VPSRLDQ      $8, X0, X1
	VPMAXUD      X1, X0, X0
	VPSRLDQ      $4, X0, X1
	VPMAXUD      X1, X0, X0
	VMOVD        X0, AX
	MOVL         AX, ret+16(FP)
	VZEROUPPER
	RET

// func negateAVX2(values *byte, n int)
TEXT ·negateAVX2(SB), NOSPLIT, $0-16
	MOVQ     values+0(FP), DI
	MOVQ     n+8(FP), CX
	XORQ     AX, AX
	VPCMPEQD Y1, Y1, Y1
	VPSLLD   $31, Y1, Y1 // the sign

loop:
	VPXOR   (DI)(AX*4), Y1, Y0
	VMOVDQU Y0, (DI)(AX*4)
	NEXT(8)
	VZEROUPPER
	RET

// func roundAVX2(words *int64, values, dice *byte, n int, constants *[3]float64)
TEXT ·roundAVX2(SB), NOSPLIT, $0-40
	MOVQ         words+0(FP), DI
	MOVQ         values+8(FP), SI
	MOVQ         dice+16(FP), BX
	MOVQ         n+24(FP), CX
	MOVQ         constants+32(FP), DX
	XORQ         AX, AX
	VBROADCASTSD 0(DX), Y5             // the scale
	VBROADCASTSD 8(DX), Y6             // ½
	VBROADCASTSD 16(DX), Y7            // 2⁻¹⁶

loop:
	VPMOVZXWD   (BX)(AX*2), X1
	VCVTDQ2PD   X1, Y1
	VADDPD      Y6, Y1, Y1
	VMULPD      Y7, Y1, Y1     // the dither
	VCVTPS2PD   (SI)(AX*4), Y0
	VMULPD      Y5, Y0, Y0
	VADDPD      Y1, Y0, Y0
	VROUNDPD    $9, Y0, Y0     // down, without an exception
	VCVTTPD2DQY Y0, X0
	VPMOVSXDQ   X0, Y0
	VMOVDQU     Y0, (DI)(AX*8)
	NEXT(4)
	VZEROUPPER
	RET

// func scaleAVX2(dst *float64, words *int64, n int, unit float64)
TEXT ·scaleAVX2(SB), NOSPLIT, $0-32
	MOVQ         dst+0(FP), DI
	MOVQ         words+8(FP), SI
	MOVQ         n+16(FP), CX
	VBROADCASTSD unit+24(FP), Y7
	XORQ         AX, AX

loop:
	VMOVUPS   (SI)(AX*8), X0
	VSHUFPS   $0x88, 16(SI)(AX*8), X0, X0 // the low halves of four words
	VCVTDQ2PD X0, Y0
	VMULPD    Y7, Y0, Y0
	VMOVUPD   Y0, (DI)(AX*8)
	NEXT(4)
	VZEROUPPER
	RET

// func widenAVX2(dst *float64, src *float32, n int)
TEXT ·widenAVX2(SB), NOSPLIT, $0-24
	MOVQ dst+0(FP), DI
	MOVQ src+8(FP), SI
	MOVQ n+16(FP), CX
	XORQ AX, AX

loop:
	VCVTPS2PD (SI)(AX*4), Y0
	VMOVUPD   Y0, (DI)(AX*8)
	NEXT(4)
	VZEROUPPER
	RET

// func addScaledAVX2(dst *float32, values *byte, n int, factor float64, sums *[2][lanes]float64)
TEXT ·addScaledAVX2(SB), NOSPLIT, $0-40
	MOVQ         dst+0(FP), DI
	MOVQ         values+8(FP), SI
	MOVQ         n+16(FP), CX
	VBROADCASTSD factor+24(FP), Y7
	MOVQ         sums+32(FP), DX
	XORQ         AX, AX
	VMOVUPD      (DX), Y5
	VMOVUPD      32(DX), Y6

loop:
	VCVTPS2PD  (DI)(AX*4), Y0 // old
	VCVTPS2PD  (SI)(AX*4), Y1
	VMULPD     Y7, Y1, Y1     // x
	VCVTPD2PSY Y1, X2
	VADDPS     (DI)(AX*4), X2, X2
	VMOVUPS    X2, (DI)(AX*4)
	VMULPD     Y0, Y0, Y0
	VADDPD     Y0, Y5, Y5
	VMULPD     Y1, Y1, Y1
	VADDPD     Y1, Y6, Y6
	NEXT(4)

	VMOVUPD Y5, (DX)
	VMOVUPD Y6, 32(DX)
	VZEROUPPER
	RET
