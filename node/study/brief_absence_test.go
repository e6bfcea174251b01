package study

import (
	"strings"
	"testing"
)

func TestApproversReadWhatAnAbsenceReveals(t *testing.T) {
	const task = "task = \"synthetic\"\n"
	const private = "[privacy]\nepsilon = 3\n"
	for _, c := range []struct {
		text  string
		n     int
		warns bool
	}{
		{task, 4, true},
		{task, 3, false},
		{task + "smallest_set = 4", 4, false},
		{task + "smallest_set = 4", 5, true},
		{task + private, 4, false},
		{task + `scheme = "spdz"`, 4, false},
		{asks("", aNetwork), 4, true},
		{asks("smallest_set = 4", aNetwork), 4, false},
		{asks("", aNetwork) + private, 4, false},
		{asks("", "lm(weight ~ age)"), 4, false},
	} {
		s, thresholds := settled(t, c.text, layered, c.n)
		others := []string{"Aachen", "Chur", "Dresden", "Essen"}[:c.n-1]
		b := s.Brief(Members{Self: "Bern", Others: others, Thresholds: thresholds})

		text := strings.Join(append(b.Seen, b.Possible()...), "\n")
		if strings.Contains(text, "misses a round") != c.warns || strings.Contains(text, "never over") {
			t.Errorf("among %d, want a warning on absences: %v\n%s\n\n%s", c.n, c.warns, c.text, text)
		}
	}
}
