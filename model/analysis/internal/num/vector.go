package num

// Indicator returns 1 for true and 0 for false.
func Indicator(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

// Sum adds values in their order.
func Sum(values []float64) (sum float64) {
	for _, x := range values {
		sum += x
	}
	return sum
}

// CountPositive returns the number of values above 0.
func CountPositive(values []float64) (n int) {
	for _, x := range values {
		if x > 0 {
			n++
		}
	}
	return n
}

// NonEmpty returns the levels that any patient has.
func NonEmpty(counts []float64) (levels []int) {
	for level, n := range counts {
		if n > 0 {
			levels = append(levels, level)
		}
	}
	return levels
}

// IsIncreasing reports whether the values increase strictly. There must be at least one.
func IsIncreasing(values []float64) bool {
	for i := range values[1:] {
		if !(values[i] < values[i+1]) {
			return false
		}
	}
	return true
}

// Multiple returns factor·x.
func Multiple(factor float64, x []float64) []float64 { return AppendMultiple(nil, factor, x) }

// AppendMultiple appends factor·x to a vector.
func AppendMultiple(vector []float64, factor float64, x []float64) []float64 {
	for _, v := range x {
		vector = append(vector, factor*v)
	}
	return vector
}

// Subtract returns a − b.
func Subtract(a, b []float64) []float64 {
	difference := make([]float64, len(a))
	for i := range a {
		difference[i] = a[i] - b[i]
	}
	return difference
}
