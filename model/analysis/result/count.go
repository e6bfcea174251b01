package result

import "strconv"

// Count is a number of patients. [Answer.Protected] replaces a count that readers must not see by one of the negative codes Small and
// Withheld, so a test for a suppressed count is n < 0.
type Count float64

// MinCount is the smallest count that a protected answer shows.
const MinCount = 5

// Suppressed counts.
const (
	Small    Count = -1 // below MinCount
	Withheld Count = -2 // would reveal a small one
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
