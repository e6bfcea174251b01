package protocoltest

import (
	"testing"

	"consilium/protocol"
)

// A hospital that commits after the first deal was shown may have copied it.
func TestWhoCommitsAfterADealWasShownIsNoticed(t *testing.T) {
	s := &sim{firstPostAt: map[[2]uint64]int64{}}
	for _, said := range []protocol.Party{1, 2, 0, 3, 1} { // 0: a deal is shown; the last is said again
		s.recordFirstPost(1, said)
		s.now++
	}
	if s.couldCopy(1, []protocol.Party{1, 2}) || !s.couldCopy(1, []protocol.Party{1, 2, 3}) {
		t.Errorf("%v", s.firstPostAt)
	}
}
