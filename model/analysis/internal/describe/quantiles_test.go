package describe

import (
	"strconv"
	"strings"
	"testing"
)

// TestWhereAQuartileLies: with as few parts around it as hold ten patients.
func TestWhereAQuartileLies(t *testing.T) {
	for _, c := range []struct {
		held string
		at   int
		from int
		to   int
	}{
		{"12 0 0 0", 0, 0, 1}, {"3 4 5 2", 1, 0, 3}, {"9 1 9 9", 1, 0, 2}, {"1 1 1 1", 2, 0, 4}, {"0 9 0 0 9", 1, 1, 5},
		{"6 6 2 7 7", 2, 2, 5},
	} {
		var held []float64
		for text := range strings.FieldsSeq(c.held) {
			n, err := strconv.Atoi(text)
			if err != nil {
				t.Fatal(err)
			}
			held = append(held, float64(n))
		}
		if from, to := binsAround(held, c.at); from != c.from || to != c.to {
			t.Errorf("around part %d of %s lie %d to %d, want %d to %d", c.at, c.held, from, to, c.from, c.to)
		}
	}
}
