package driver

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node/store"
)

// maxEvidence limits the files about one hospital in a study, so that a malicious one cannot fill the disk. One proof is enough to
// expel it, and each can hold all deals of a round.
const maxEvidence = 8

// saveEvidence saves the proofs of misbehaviour that the round has found since the last call. They consist of the culprits' signed
// messages, and contain no secret.
func (n *Node) saveEvidence() error {
	round := n.session.Round()
	if round == nil {
		return nil
	}

	number := round.Described().Round
	for _, e := range round.Evidence() {
		file := store.EvidenceFile{Study: store.StudyKey(n.study.Hash), Round: number, Hospital: n.hospital.Roster.Name(e.Liar)}
		name := filepath.Join(n.hospital.Home, store.EvidenceDir, file.Name())
		if n.savedEvidence[name] {
			continue
		}
		n.savedEvidence[name] = true

		existing := slices.DeleteFunc(store.ListEvidence(n.hospital.Home), func(other store.EvidenceFile) bool { return !file.SameCase(other) })
		if len(existing) >= maxEvidence {
			continue
		}

		encoded, err := e.Encode()
		if err != nil {
			return err
		}
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return err
		}
		if err := durable.WriteFile(name, encoded, 0o644); err != nil {
			return fmt.Errorf("keep evidence: %w", err)
		}

		n.hospital.Logger.Warn("a hospital is proved to have lied", "liar", n.hospital.Roster.Name(e.Liar), "round", number, "kind",
			e.Kind.String(), "evidence", name)
	}
	return nil
}
