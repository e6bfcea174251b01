package liveness

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestTheManualListsEveryException(t *testing.T) {
	manual, err := os.ReadFile(filepath.Join(module.Root(t), "docs", "dropouts.md"))
	require.NoError(t, err)

	for _, e := range []Exception{TooFew, HolderLeft, LostAfterVote, LostAmongEven, TooManyLost} {
		if !strings.Contains(string(manual), "| "+string(e)+" |") {
			t.Errorf("docs/dropouts.md lacks the exception %q", e)
		}
	}
}

func TestOnlyAQuorumOfPrevotesExcusesTheWaitForAHolder(t *testing.T) {
	o := NewOracle(protocol.Thresholds{Parties: 4, Dropouts: 1}, protocol.SchemeShamir)
	set := protocol.Hash{1}
	for i, want := range []Exception{None, None, HolderLeft, None} {
		o.Record(protocol.Message{From: protocol.Party(i + 1), Slot: protocol.Slot{Phase: protocol.Agree, Step: stepPrevote}, Payload: set[:]})
		if got := o.Excuse(protocol.NewSet(1, 2, 4)); got != want {
			t.Errorf("after %d prevotes: got %q, want %q", i+1, got, want)
		}
	}
}
