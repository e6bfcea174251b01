package analysis

import "strconv"

// Count is a number of patients. One that is hidden from readers is negative.
type Count float64

// minCount is the least count that readers see.
const minCount = 5

const (
	smallCount Count = -1 // fewer than smallest
	withheld   Count = -2 // would give away one that is below
)

// String returns what readers see.
func (n Count) String() string {
	switch n {
	case smallCount:
		return "<" + strconv.Itoa(minCount)
	case withheld:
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
