//go:build !purego

#include "textflag.h"

#define BETA1 Y8
#define GAIN1 Y9
#define BETA2 Y10
#define GAIN2 Y11
#define RATE Y12
#define EPSILON Y13
#define RETAIN Y14

// STORE rounds four float64 to float32, and writes them at index AX.
#define STORE(values, array) \
	VCVTPD2PSY values, X7 \
	VMOVUPS    X7, (array)(AX*4)

// func adamAVX(to, from *[3]*byte, directions []float64, constants *[7]float64)
TEXT ·adamAVX(SB), NOSPLIT, $0-48
	MOVQ         to+0(FP), AX
	MOVQ         0(AX), R8
	MOVQ         8(AX), R9
	MOVQ         16(AX), R10
	MOVQ         from+8(FP), AX
	MOVQ         0(AX), R11
	MOVQ         8(AX), R12
	MOVQ         16(AX), R13
	MOVQ         directions_base+16(FP), SI
	MOVQ         directions_len+24(FP), CX
	MOVQ         constants+40(FP), AX
	VBROADCASTSD 0(AX), BETA1
	VBROADCASTSD 8(AX), GAIN1
	VBROADCASTSD 16(AX), BETA2
	VBROADCASTSD 24(AX), GAIN2
	VBROADCASTSD 32(AX), RATE
	VBROADCASTSD 40(AX), EPSILON
	VBROADCASTSD 48(AX), RETAIN
	XORQ         AX, AX

loop:
	VMOVUPD (SI)(AX*8), Y0

	// m = β₁·m + gain₁·direction
	VCVTPS2PD (R12)(AX*4), Y1
	VMULPD    BETA1, Y1, Y1
	VMULPD    GAIN1, Y0, Y3
	VADDPD    Y3, Y1, Y1
	STORE(Y1, R9)

	// v = β₂·v + gain₂·direction²
	VCVTPS2PD (R13)(AX*4), Y2
	VMULPD    BETA2, Y2, Y2
	VMULPD    Y0, Y0, Y3
	VMULPD    GAIN2, Y3, Y3
	VADDPD    Y3, Y2, Y2
	STORE(Y2, R10)

	// w = retain·w + rate·m / (√v + ε)
	VSQRTPD   Y2, Y2
	VADDPD    EPSILON, Y2, Y2
	VMULPD    RATE, Y1, Y1
	VDIVPD    Y2, Y1, Y1
	VCVTPS2PD (R11)(AX*4), Y3
	VMULPD    RETAIN, Y3, Y3
	VADDPD    Y1, Y3, Y3
	STORE(Y3, R8)

	ADDQ $4, AX
	CMPQ AX, CX
	JLT  loop
	VZEROUPPER
	RET
