package table

import "math"

// This file records why a cell of a table has no value. A gap is a value that nobody recorded, and may be imputed. An invalid value was
// recorded but does not fit the dictionary. It is often an extreme one, so imputing it would make the sickest patients look average.
//
// Both are NaN, so code that drops incomplete patients need not tell them apart. As with R's NA, the reason is in the NaN's payload.
// It survives copying, but arithmetic need not preserve it: test a variable's own values, and use [derivedGap] for what is computed from them.

// These are quiet NaNs that neither math.NaN nor a processor produces.
const (
	invalidBits    = 0x7ff8_0000_0000_0100
	outOfRangeBits = 0x7ff8_0000_0000_0200
	unlistedBits   = 0x7ff8_0001_0000_0000 // and an index in the lower half
)

// InvalidCell stands for an invalid value in a table that is written for a node to read again. An empty cell would become a gap.
const InvalidCell = "#INVALID!"

// Invalid returns the NaN for a value that cannot be read or computed, such as an unknown level, ">10" or a division by 0.
func Invalid() float64 { return math.Float64frombits(invalidBits) }

// OutOfRange returns the NaN for a number or date outside its variable's range.
func OutOfRange() float64 { return math.Float64frombits(outOfRangeBits) }

// IsOutOfRange reports whether x is [OutOfRange].
func IsOutOfRange(x float64) bool { return math.Float64bits(x) == outOfRangeBits }

// IsInvalid reports whether x is [Invalid] or [OutOfRange].
func IsInvalid(x float64) bool { return math.Float64bits(x) == invalidBits || IsOutOfRange(x) }

// Unlisted returns the NaN for the text with an index in [Table.Unlisted]. It is a gap for all but a model with open levels.
func Unlisted(index int) float64 { return math.Float64frombits(unlistedBits | uint64(uint32(index))) }

// IsUnlisted reports whether x is [Unlisted].
func IsUnlisted(x float64) bool { return math.Float64bits(x)>>32 == unlistedBits>>32 }

// UnlistedIndex is the inverse of [Unlisted].
func UnlistedIndex(x float64) int { return int(uint32(math.Float64bits(x))) }

// IsGap reports whether x is any other NaN: an empty cell, a usual spelling such as NA, a declared code, or [Unlisted].
func IsGap(x float64) bool { return math.IsNaN(x) && !IsInvalid(x) }

// derivedGap returns the NaN for a row in which an expression over some columns has no result. It is a gap if an input is a gap and none
// is invalid, and otherwise [Invalid].
func derivedGap(inputs [][]float64, row int) float64 {
	result := Invalid()
	for _, column := range inputs {
		switch x := column[row]; {
		case IsInvalid(x):
			return Invalid()
		case IsGap(x):
			result = math.NaN()
		}
	}
	return result
}

// ValueBits is math.Float64bits without the reason, for keys and hashes in which all cells without a value are equal.
func ValueBits(x float64) uint64 {
	if IsInvalid(x) || IsUnlisted(x) {
		x = math.NaN()
	}
	return math.Float64bits(x)
}

// CountValues returns the number of values for which a test such as [IsGap] holds.
func CountValues(values []float64, is func(float64) bool) int {
	n := 0
	for _, x := range values {
		if is(x) {
			n++
		}
	}
	return n
}
