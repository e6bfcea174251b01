package membercmd

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/ceremony"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// This file has what the commands on rosters and keys share about the threshold Paillier key. At most paillier.MaxHolders members hold a
// share of it, which are the first of the roster.

// keyReport describes a roster's Paillier key.
type keyReport struct {
	Bits         int  `json:"bits"`
	Holders      int  `json:"holders"`
	Threshold    int  `json:"threshold"` // this many holders decrypt
	InsecureTest bool `json:"insecure_test"`
	Joint        bool `json:"joint"` // the holders made it together, without a dealer
}

// ensureKeyShare makes sure that the home holds its share of a key that it helped to make. The share may be missing if the ceremony
// stopped before it had every endorsement.
func ensureKeyShare(home string, r *roster.Roster, id *identity.Identity) error {
	key, err := r.PaillierKey()
	// There is nothing to ensure for a key from a dealer, or at a member that is no holder.
	if self, _ := r.Find(id.Public()); err != nil || !r.JointKey || int(self) > key.Holders() {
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

// describeHolderLimit says why a federation tolerates more faults than the holders of a Paillier key can, or returns "". flags are
// those of the largest thresholds that would do.
func describeHolderLimit(t protocol.Thresholds) (why, flags string) {
	if t.Parties <= paillier.MaxHolders || scheme.CheckHolders(t, scheme.Holders(t), scheme.HolderThreshold(t)) == nil {
		return "", ""
	}

	why = fmt.Sprintf("Scheme paillier cannot tolerate %d of %d hospitals being dishonest or offline: only %d hold its key, and %d of "+
		"them must decrypt.", t.Missing(), t.Parties, scheme.Holders(t), scheme.HolderThreshold(t))

	// The advice keeps as many Byzantine hospitals as the holders can tolerate, and then as many dropouts.
	liars := t.Liars
	for scheme.MostDropouts(protocol.SchemePaillier, t.Parties, liars) < 0 {
		liars--
	}
	flags = fmt.Sprintf("--tolerate-dropouts %d", scheme.MostDropouts(protocol.SchemePaillier, t.Parties, liars))
	if liars > 0 {
		flags = fmt.Sprintf("--tolerate-liars %d %s", liars, flags)
	}
	return why, flags
}

// describeHolders names the members that make a key for all, or returns "" if every member takes part. The code of a key covers the
// roster, and so who they are.
func describeHolders(r *roster.Roster) string {
	if len(r.Members) <= paillier.MaxHolders {
		return ""
	}
	return fmt.Sprintf("The first %d members make and hold it for all: %s. Any %s of them together can factor it.\n", paillier.MaxHolders,
		words.And(invitation.Names(r)[:paillier.MaxHolders]), words.Number(paillier.MaxHolders/2))
}
