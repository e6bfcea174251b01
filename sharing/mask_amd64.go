//go:build !purego

package sharing

import "golang.org/x/sys/cpu"

// vectorLanes returns how many of n lanes the AVX2 assembly processes, eight at a time. The Go loops of mask.go do the rest, with the
// same results.
func (r Ring) vectorLanes(n int) int {
	if r != Ring32 || !cpu.X86.HasAVX2 {
		return 0
	}
	return n &^ 7
}

// The functions below, in mask_amd64.s, are the inner loops of Ring.AddTo, Ring.Put and Ring.Values for 32-bit lanes. n must be a
// positive multiple of eight, and they check no bounds. flip is all ones to subtract.

//go:noescape
func addLanes(a, b *byte, n int, flip uint64)

//go:noescape
func narrowLanes(lanes *byte, values *int64, n int)

//go:noescape
func widenLanes(values *int64, lanes *byte, n int)
