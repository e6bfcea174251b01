package htmlreport

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/standing"
)

// The page explains every term that it can contain.
func TestPageExplainsAll(t *testing.T) {
	for _, kind := range protocoltest.All {
		if kind.Noun == "" || kind.One == "" || kind.Many == "" || kind.Means == "" {
			t.Errorf("no words for fault %s", kind.Name)
		}
	}
	for phase := protocol.Describe; phase <= protocol.Done; phase++ {
		if phaseWords[phase.String()] == "" {
			t.Errorf("no words for phase %s", phase)
		}
	}
	for _, m := range standing.Moments {
		if momentWords[m] == "" {
			t.Errorf("no words for moment %s", m)
		}
	}
	files, err := filepath.Glob("../*.go")
	require.NoError(t, err)
	checks := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, name := range regexp.MustCompile(`(?:v\.check\(|(?:sums|durations)Name = )"([^"]+)"`).FindAllStringSubmatch(string(text), -1) {
			checks++
			if checkWords[name[1]][1] == "" {
				t.Errorf("no words for the check %q", name[1])
			}
		}
	}
	if checks < 6 {
		t.Errorf("only %d checks found", checks)
	}
}

// Rounds in which nothing happens share one column, so that a long study fits on a phone.
func TestQuietRoundsAreOneColumn(t *testing.T) {
	r := &Run{Hospitals: []string{"north", "south", "east"}}
	for i := range uint64(104) {
		r.Rounds = append(r.Rounds, Round{Round: i, Included: r.Hospitals})
	}
	r.Rounds[2].Included = r.Hospitals[1:]

	if got := strings.Join(r.grid().Head, " "); got != "0 1 2 3–103" {
		t.Errorf("columns %s", got)
	}
}
