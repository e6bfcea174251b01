package rounds

import (
	"path/filepath"
	"strconv"

	"consilium/internal/base/durable"
)

// restartedFile, in the folder of a study, has the number of the latest round whose log an upgrade has discarded. Only out of that
// round does a hospital follow fewer others than a quorum: see protocol.SessionConfig.Stranded.
const restartedFile = "restarted"

// markRestarted must be called before the log of the current round is discarded.
func (n *Node) markRestarted() error {
	return durable.WriteFile(filepath.Join(n.dir, restartedFile), strconv.AppendUint(nil, n.round, 10), 0o600)
}

// wasRestarted reports whether an upgrade has discarded the log of a round.
func (n *Node) wasRestarted(round uint64) bool {
	stored, err := durable.ReadFile(filepath.Join(n.dir, restartedFile))
	return err == nil && string(stored) == strconv.FormatUint(round, 10)
}
