package rounds

import (
	"path/filepath"
	"strconv"

	"consilium/internal/base/durable"
	"consilium/protocol"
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

// openedBeforeUpgrade returns the set whose sum this hospital had helped to reveal in a round that an upgrade has restarted, or the
// empty set. An optional sum awaits nobody: it is given up, and never repeated.
func (n *Node) openedBeforeUpgrade(round uint64) (set protocol.Set) {
	s := n.cfg.Sums
	if s == nil || n.step.isOptional() {
		return set
	}

	// The set was recorded before the opening, so the guard against differencing now requires exactly its hospitals.
	for party, earlier := range s.rule.required {
		if earlier.Study == s.study.Name && earlier.Round == round {
			set.Add(party)
		}
	}
	if set == (protocol.Set{}) || !n.wasRestarted(round) {
		return protocol.Set{}
	}
	return set
}
