//go:build !purego

package optimiser

import "golang.org/x/sys/cpu"

// moveAdamVector moves a prefix of the weights, with the roundings of Step.adam, and returns its length.
func (s Step) moveAdamVector(to, from Stored, directions []float64, retain float64) int {
	n := len(directions) &^ 3 // a multiple of four, the float64s in an AVX register
	if !cpu.X86.HasAVX || n == 0 {
		return 0
	}

	// Weights and moments are float32, of 4 bytes each.
	firsts := func(s Stored) *[3]*byte { // it panics where the assembly would run beyond a slice
		return &[3]*byte{&s.Weights[:4*n][0], &s.Moments[0][:4*n][0], &s.Moments[1][:4*n][0]}
	}
	adamAVX(firsts(to), firsts(from), directions[:n], &[7]float64{s.beta1, s.gain1, s.beta2, s.gain2, s.rate, s.epsilon, retain})
	return n
}

// adamAVX requires a positive multiple of four directions. to and from point to the weights and their two moments.
//
//go:noescape
func adamAVX(to, from *[3]*byte, directions []float64, constants *[7]float64)
