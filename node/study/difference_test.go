package study

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestDifferencesAreNamed(t *testing.T) {
	s, err := Parse([]byte("task = \"heart\"\nrounds = 31\n[deadlines]\ncommit = 9\n"), nil)
	require.NoError(t, err)
	for theirs, want := range map[string]string{
		"task = \"heart\"\nrounds = 30\n[deadlines]\ncommit = 9\n":            "rounds: 31 here, 30 at the others",
		"task = \"heart\"\nrounds = 31\n":                                     "deadlines.commit: 9 here, not set at the others",
		"# ours\ntask = \"heart\"\nrounds = 31\n[deadlines]\ncommit = 9":      "only comments and spaces differ in the study",
		"task = \"\\u001b[2J\"\nrounds = 31\n[deadlines]\ncommit = 9":         `task: heart here, \x1b[2J at the others`,
		"task = \"" + strings.Repeat("x", 5000) + "\"\n[deadlines]\nrounds=2": "…",
	} {
		if got := s.Differences([]byte(theirs)); !strings.Contains(got, want) || len(got) > 500 {
			t.Errorf("%q: %s", theirs[:20], got)
		}
	}
}

// FuzzDifferences: any text of another hospital can be shown on a terminal.
func FuzzDifferences(f *testing.F) {
	s, err := Parse([]byte("task = \"heart\"\n"), nil)
	require.NoError(f, err)
	f.Add([]byte("task = \"heart\"\nrounds = 30\n[spdz]\nbatch = 3"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if got := s.Differences(text); strings.ContainsFunc(got, func(r rune) bool { return r < ' ' || r == 0x7f }) {
			t.Errorf("%q", got)
		}
	})
}
