package roster

import (
	"encoding/base64"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/memo"
	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/node/identity"
	"consilium/protocol"
)

// A successor of a roster names the hash of the roster before it. It needs the consents of a quorum of the epoch before, and the
// signatures of a quorum of its own. An honest member consents to one successor, and any two quorums share an honest member. So an
// epoch has at most one successor.

const consentDomain = "consilium/successor/1"

// Successor returns the roster of the next epoch, with these members. It contains this roster, so its readers can check all
// epochs from the first.
func (r *Roster) Successor(cards []Card, liars, dropouts int) (*Roster, error) {
	var members []Member
	for _, c := range cards {
		members = append(members, c.member())
	}
	return r.SuccessorOf(members, liars, dropouts)
}

// SuccessorOf is like Successor, for members whose cards were verified before. If only addresses change, the Paillier key stays.
func (r *Roster) SuccessorOf(members []Member, liars, dropouts int) (*Roster, error) {
	next, err := r.successor(members, liars, dropouts)
	if err != nil {
		return nil, err
	}
	next.keepKey()
	return next, next.Validate()
}

func (r *Roster) successor(members []Member, liars, dropouts int) (*Roster, error) {
	if missing, err := r.Unsigned(); err != nil {
		return nil, fmt.Errorf("the roster of epoch %d is not signed yet: %w", r.Epoch, err)
	} else if len(missing) > 0 {
		return nil, fmt.Errorf("the roster of epoch %d is not signed yet: it can have a successor once %s have signed", r.Epoch,
			words.And(missing))
	}
	next, err := newFirstEpoch(r.Federation, members, liars, dropouts)
	if err != nil {
		return nil, err
	}

	// Past is a flat list, so this roster joins it without its own past, which would otherwise double with every epoch.
	alone := *r
	alone.Past = nil
	text, err := alone.Encode()
	if err != nil {
		return nil, err
	}
	next.Epoch, next.Previous, next.Past = r.Epoch+1, r.Hash().String(), append(slices.Clone(r.Past), string(text))
	if err := next.link(); err != nil {
		return nil, err
	}
	return next, next.Validate()
}

// link decodes the rosters of all earlier epochs, and links each to the one before it.
func (r *Roster) link() error {
	var before *Roster
	for i, text := range r.Past {
		old := &Roster{}
		if err := strict.TOML([]byte(text), old); err != nil {
			return fmt.Errorf("the roster of epoch %d: %w", i+1, err)
		}
		if len(old.Past) > 0 {
			return fmt.Errorf("the embedded roster of epoch %d must not embed its own predecessor", i+1)
		}
		old.Before = before
		old.Past = r.Past[:i]
		before = old
	}
	r.Before = before
	return nil
}

// validateEpoch checks that the roster names the one before it.
func (r *Roster) validateEpoch() error {
	switch before := r.Before; {
	case r.Epoch == 1 && r.Previous == "" && before == nil && len(r.Consents) == 0:
		return nil
	case r.Epoch < 2 || before == nil:
		return fmt.Errorf("epoch %d: a roster must have a predecessor unless it is the first, which has epoch 1", r.Epoch)
	case before.Epoch != r.Epoch-1 || before.Federation != r.Federation || before.Hash().String() != r.Previous:
		return fmt.Errorf("epoch %d: the embedded previous roster is not the one that this roster names", r.Epoch)
	default:
		return before.Validate()
	}
}

// Consent adds the signature of a member of the epoch before, which agrees to this successor. The home remembers that, and
// consents to no other.
func (r *Roster) Consent(home string, id *identity.Identity) error {
	if r.Before == nil {
		return errors.New("the roster of the first epoch has no predecessor")
	}
	p, ok := r.Before.Find(id.Public())
	if !ok {
		return fmt.Errorf("this hospital's key %s is not in the roster of epoch %d", identity.Fingerprint(id.Public()), r.Before.Epoch)
	}

	hash := r.Hash()
	known, err := Consented(home, r.Before)

	// The consent is on disk before it is signed, so that no crash lets this hospital sign for two successors.
	switch {
	case err != nil:
		return err
	case known == "":
		if err := durable.WriteFile(consentFile(home, r.Before), []byte(hash.String()), 0o600); err != nil {
			return err
		}
	case known != hash.String():
		return fmt.Errorf("this hospital has consented to another successor of epoch %d, %s, and an epoch can "+
			"have only one", r.Before.Epoch, known)
	}
	r.consent(Signature{r.Before.Name(p), base64.StdEncoding.EncodeToString(id.Sign(consentDomain, hash[:]))})
	return nil
}

// consent adds or replaces a member's consent, and keeps the list in the order of the epoch before.
func (r *Roster) consent(s Signature) {
	r.Consents = slices.DeleteFunc(r.Consents, func(old Signature) bool { return old.Member == s.Member })
	r.Consents = append(r.Consents, s)
	slices.SortFunc(r.Consents, func(a, b Signature) int { return int(r.Before.number(a.Member)) - int(r.Before.number(b.Member)) })
}

func consentFile(home string, before *Roster) string {
	return filepath.Join(home, "successor-of-"+before.Hash().Short())
}

// Consented returns the hash of the successor that a home has consented to, or "". A hospital that has consented begins no study
// or ceremony in the epoch before.
func Consented(home string, before *Roster) (string, error) {
	data, err := durable.ReadFile(consentFile(home, before))
	if data != nil && err == nil && len(data) != 2*len(protocol.Hash{}) {
		err = fmt.Errorf("%s is damaged: restore it from your backup; until then this hospital cannot consent to "+
			"a new roster", consentFile(home, before))
	}
	return string(data), err
}

// verified remembers valid signatures. While hospitals confirm a roster, each new signature arrives with all earlier ones.
var verified = memo.Table[signedHash, struct{}]{Size: 4 * protocol.MaxParties}

// signedHash is everything on which the validity of a signature depends.
type signedHash struct {
	key, domain, signature string
	hash                   protocol.Hash
}

func verifyOnce(by Member, domain string, hash protocol.Hash, signature string) error {
	_, err := verified.Get(signedHash{by.Key, domain, signature, hash}, func() (valid struct{}, _ error) {
		decoded, err := base64.StdEncoding.DecodeString(signature)
		if err != nil || !identity.Verify(by.PublicKey(), domain, hash[:], decoded) {
			return valid, fmt.Errorf("the signature of %s does not verify: the roster was changed after it signed, or by somebody else",
				by.Name)
		}
		return valid, nil
	})
	return err
}

// validSigners returns the members that have validly signed a hash.
func validSigners(list []Signature, members *Roster, domain string, hash protocol.Hash) (map[string]bool, error) {
	signed := map[string]bool{}
	for _, s := range list {
		p := members.number(s.Member)
		if p == 0 {
			return nil, fmt.Errorf("the roster has a signature from %s, who is not in the roster", s.Member)
		}
		if signed[s.Member] {
			return nil, fmt.Errorf("the roster has two signatures from %s", s.Member)
		}
		if err := verifyOnce(members.Members[p-1], domain, hash, s.Signature); err != nil {
			return nil, err
		}
		signed[s.Member] = true
	}
	return signed, nil
}

// unsigned lists the members that have not signed.
func (r *Roster) unsigned(signed map[string]bool) []string {
	var missing []string
	for _, m := range r.Members {
		if !signed[m.Name] {
			missing = append(missing, m.Name)
		}
	}
	return missing
}

// Unsigned lists the members whose signatures are still needed. In the first epoch all members have to sign. In a later one a
// quorum of its members has to sign, and a quorum of the epoch before. Until then, Unsigned lists all of them that have not
// signed. A key that some members have made for all also needs each of them. An invalid signature is an error, also one of an
// earlier epoch.
func (r *Roster) Unsigned() ([]string, error) {
	signed, err := validSigners(r.Signatures, r, rosterDomain, r.Hash())
	if err != nil {
		return nil, err
	}
	if r.Before == nil {
		return r.unsigned(signed), nil
	}

	if missing, err := r.Before.Unsigned(); err != nil || len(missing) > 0 {
		return nil, errors.Join(fmt.Errorf("epoch %d is not signed by %v", r.Before.Epoch, missing), err)
	}
	consents, err := validSigners(r.Consents, r.Before, consentDomain, r.Hash())
	if err != nil {
		return nil, err
	}

	var missing []string
	if len(signed) < r.Thresholds().Quorum() {
		missing = r.unsigned(signed)
	}
	if len(consents) < r.Before.Thresholds().Quorum() {
		missing = words.Add(missing, r.Before.unsigned(consents)...)
	}
	return words.Add(missing, r.missingHolders(signed)...), nil
}
