package analysis

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
)

// MarshalBinary writes the keys in order, each with its numbers, so that equal states have equal bytes. It refuses numbers that are
// not finite, which only a wrong sum can cause.
func (k Known) MarshalBinary() ([]byte, error) {
	var b []byte
	for _, name := range slices.Sorted(maps.Keys(k)) {
		b = slices.Grow(b, 2*binary.MaxVarintLen64+len(name)+8*len(k[name]))
		b = append(binary.AppendUvarint(b, uint64(len(name))), name...)
		b = binary.AppendUvarint(b, uint64(len(k[name])))
		for _, x := range k[name] {
			if math.IsNaN(x) || math.IsInf(x, 0) {
				return nil, fmt.Errorf("%s is not finite: %w", name, engine.ErrBadSum)
			}
			b = binary.BigEndian.AppendUint64(b, math.Float64bits(x))
		}
	}

	return b, nil
}

// UnmarshalBinary accepts what MarshalBinary writes, and nothing else.
func (k *Known) UnmarshalBinary(data []byte) error {
	*k = Known{}
	previous := ""
	for len(data) > 0 {
		name, rest, ok := cutField(data, 1)
		if !ok || len(*k) > 0 && string(name) <= previous {
			return engine.ErrKnown
		}
		numbers, rest, ok := cutField(rest, 8)
		if !ok {
			return engine.ErrKnown
		}

		values := make([]float64, len(numbers)/8)
		for i := range values {
			values[i] = math.Float64frombits(binary.BigEndian.Uint64(numbers[8*i:]))
			if math.IsNaN(values[i]) || math.IsInf(values[i], 0) {
				return engine.ErrKnown
			}
		}

		previous = string(name)
		(*k)[previous] = values
		data = rest
	}
	return nil
}

// cutField reads a count in its shortest form, and returns that many elements of size bytes, and what follows them.
func cutField(data []byte, size int) (field, rest []byte, ok bool) {
	count, used := binary.Uvarint(data)
	isPadded := used > 1 && data[used-1] == 0
	if used <= 0 || isPadded || count > uint64((len(data)-used)/size) {
		return nil, nil, false
	}

	end := used + int(count)*size
	return data[used:end], data[end:], true
}

// Limit bounds both the values that Encode accepts and the integers that it returns, so that a sum over 1,000 hospitals stays below 2⁶⁰.
const Limit = 1 << 49

// Encode writes each value as two integers, the nearest whole number and 2⁴⁹ times the rest. So counts are exact, and no study
// has to choose a fixed point. It refuses a value beyond Limit.
func Encode(values []float64) ([]int64, error) {
	encoded := make([]int64, 0, 2*len(values))
	for i, x := range values {
		if !(math.Abs(x) <= Limit) { // NaN, too
			return nil, fmt.Errorf("value %d of %d is undefined or too large to be added: check whether a range in the dictionary is "+
				"far too wide",
				i+1, len(values))
		}
		whole := math.RoundToEven(x)
		encoded = append(encoded, int64(whole), int64(math.RoundToEven((x-whole)*Limit)))
	}
	return encoded, nil
}

// Decode returns the real numbers of a sum of encodings.
func Decode(sum []int64) []float64 {
	values := make([]float64, len(sum)/2)
	for i := range values {
		values[i] = float64(sum[2*i]) + float64(float64(sum[2*i+1])/Limit)
	}
	return values
}
