package study

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

// TestTrainingOfTwo: two hospitals train on shares. Everything else is refused before they connect, and the error says what to
// write instead.
func TestTrainingOfTwo(t *testing.T) {
	two := protocol.Thresholds{Parties: 2}
	for text, want := range map[string]string{
		"scheme = \"spdz\"\n":   "",
		"":                      `write scheme = "spdz" into the study`,
		"scheme = \"masked\"\n": `write scheme = "spdz" into the study`,
		"scheme = \"spdz\"\n[spdz]\nguard = \"clip\"\n":         `guard = "clip" takes comparisons`,
		"scheme = \"spdz\"\n[spdz]\nbatch = 32\n":               "batch reveals after each step",
		"scheme = \"spdz\"\n[spdz]\npassive = true\n":           "passive = true trusts a majority",
		"scheme = \"spdz\"\n[spdz]\nreveal = \"predictions\"\n": `reveal = "predictions" takes comparisons`,
	} {
		s, err := Parse([]byte("task = \"heart\"\n"+text), nil)
		require.NoError(t, err)
		_, err = s.Settle(two)
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
