package invitation

import (
	"fmt"
	"math"
	"time"

	"consilium/internal/base/words"
)

// KeySearch describes the search for a modulus. Candidates are independent, so the search is memoryless: on average, a whole search
// always remains. What does advance is the probability that a search has ended by now.
type KeySearch struct {
	Seconds     float64 `json:"seconds"`      // since the search began or resumed here
	Chance      float64 `json:"chance"`       // that a search needs no more than the candidates so far
	MeanSeconds float64 `json:"mean_seconds"` // of a whole search at this pace
}

// NewKeySearch describes a search that has tried total candidates, of which the latest recent have taken elapsed. One in expected
// succeeds on average.
func NewKeySearch(total, recent int, elapsed time.Duration, expected float64) *KeySearch {
	return &KeySearch{
		Seconds:     elapsed.Seconds(),
		Chance:      -math.Expm1(float64(total) * math.Log1p(-1/max(expected, 1))), // 1 − (1 − 1/expected)^total
		MeanSeconds: elapsed.Seconds() / float64(max(recent, 1)) * expected,
	}
}

// Percent returns the chance rounded down, and at most 99: a search that still runs is never certain to have ended.
func (s *KeySearch) Percent() int { return min(int(100*s.Chance), 99) }

// String gives the time so far, and the mean and the 95th percentile of the time that remains. That is nearly exponential, so the
// percentile is ln 20 ≈ 3 means.
func (s *KeySearch) String() string {
	rough := func(seconds float64) string { return words.RoughDuration(math.Ceil(seconds)) }
	return fmt.Sprintf("searching for %s; on average %s more, but over %s in one search of 20",
		rough(s.Seconds), rough(s.MeanSeconds), rough(3*s.MeanSeconds))
}
