package driver

import (
	"os"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/protocol"
)

// A study without a last round, as of package secagg, is always left in a round that a quorum has described.
func TestTheRoundInWhichAnotherStudyWasLeftIsStale(t *testing.T) {
	n := &Node{hospital: &node.Hospital{Home: t.TempDir()}}
	left := protocol.Hash{1}
	dir := n.hospital.StudyDir(left)
	require.NoError(t, os.MkdirAll(dir, 0o700))
	require.NoError(t, saveCheckpoint(dir, position{round: 3}))

	for round, want := range map[uint64]bool{2: true, 3: true, 4: false} {
		if got := n.isStale(protocol.Description{Study: left, Round: round}); got != want {
			t.Errorf("round %d is stale: %v", round, got)
		}
	}
}
