//go:build !purego

package kernel

import "golang.org/x/sys/cpu"

// The adx kernel is the portable one with three inner loops in limbs_amd64.s. squareADX, addProductADX and montgomeryADX compute what
// portable's addSquare, addProduct and montgomery do, on n limbs, a multiple of four.

// hasADX reports whether the processor has MULX and two carry chains (Intel since Broadwell, AMD since Zen).
func hasADX() bool { return cpu.X86.HasADX && cpu.X86.HasBMI2 }

//go:noescape
func squareADX(t, a *uint64, n int)

//go:noescape
func addProductADX(t, a, b *uint64, n int)

//go:noescape
func montgomeryADX(t, modulus *uint64, n int, inverse *[4]uint64, quotient *uint64)
