package table

import (
	"math"
	"slices"
	"strconv"
)

// MissingCodes are numbers that often mean missing, and probably do so where they are far from all other values.
var MissingCodes = []float64{-1, -7, -8, -9, -99, -999, -9999, 99, 99.9, 888, 999, 999.9, 9999, 99999, 999999}

// UsualCodes has 0 and then all other numbers that exports use for "not measured". Stored private studies refer to them by index.
var UsualCodes = append([]float64{0, 9.9, 9.99, 77, 88, 99.99, 777, 997, 998, 999.99, 7777, 8888, 9998, 9999.9, 88888, 9999999,
	-77, -88, -99.9, -888, -999.9, -99999}, MissingCodes...)

// CodesBeyond returns the [MissingCodes] that lie far outside a range. A tolerant network takes them for gaps, because clipping would make their
// patients look the most extreme of all. Exported models and stored studies depend on this rule, so it never changes.
func CodesBeyond(low, high float64) []float64 {
	return slices.DeleteFunc(slices.Clone(MissingCodes), func(code float64) bool { return !liesBeyond(code, low, high) })
}

// UsualCodesBeyond is [CodesBeyond] for the [UsualCodes] other than 0, which is as often a real value.
func UsualCodesBeyond(low, high float64) []float64 {
	return slices.DeleteFunc(slices.Clone(UsualCodes[1:]), func(code float64) bool { return !liesBeyond(code, low, high) })
}

func liesBeyond(code, low, high float64) bool {
	factor := 1.5
	if math.Abs(code) < 888 { // an age of 99 is no code, even if the range ends at 60
		factor = 5
	}

	if code > 0 {
		return code > factor*high
	}
	return low >= 0 || code <= -99 && code < factor*low
}

// MaxShortCode is the highest code of a scale on which 9 usually means unknown.
const MaxShortCode = 5

// AreShortCodes reports whether some distinct numbers are consecutive codes from 0 or 1 to at most [MaxShortCode], and 9.
func AreShortCodes(values []float64) bool {
	sorted := slices.Sorted(slices.Values(values))
	last := len(sorted) - 1
	if last < 2 || sorted[last] != 9 || sorted[0] != 0 && sorted[0] != 1 {
		return false
	}

	for i, code := range sorted[:last] {
		if code != sorted[0]+float64(i) || code > MaxShortCode {
			return false
		}
	}
	return true
}

// ShortCodes returns the numbers of a category's levels if they pass [AreShortCodes], and otherwise nil.
func ShortCodes(levels []string) (codes []float64) {
	for _, level := range levels {
		code, err := strconv.ParseFloat(level, 64)
		if err != nil {
			return nil
		}
		codes = append(codes, code)
	}

	if !AreShortCodes(codes) {
		return nil
	}
	return codes
}
