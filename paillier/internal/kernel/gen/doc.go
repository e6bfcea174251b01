// Command gen generates ifma_amd64.s, the kernel for AVX-512 IFMA, and fma_amd64.s, the kernel for AVX2 and FMA, which fma.go
// describes. It is run by go generate.
//
// # Structure of the ifma kernel
//
// A digit has 52 bits, and a half is one of the two parts of the length of N in which package kernel stores a residue modulo N².
// Column k of a product is the sum of all terms of weight 2^(52k), before carries are propagated.
//
// Digit j of eight numbers is a row: one 512-bit register, or 64 bytes. The number of digits of a half is a multiple of ten. A
// tile is the product of five rows by ten rows. It adds to the fifteen columns that begin at the sum of both factors' first
// digits. VPMADD52LUQ adds the low 52 bits of eight products to a column, and VPMADD52HUQ the high 52 bits to the next column. So
// a tile is 100 instructions for 15 loads. Fifteen columns, ten rows of one factor and a few of the other fit into the 32
// registers.
//
// The shape of five by ten hides the latency of the multiplications. A column in the middle of a tile receives ten dependent
// additions, four cycles apart. Those 40 cycles are fewer than the 50 that 100 instructions take at two per cycle. In a tile of
// eight by eight both figures are 64, so every stall would cost time.
//
// A product is computed by product scanning, in steps of five columns. The columns stay in registers for all tiles that begin at
// column 5c, after which the lowest five are complete and are stored. Nothing is accumulated in memory.
package main
