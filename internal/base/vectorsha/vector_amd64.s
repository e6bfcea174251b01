//go:build !purego

#include "textflag.h"

// This is the hash computation of FIPS 180-4, section 6.2.2, with its symbols. A register holds one word of all eight lanes:
//
//	Y0 to Y7    the working variables a to h
//	Y8 to Y13   scratch
//	Y14         the shuffle that swaps the bytes of each word
//	Y16 to Y31  the latest sixteen words of the message schedule W

// Truth tables for VPTERNLOGD.
#define XOR3 $0x96
#define CH   $0xca
#define MAJ  $0xe8

// ADD_SIGMA adds one of the functions Σ and σ of x to sum. Their third operation is a rotation for Σ, and a shift for σ.
#define ADD_SIGMA(x, n1, n2, third, n3, sum) \
	VPRORD     $n1, x, Y8        \
	VPRORD     $n2, x, Y9        \
	third      $n3, x, Y10       \
	VPTERNLOGD XOR3, Y10, Y9, Y8 \
	VPADDD     Y8, sum, sum

// ADD_LOGIC adds Ch(x, y, z) or Maj(x, y, z) to sum.
#define ADD_LOGIC(table, x, y, z, sum) \
	VMOVDQA    x, Y8           \
	VPTERNLOGD table, z, y, Y8 \
	VPADDD     Y8, sum, sum

// ROUND leaves the new e in d, and the new a in h. The next round renames the variables instead of moving them.
#define ROUND(a, b, c, d, e, f, g, h, w, t) \
	VPADDD.BCST (4*t)(R12), h, h       \
	VPADDD      w, h, h                \
	ADD_LOGIC(CH, e, f, g, h)          \
	ADD_SIGMA(e, 6, 11, VPRORD, 25, h) \
	VPADDD      h, d, d                \
	ADD_LOGIC(MAJ, a, b, c, h)         \
	ADD_SIGMA(a, 2, 13, VPRORD, 22, h)

// SCHEDULE replaces W[t−16] by W[t]. The others are W[t−15], W[t−7] and W[t−2].
#define SCHEDULE(w16, w15, w7, w2) \
	ADD_SIGMA(w15, 7, 18, VPSRLD, 3, w16)  \
	VPADDD w7, w16, w16                    \
	ADD_SIGMA(w2, 17, 19, VPSRLD, 10, w16)

// LOAD_PAIR reads four big-endian words of two lanes into the halves of y, whose lower half is x.
#define LOAD_PAIR(at, low, high, x, y) \
	VMOVDQU     at(low)(CX*1), x         \
	VINSERTI128 $1, at(high)(CX*1), y, y \
	VPSHUFB     Y14, y, y

// LOAD reads four words of every lane, and transposes them into a register for each word.
#define LOAD(at, w0, w1, w2, w3) \
	LOAD_PAIR(at, AX, R8, X8, Y8)    \
	LOAD_PAIR(at, BX, R9, X9, Y9)    \
	LOAD_PAIR(at, DX, R10, X10, Y10) \
	LOAD_PAIR(at, SI, R11, X11, Y11) \
	VPUNPCKLDQ  Y9, Y8, Y12          \
	VPUNPCKLDQ  Y11, Y10, Y13        \
	VPUNPCKLQDQ Y13, Y12, w0         \
	VPUNPCKHQDQ Y13, Y12, w1         \
	VPUNPCKHDQ  Y9, Y8, Y12          \
	VPUNPCKHDQ  Y11, Y10, Y13        \
	VPUNPCKLQDQ Y13, Y12, w2         \
	VPUNPCKHQDQ Y13, Y12, w3

// ACCUMULATE adds a working variable to word i of the hash value, with which the next block begins.
#define ACCUMULATE(i, y) \
	VPADDD  (32*i)(DI), y, y \
	VMOVDQU y, (32*i)(DI)

// func compress(s *state, blocks *[Lanes][]byte)
TEXT ·compress(SB), NOSPLIT, $0-16
	MOVQ blocks+8(FP), DI
	MOVQ 8(DI), R13 // the length of a lane
	XORQ CX, CX     // the offset of the block

	// The address of each lane, from slice headers of 24 bytes.
	MOVQ 0(DI), AX
	MOVQ 24(DI), BX
	MOVQ 48(DI), DX
	MOVQ 72(DI), SI
	MOVQ 96(DI), R8
	MOVQ 120(DI), R9
	MOVQ 144(DI), R10
	MOVQ 168(DI), R11

	MOVQ    s+0(FP), DI
	VMOVDQU 0(DI), Y0
	VMOVDQU 32(DI), Y1
	VMOVDQU 64(DI), Y2
	VMOVDQU 96(DI), Y3
	VMOVDQU 128(DI), Y4
	VMOVDQU 160(DI), Y5
	VMOVDQU 192(DI), Y6
	VMOVDQU 224(DI), Y7

	VBROADCASTI128 byteSwap<>(SB), Y14

block:
	LOAD(0, Y16, Y17, Y18, Y19)
	LOAD(16, Y20, Y21, Y22, Y23)
	LOAD(32, Y24, Y25, Y26, Y27)
	LOAD(48, Y28, Y29, Y30, Y31)
	LEAQ constants<>(SB), R12
	MOVQ $4, R14 // times sixteen rounds

rounds:
	ROUND(Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y16, 0)
	ROUND(Y7, Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y17, 1)
	ROUND(Y6, Y7, Y0, Y1, Y2, Y3, Y4, Y5, Y18, 2)
	ROUND(Y5, Y6, Y7, Y0, Y1, Y2, Y3, Y4, Y19, 3)
	ROUND(Y4, Y5, Y6, Y7, Y0, Y1, Y2, Y3, Y20, 4)
	ROUND(Y3, Y4, Y5, Y6, Y7, Y0, Y1, Y2, Y21, 5)
	ROUND(Y2, Y3, Y4, Y5, Y6, Y7, Y0, Y1, Y22, 6)
	ROUND(Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y0, Y23, 7)
	ROUND(Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y24, 8)
	ROUND(Y7, Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y25, 9)
	ROUND(Y6, Y7, Y0, Y1, Y2, Y3, Y4, Y5, Y26, 10)
	ROUND(Y5, Y6, Y7, Y0, Y1, Y2, Y3, Y4, Y27, 11)
	ROUND(Y4, Y5, Y6, Y7, Y0, Y1, Y2, Y3, Y28, 12)
	ROUND(Y3, Y4, Y5, Y6, Y7, Y0, Y1, Y2, Y29, 13)
	ROUND(Y2, Y3, Y4, Y5, Y6, Y7, Y0, Y1, Y30, 14)
	ROUND(Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y0, Y31, 15)
	DECQ R14
	JZ   accumulate

	SCHEDULE(Y16, Y17, Y25, Y30)
	SCHEDULE(Y17, Y18, Y26, Y31)
	SCHEDULE(Y18, Y19, Y27, Y16)
	SCHEDULE(Y19, Y20, Y28, Y17)
	SCHEDULE(Y20, Y21, Y29, Y18)
	SCHEDULE(Y21, Y22, Y30, Y19)
	SCHEDULE(Y22, Y23, Y31, Y20)
	SCHEDULE(Y23, Y24, Y16, Y21)
	SCHEDULE(Y24, Y25, Y17, Y22)
	SCHEDULE(Y25, Y26, Y18, Y23)
	SCHEDULE(Y26, Y27, Y19, Y24)
	SCHEDULE(Y27, Y28, Y20, Y25)
	SCHEDULE(Y28, Y29, Y21, Y26)
	SCHEDULE(Y29, Y30, Y22, Y27)
	SCHEDULE(Y30, Y31, Y23, Y28)
	SCHEDULE(Y31, Y16, Y24, Y29)
	ADDQ $64, R12
	JMP  rounds

accumulate:
	ACCUMULATE(0, Y0)
	ACCUMULATE(1, Y1)
	ACCUMULATE(2, Y2)
	ACCUMULATE(3, Y3)
	ACCUMULATE(4, Y4)
	ACCUMULATE(5, Y5)
	ACCUMULATE(6, Y6)
	ACCUMULATE(7, Y7)
	ADDQ $64, CX
	CMPQ CX, R13
	JLT  block
	VZEROUPPER
	RET

// func hasSHA() bool
TEXT ·hasSHA(SB), NOSPLIT, $0-1
	MOVL  $7, AX // the extended features
	XORL  CX, CX
	CPUID
	BTL   $29, BX
	SETCS ret+0(FP)
	RET

DATA  byteSwap<>+0(SB)/8, $0x0405060700010203
DATA  byteSwap<>+8(SB)/8, $0x0c0d0e0f08090a0b
GLOBL byteSwap<>(SB), RODATA|NOPTR, $16

// CONSTANTS defines K[t] to K[t+3] (section 4.2.2).
#define CONSTANTS(t, a, b, c, d) \
	DATA constants<>+(4*t+0)(SB)/4, $a  \
	DATA constants<>+(4*t+4)(SB)/4, $b  \
	DATA constants<>+(4*t+8)(SB)/4, $c  \
	DATA constants<>+(4*t+12)(SB)/4, $d

CONSTANTS(0, 0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5)
CONSTANTS(4, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5)
CONSTANTS(8, 0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3)
CONSTANTS(12, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174)
CONSTANTS(16, 0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc)
CONSTANTS(20, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da)
CONSTANTS(24, 0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7)
CONSTANTS(28, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967)
CONSTANTS(32, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13)
CONSTANTS(36, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85)
CONSTANTS(40, 0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3)
CONSTANTS(44, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070)
CONSTANTS(48, 0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5)
CONSTANTS(52, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3)
CONSTANTS(56, 0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208)
CONSTANTS(60, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2)
GLOBL constants<>(SB), RODATA|NOPTR, $256
