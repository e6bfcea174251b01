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
func (n *Node) newSealer() ratchet.Sealer {
	isLarge := n.hospital.Parties() >= minRatchetParties || n.cfg.ratchets
	return n.chains.Sealer(identity.NewSealer(), isLarge && n.allKnowRatchet())
}

// allKnowRatchet reports whether every other member ran 0.6.0 or later when it was last seen. An earlier release would take a key
// with tags for evidence against its owner, even if it joined the study only in this round.
func (n *Node) allKnowRatchet() bool {
	for _, party := range n.hospital.Others() {
		if version := n.hospital.VersionOf(party); knowsRatchet(version) {
			n.knowRatchet.Add(party)
		} else if version != "" {
			n.knowRatchet = n.knowRatchet.Minus(protocol.NewSet(party))
		}
	}
	return n.knowRatchet.Len() == n.hospital.Parties()-1
}

func knowsRatchet(version string) bool {
	var major, minor int
	_, err := fmt.Sscanf(version, "%d.%d", &major, &minor)
	return err == nil && (major > 0 || minor >= 6)
}
