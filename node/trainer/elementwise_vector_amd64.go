//go:build !purego

package trainer

import "golang.org/x/sys/cpu"

// hasVectors is a variable so that tests can compare both implementations.
var hasVectors = cpu.X86.HasAVX2

// prefix returns how many of n values the assembly takes: a multiple of eight. The assembly must not be called with none.
func prefix(n int) int {
	if !hasVectors {
		return 0
	}
	return n &^ 7
}

func largestBitsVector(values []byte) (done int, largest uint32) {
	if done = prefix(len(values) / 4); done > 0 {
		largest = largestBitsAVX2(&values[0], done)
	}
	return done, largest
}

func negateVector(values []byte) (done int) {
	if done = prefix(len(values) / 4); done > 0 {
		negateAVX2(&values[0], done)
	}
	return done
}

func roundVector(words []int64, values []byte, scale float64, dice []byte) (done int) {
	if done = prefix(len(words)); done > 0 {
		// 0.5 and 2⁻¹⁶ are the constants of Dither.
		roundAVX2(&words[0], &values[0], &dice[0], done, &[3]float64{scale, 0.5, 0x1p-16})
	}
	return done
}

func scaleVector(dst []float64, words []int64, unit float64) (done int) {
	if done = prefix(len(dst)); done > 0 {
		scaleAVX2(&dst[0], &words[0], done, unit)
	}
	return done
}

func widenVector(dst []float64, src []float32) (done int) {
	if done = prefix(len(dst)); done > 0 {
		widenAVX2(&dst[0], &src[0], done)
	}
	return done
}

func addScaledVector(dst []float32, values []byte, factor float64, sums *[2][lanes]float64) (done int) {
	if done = prefix(len(dst)); done > 0 {
		addScaledAVX2(&dst[0], &values[0], done, factor, sums)
	}
	return done
}

//go:noescape
func largestBitsAVX2(values *byte, n int) uint32

//go:noescape
func negateAVX2(values *byte, n int)

//go:noescape
func roundAVX2(words *int64, values, dice *byte, n int, constants *[3]float64)

//go:noescape
func scaleAVX2(dst *float64, words *int64, n int, unit float64)

//go:noescape
func widenAVX2(dst *float64, src *float32, n int)

//go:noescape
func addScaledAVX2(dst *float32, values *byte, n int, factor float64, sums *[2][lanes]float64)
