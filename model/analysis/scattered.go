package analysis

import (
	"fmt"
	"math/rand/v2"

	"consilium/model/analysis/internal/engine"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// scatteredPart returns this hospital's random matrix, whose rank is its number of empty slots for a group: see [engine.Scattered].
// Its random numbers depend on the patients and nothing else, so a restart or a second study reveals nothing new. A hospital without a
// secret to draw them from answers as if it had no such patients.
func (q *Question) scatteredPart(s engine.Scattered, usable *table.Table) []float64 {
	g := q.spec.Groups[s.Group]
	counted := usable
	if q.spec.Split != nil {
		counted, _ = q.spec.Split(usable)
	}

	empty := disclosure.Places
	switch n := q.reportedCount(g, usable); {
	case !q.enough(counted) || n > disclosure.Places:
		empty = 0 // it has no slots: it does not count as a hospital, or has reported its patients in the first sum
	case usable.Secrets.Key != nil:
		empty -= n
	}

	// The seed covers the question, the group and its members, so the matrix changes whenever the input to this check does.
	purpose := fmt.Sprintf("scattered %s %s {group:%d places:%d order:%d} %x", q.Text, g, s.Group, s.Slots, s.Order, g.Members(usable))
	seed := usable.Secrets.Draw(purpose, uint64(usable.Rows))
	return disclosure.Empty(empty, s.Order, rand.New(rand.NewChaCha8(seed)))
}
