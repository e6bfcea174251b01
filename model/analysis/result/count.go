package result

import "strconv"

// Count is a number of patients. One that is hidden from readers is negative.
type Count float64

// MinCount is the least count that readers see.
const MinCount = 5

const (
	Small    Count = -1 // fewer than smallest
	Withheld Count = -2 // would give away one that is below
)

// String returns what readers see.
func (n Count) String() string {
	switch n {
	case Small:
		return "<" + strconv.Itoa(MinCount)
	case Withheld:
		return "…"
	}
	return strconv.FormatFloat(float64(n), 'f', -1, 64)
}

// MarshalJSON writes a number, or the text that readers see instead.
func (n Count) MarshalJSON() ([]byte, error) {
	if n < 0 {
		return []byte(strconv.Quote(n.String())), nil
	}
	return []byte(n.String()), nil
}
