package driver

import (
	"consilium/node/driver/ratchet"
	"consilium/node/identity"
	"consilium/protocol"
)

// minRatchetParties is the size from which a federation ratchets the keys of boxes. In a smaller one the key exchanges cost little,
// and each round's keys stay independent of the last.
const minRatchetParties = 20

// newSealer returns the sealer of the next round.
func (n *Node) newSealer(d protocol.Description) ratchet.Sealer {
	hasBoxes := d.Scheme != protocol.SchemePaillier
	isLarge := n.hospital.Parties() >= minRatchetParties || n.cfg.ratchets
	return n.chains.Sealer(identity.NewSealer(), hasBoxes && isLarge)
}
