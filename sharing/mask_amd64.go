//go:build !purego

package sharing

import "golang.org/x/sys/cpu"

// vectorLanes returns how many of n lanes the vector instructions take. The portable loops do the rest, with the same results.
func (r Ring) vectorLanes(n int) int {
	if r != Ring32 || !cpu.X86.HasAVX2 {
		return 0
	}
	return n &^ 7
}

// The functions take a positive multiple of eight lanes of 32 bits, and check no bounds.

//go:noescape
func addLanes(a, b *byte, n int, flip uint64)

//go:noescape
func narrowLanes(lanes *byte, values *int64, n int)

//go:noescape
func widenLanes(values *int64, lanes *byte, n int)
