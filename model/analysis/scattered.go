package analysis

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"

	"consilium/model/disclosure"
	"consilium/model/table"
)

// scattered is a group that a study has made, in which one or two patients at each of many hospitals could be enough. Only
// whether they are enough opens, with their number if they are: see [disclosure.Empty].
type scattered struct {
	group  int
	places int // for patients at hospitals that told none
	order  int // one more than how many places may be empty
}

// maxOrder keeps a matrix in a few thousand numbers.
const maxOrder = 64

// scatteredPart returns this hospital's matrix. Its random numbers are always the same for the same patients, and others for any others, so a
// restart or a second study reveals nothing more. Without a secret to draw them from, it is that of a hospital without such
// patients.
func (q *Question) scatteredPart(s scattered, usable *table.Table) []float64 {
	g, counted := q.spec.groups[s.group], usable
	if q.spec.split != nil {
		counted, _ = q.spec.split(usable)
	}
	empty := disclosure.Places
	switch n := q.reportedCount(g, usable); {
	case !q.enough(counted) || n > disclosure.Places:
		empty = 0 // it has no places
	case usable.Secrets.Key != nil:
		empty -= n
	}
	purpose := fmt.Sprintf("scattered %s %s {group:%d places:%d order:%d} %x", q.Text, g, s.group, s.places, s.order, g.members(usable))
	seed := usable.Secrets.Draw(purpose, uint64(usable.Rows))
	return disclosure.Empty(empty, s.order, rand.New(rand.NewChaCha8(seed)))
}

// members returns a hash of the patients at the group's levels, and their number.
func (g group) members(rows *table.Table) []byte {
	all := sha256.New()
	for row := range rows.Rows {
		if !g.has(rows, row) {
			continue
		}
		cells := binary.BigEndian.AppendUint64(nil, uint64(row))
		if rows.Patients != nil {
			cells = binary.BigEndian.AppendUint64(nil, rows.Patients[row])
		}
		if g.number != nil {
			cells = binary.BigEndian.AppendUint64(cells, math.Float64bits(rows.Columns[g.number.Name][row]))
		}
		all.Write(cells)
	}
	return all.Sum(nil)
}
