package packcheck

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"consilium/model/table"
)

func TestRunningNumbersAreNoEvidence(t *testing.T) {
	for format, first := range map[string]int{"%d": 1, "%v": 1001, "P%04d": 0} {
		draw := func(seed uint64, rows int) (lines *table.Lines, text []byte) {
			r := rand.New(rand.NewPCG(seed, 0))
			lines = &table.Lines{Names: []string{"id", "smoker", "died"}}
			for i := range rows {
				cells := [][]byte{fmt.Appendf(nil, format, first+i), {"001"[r.IntN(3)]}, {"00001"[r.IntN(5)]}}
				lines.Rows = append(lines.Rows, table.Line{Cells: cells})
				text = fmt.Appendf(text, "%s,%s,%s\n", cells[0], cells[1], cells[2])
			}
			return lines, text
		}

		patients, _ := draw(0, 2000)
		index := newRowIndex(patients)
		for seed := range uint64(31) {
			_, sample := draw(seed, 50)
			if isCopy := seed == 0; index.occursIn(sample) != isCopy {
				t.Errorf("%s from %d: the sample of seed %d counts as patients: %v, want %v", format, first, seed, !isCopy, isCopy)
			}
		}
	}
}
