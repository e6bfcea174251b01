package study

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestANewStudyGetsTheNumberOfItsComputationOnce(t *testing.T) {
	complete := func(text string) (*Study, error) {
		s, err := Parse([]byte(text), nil)
		require.NoError(t, err)
		return Complete(s, Federation{Thresholds: protocol.Thresholds{Parties: 4, Dropouts: 1}}, nil)
	}

	const written = "task = \"synthetic\"\n"
	want := fmt.Sprintf("computation = %d\n%s", Task.Computation(), written)
	for _, text := range []string{written, want} {
		if s, err := complete(text); err != nil || string(s.Text()) != want || s.IsFromEarlierRelease() {
			t.Errorf("%q: got %+v (%v), want %q", text, s, err, want)
		}
	}
	for _, number := range []int{0, 3, 99} {
		if _, err := complete(fmt.Sprintf("computation = %d\n%s", number, written)); !strings.Contains(fmt.Sprint(err), "leave the key out") {
			t.Errorf("computation = %d: got %v, want a refusal", number, err)
		}
	}
}
