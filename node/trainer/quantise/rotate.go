package quantise

import (
	"encoding/binary"
	"math/rand/v2"
)

// A tensor is rotated as a matrix of BlockSize rows, filled row by row and padded with zeros. Each row is shifted cyclically by a
// random offset, and each column is then a block. So a block has values from all over the tensor, and never a single row or
// column of a weight matrix, whose changes can be much larger than those of the others.
const (
	sqrtBlock = 64 // the Hadamard transform stretches a block by this factor
	tileWidth = 16 // blocks that are transformed together: one cache line of each row
)

// tile holds up to tileWidth blocks side by side.
type tile[T float32 | int32] [BlockSize][tileWidth]T

// rotation is the public randomness of one pass over a tensor.
type rotation struct {
	blocks  int
	offsets [BlockSize]int32
	signs   [2 * BlockSize]byte // of the current tile: 16 bits for each row
	random  *rand.ChaCha8
}

func newRotation(blocks int, seed [32]byte) *rotation {
	r := &rotation{blocks: blocks, random: rand.NewChaCha8(seed)}
	for row := range r.offsets {
		r.offsets[row] = int32(r.random.Uint64() % uint64(blocks))
	}
	return r
}

// nextTile draws the signs of the tile that begins at block first, and returns its width.
func (r *rotation) nextTile(first int) int {
	_, _ = r.random.Read(r.signs[:]) // it never fails
	return min(tileWidth, r.blocks-first)
}

// row locates a row of the current tile in the tensor. The row begins at index at. Its values are consecutive, except that index
// end wraps around to end−blocks. Bit j of signs negates value j.
func (r *rotation) row(row, first int) (at, end int, signs uint32) {
	column := first + int(r.offsets[row])
	if column >= r.blocks {
		column -= r.blocks
	}
	return row*r.blocks + column, (row + 1) * r.blocks, uint32(binary.LittleEndian.Uint16(r.signs[2*row:]))
}

// hadamard applies the unnormalised Walsh–Hadamard transform to the first width columns, three of its twelve stages in each pass.
// Applying it twice multiplies by BlockSize.
func hadamard[T float32 | int32](t *tile[T], width int) {
	width = min(width, tileWidth) // spares the bounds checks below
	for h := 1; h < BlockSize; h *= 8 {
		for group := 0; group < BlockSize; group += 8 * h {
			for i := group; i < group+h; i++ {
				r0, r1, r2, r3 := &t[i], &t[i+h], &t[i+2*h], &t[i+3*h]
				r4, r5, r6, r7 := &t[i+4*h], &t[i+5*h], &t[i+6*h], &t[i+7*h]
				for j := range width {
					a0, a1, a2, a3 := r0[j]+r1[j], r0[j]-r1[j], r2[j]+r3[j], r2[j]-r3[j]
					a4, a5, a6, a7 := r4[j]+r5[j], r4[j]-r5[j], r6[j]+r7[j], r6[j]-r7[j]
					b0, b1, b2, b3 := a0+a2, a1+a3, a0-a2, a1-a3
					b4, b5, b6, b7 := a4+a6, a5+a7, a4-a6, a5-a7
					r0[j], r1[j], r2[j], r3[j] = b0+b4, b1+b5, b2+b6, b3+b7
					r4[j], r5[j], r6[j], r7[j] = b0-b4, b1-b5, b2-b6, b3-b7
				}
			}
		}
	}
}
