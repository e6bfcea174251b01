package driver

import (
	"fmt"

	"consilium/node/identity"
	"consilium/node/internal/ratchet"
	"consilium/protocol"
)

// minRatchetParties is the size from which a federation ratchets the keys of boxes. In a smaller one the key exchanges cost little,
// and each round's keys stay independent of the last.
const minRatchetParties = 20

// newSealer returns the sealer of the next round.
func (n *Node) newSealer(d protocol.Description) ratchet.Sealer {
	hasBoxes := d.Scheme != protocol.SchemePaillier
	isLarge := n.hospital.Parties() >= minRatchetParties || n.cfg.ratchets
	return n.chains.Sealer(identity.NewSealer(), hasBoxes && isLarge && n.allKnowRatchet())
}

// allKnowRatchet reports whether every other member ran 0.6.0 or later when it was last seen. An earlier release would take a key
// with tags for evidence against its owner, even if it joined the study only in this round.
func (n *Node) allKnowRatchet() bool {
	for _, party := range n.hospital.Others() {
		if !knowsRatchet(n.hospital.LastVersionOf(party)) {
			return false
		}
	}
	return true
}

func knowsRatchet(version string) bool {
	var major, minor int
	_, err := fmt.Sscanf(version, "%d.%d", &major, &minor)
	return err == nil && (major > 0 || minor >= 6)
}
