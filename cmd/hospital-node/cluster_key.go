package main

import (
	"fmt"
	"os"

	"consilium/node/ceremony"
	"consilium/node/identity"
	"consilium/node/roster"
)

// keyReport describes a roster's Paillier key.
type keyReport struct {
	Bits         int  `json:"bits"`
	Holders      int  `json:"holders"`
	Threshold    int  `json:"threshold"` // this many holders decrypt
	InsecureTest bool `json:"insecure_test"`
	Joint        bool `json:"joint"` // the holders made it together, without a dealer
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// ensureKeyShare makes sure that the home holds its share of a key that it helped to make. The share may be missing if the ceremony
// stopped before it had every endorsement.
func ensureKeyShare(home string, r *roster.Roster, id *identity.Identity) error {
	key, err := r.PaillierKey()
	if err != nil || !r.JointKey {
		return err
	}
	if share, err := identity.LoadShare(home, key); err == nil && share != nil {
		return nil
	}
	adopted, err := ceremony.Adopt(home, id, key)
	if err == nil && !adopted {
		err = fmt.Errorf("%s holds no share of this key: restore it with `hospital-node keys restore`", home)
	}
	return err
}
