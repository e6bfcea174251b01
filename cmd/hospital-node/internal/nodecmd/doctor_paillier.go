package nodecmd

import (
	"fmt"
	"path/filepath"

	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/protocol"
)

// examineShare checks this hospital's share of the roster's Paillier key, whose loss would otherwise show only in the next study.
func (r *doctorReport) examineShare(home string, members *roster.Roster, self protocol.Party) {
	key, err := members.PaillierKey()
	if err != nil || key == nil || self == 0 || int(self) > key.Holders() { // roster.Read has refused an invalid key
		return
	}

	share, err := identity.LoadShare(home, key)
	if err == nil && share == nil {
		err = fmt.Errorf("%s is missing: restore it with `hospital-node keys restore FILE`", filepath.Join(home, identity.ShareFile))
	}
	if err != nil {
		r.Problems = append(r.Problems, fmt.Sprintf("this hospital cannot take part in studies with scheme paillier. %v. "+
			"Without a backup, make a new key with `hospital-node keys make`", err))
	}
}
