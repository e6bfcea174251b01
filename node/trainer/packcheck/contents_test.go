package packcheck

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func TestRunningNumbersAreNoEvidence(t *testing.T) {
	for format, first := range map[string]int{"%d": 1, "%v": 1001, "P%04d": 0} {
		draw := func(seed uint64, rows int) string {
			r := rand.New(rand.NewPCG(seed, 0))
			text := []byte("id,smoker,died\n")
			for i := range rows {
				text = fmt.Appendf(text, format+",%d,%d\n", first+i, r.IntN(3)/2, r.IntN(5)/4)
			}
			return string(text)
		}

		p := patientsOf(t, draw(0, 2000))
		expect(t, p, "copy.csv", draw(0, 50), Rows)
		for seed := range uint64(30) {
			expect(t, p, "sample.csv", draw(1+seed, 50), SameColumns)
		}
	}
}
