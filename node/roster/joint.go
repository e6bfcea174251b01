package roster

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"consilium/node/identity"
	"consilium/paillier"
	"consilium/protocol"
)

// Rekeyed returns the roster of the next epoch, with the same members and a key that they made together.
func (r *Roster) Rekeyed(key *paillier.ThresholdKey) (*Roster, error) {
	next, err := r.successor(slices.Clone(r.Members), r.Liars, r.Dropouts)
	if err != nil {
		return nil, err
	}
	next.JointKey = true
	return next, next.SetPaillierKey(key)
}

// validateJoint checks a key that members claim to have made together. It must come after an epoch with the same members.
func (r *Roster) validateJoint() error {
	if !r.JointKey {
		return nil
	}
	same := func(a, b Member) bool { return a.Name == b.Name && a.Key == b.Key && a.Role == b.Role }
	if r.Paillier == "" || r.Before == nil || !slices.EqualFunc(r.Members, r.Before.Members, same) {
		return errors.New("it says that its members made a key together. That takes a key, and an earlier epoch of the same members")
	}
	return nil
}

// endorsementSize is the size of a member's signature, and of its consent as a member of the epoch before.
const endorsementSize = 2 * ed25519.SignatureSize

// Endorsement signs a rekeyed roster as a member, and consents to it as a member of the epoch before. The home remembers the
// consent, and consents to no other.
func (r *Roster) Endorsement(home string, id *identity.Identity) ([]byte, error) {
	if err := r.Consent(home, id); err != nil {
		return nil, err
	}
	hash := r.Hash()
	return append(id.Sign(rosterDomain, hash[:]), id.Sign(consentDomain, hash[:])...), nil
}

// AddEndorsement adds a member's signature and consent, if they are valid.
func (r *Roster) AddEndorsement(p protocol.Party, endorsement []byte) error {
	if p < 1 || int(p) > len(r.Members) {
		return fmt.Errorf("the key is endorsed by hospital %d, and the roster has %d", p, len(r.Members))
	}
	if len(endorsement) != endorsementSize {
		return fmt.Errorf("the endorsement has %d bytes instead of %d", len(endorsement), endorsementSize)
	}
	hash, key := r.Hash(), r.Members[p-1].PublicKey()
	signature, consent := endorsement[:ed25519.SignatureSize], endorsement[ed25519.SignatureSize:]
	if !identity.Verify(key, rosterDomain, hash[:], signature) || !identity.Verify(key, consentDomain, hash[:], consent) {
		return fmt.Errorf("the endorsement of %s does not verify", r.Name(p))
	}
	r.add(Signature{r.Name(p), base64.StdEncoding.EncodeToString(signature)})
	r.consent(Signature{r.Name(p), base64.StdEncoding.EncodeToString(consent)})
	return nil
}

// TookPart refuses to sign for a key that this hospital did not help to make: its author could know the factors. The ceremony
// itself lets a home consent to the roster with its key.
func (r *Roster) TookPart(home string) error {
	if !r.JointKey || r.OnlyMoves() { // the hospital may have signed for the key in an earlier epoch
		return nil
	}
	consented, err := Consented(home, r.Before)
	if err == nil && consented != r.Hash().String() {
		err = errors.New("the roster says that its members made its Paillier key together, and this hospital took no part in that: " +
			"run `hospital-node cluster keygen` with the others, which signs")
	}
	return err
}
