//go:build !amd64 || purego

package trainer

// Without assembly the vector functions take an empty prefix, and the portable loops of elementwise.go do all the work.

func largestBitsVector([]byte) (int, uint32)                             { return 0, 0 }
func negateVector([]byte) int                                            { return 0 }
func roundVector([]int64, []byte, float64, []byte) int                   { return 0 }
func scaleVector([]float64, []int64, float64) int                        { return 0 }
func widenVector([]float64, []float32) int                               { return 0 }
func addScaledVector([]float32, []byte, float64, *[2][lanes]float64) int { return 0 }
