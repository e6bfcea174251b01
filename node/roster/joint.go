package roster

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/node/identity"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/scheme"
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
		return errors.New("it claims that its members made a key together, but lacks the key or an earlier epoch with the same members")
	}
	return nil
}

// delegatesKey reports whether the roster brings a key that its first paillier.MaxHolders members have made for all. Such a roster
// needs the signature of every holder, besides the quorums.
func (r *Roster) delegatesKey() bool {
	return r.JointKey && len(r.Members) > paillier.MaxHolders && !r.OnlyMoves()
}

// missingHolders lists the holders of a delegated key that have not signed.
func (r *Roster) missingHolders(signed map[string]bool) (missing []string) {
	if !r.delegatesKey() {
		return nil
	}
	for _, m := range r.Members[:paillier.MaxHolders] {
		if !signed[m.Name] {
			missing = append(missing, m.Name)
		}
	}
	return missing
}

// Endorsement signs a rekeyed roster as a member, and consents to it as a member of the epoch before. The home remembers the
// consent, and consents to no other.
//
// Where only some members hold the key, an endorsement is the signature alone. The roster needs all of them, so a consent at this
// point would let one holder bind the others for good to a successor that never comes into force.
func (r *Roster) Endorsement(home string, id *identity.Identity) ([]byte, error) {
	hash := r.Hash()
	if r.delegatesKey() {
		return id.Sign(rosterDomain, hash[:]), nil
	}

	if err := r.Consent(home, id); err != nil {
		return nil, err
	}
	return append(id.Sign(rosterDomain, hash[:]), id.Sign(consentDomain, hash[:])...), nil
}

// AddEndorsement adds a member's signature, and its consent if endorsements include one, provided that they are valid.
func (r *Roster) AddEndorsement(p protocol.Party, endorsement []byte) error {
	if p < 1 || int(p) > len(r.Members) {
		return fmt.Errorf("the key is endorsed by hospital %d, but the roster has only %d members", p, len(r.Members))
	}
	size := 2 * ed25519.SignatureSize
	if r.delegatesKey() {
		size = ed25519.SignatureSize
	}
	if len(endorsement) != size {
		return fmt.Errorf("the endorsement from %s has %d bytes instead of %d", r.Name(p), len(endorsement), size)
	}

	hash := r.Hash()
	key := r.Members[p-1].PublicKey()
	signature := endorsement[:ed25519.SignatureSize]
	consent := endorsement[ed25519.SignatureSize:]
	if !identity.Verify(key, rosterDomain, hash[:], signature) || len(consent) > 0 && !identity.Verify(key, consentDomain, hash[:], consent) {
		return fmt.Errorf("the endorsement from %s does not verify", r.Name(p))
	}

	r.add(Signature{r.Name(p), base64.StdEncoding.EncodeToString(signature)})
	if len(consent) > 0 {
		r.consent(Signature{r.Name(p), base64.StdEncoding.EncodeToString(consent)})
	}
	return nil
}

// TookPart returns an error if the roster claims a jointly made key that this hospital did not help to make, and whose author could
// therefore know the factors. The evidence of taking part is the home's consent to this roster, which only the ceremony gives. Where
// only some members hold the key, TookPart demands the endorsements of all these holders instead.
func (r *Roster) TookPart(home string) error {
	if !r.JointKey || r.OnlyMoves() { // the hospital may have signed for the key in an earlier epoch
		return nil
	}
	if r.delegatesKey() {
		return r.checkDelegatedKey()
	}

	consented, err := Consented(home, r.Before)
	if err == nil && consented != r.Hash().String() {
		err = errors.New("the roster says that its members made its Paillier key together, and this hospital took no part in that: " +
			"run `hospital-node cluster keygen` with the others, which also signs the roster")
	}
	return err
}

// checkDelegatedKey returns an error unless all holders have endorsed the roster, and it changes nothing but the key.
func (r *Roster) checkDelegatedKey() error {
	signed, err := validSigners(r.Signatures, r, rosterDomain, r.Hash())
	if err != nil {
		return err
	}
	if missing := r.missingHolders(signed); len(missing) > 0 {
		return fmt.Errorf("the roster's Paillier key lacks the endorsement of %s: all %d holders sign it at the end of "+
			"`hospital-node keys make`", words.And(missing), paillier.MaxHolders)
	}

	key, err := r.PaillierKey()
	if err != nil {
		return err
	}
	t := r.Before.Thresholds()
	if r.Thresholds() != t || key.Holders() != scheme.Holders(t) || key.Threshold() != scheme.HolderThreshold(t) ||
		!slices.EqualFunc(r.Members, r.Before.Members, func(a, b Member) bool { return slices.Equal(a.Addresses, b.Addresses) }) {
		return errors.New("the roster with the new Paillier key also changes thresholds or addresses, which no key ceremony does")
	}
	return nil
}
