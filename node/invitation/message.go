package invitation

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/protocol"
)

// MaxMessage limits a message, in bytes. It has room for rosters with all earlier ones.
const MaxMessage = 4 << 20

const (
	maxRosters  = 3
	proofDomain = "consilium/join/1"
)

// Message is what two hospitals exchange on a stream of the join protocol, one in each direction.
type Message struct {
	Card    *roster.Card `json:"card,omitempty"`    // of a guest that wants to join
	Proof   []byte       `json:"proof,omitempty"`   // that the card belongs to the guest: its signature under the invitation's public key
	Rosters []string     `json:"rosters,omitempty"` // as TOML, with the signatures that the sender knows
	Waiting []string     `json:"waiting,omitempty"` // invited hospitals that have not joined yet, or a member that is asked to answer
	Refused *Refused     `json:"refused,omitempty"` // why the guest is not admitted
}

// Refused says why an invitation is not accepted.
type Refused struct {
	Why   string    `json:"why"`
	Since time.Time `json:"since,omitzero"`
	Key   string    `json:"key,omitempty"` // fingerprint of the hospital that has used it
	// Holder is the hospital that has the guest's address already.
	Holder string `json:"holder,omitempty"`
}

// Reasons why an invitation is not accepted.
const (
	Used     = "used"    // by a hospital with another key
	Expired  = "expired" // before any hospital used it
	IsMember = "member"  // this hospital is in the roster, or invited twice
	Foreign  = "foreign" // the card names another hospital, or does not belong to the guest

	withdrawn    = "withdrawn" // or replaced by a later one
	addressTaken = "address"   // the card has another hospital's address; the invitation stays valid
)

var reasons = []string{Used, Expired, IsMember, Foreign, withdrawn, addressTaken}

// Encode writes a message.
func (m *Message) Encode() ([]byte, error) { return json.Marshal(m) }

// DecodeMessage reads a message, which may come from a stranger. It verifies cards, but does not check rosters.
func DecodeMessage(data []byte) (*Message, error) {
	m := &Message{}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(m); err != nil {
		return nil, fmt.Errorf("the message about members cannot be read: %w", err)
	}
	if d.More() || len(m.Rosters) > maxRosters || len(m.Waiting) > protocol.MaxParties {
		return nil, errors.New("the message about members is too long")
	}
	for _, name := range m.Waiting {
		if err := roster.CheckName(name); err != nil {
			return nil, err
		}
	}
	if m.Card != nil {
		if err := m.Card.Verify(); err != nil {
			return nil, err
		}
	}
	return m, m.Refused.check()
}

func (r *Refused) check() error {
	if r == nil {
		return nil
	}
	if !slices.Contains(reasons, r.Why) || r.Key != "" && !fingerprint.MatchString(r.Key) ||
		r.Holder != "" && roster.CheckName(r.Holder) != nil {
		return errors.New("an invitation is refused for a reason that this version does not know")
	}
	return nil
}

// prove signs an invitation's public key with the hospital's own key. A guest connects under the invitation's key, so without this
// proof it could present another hospital's card.
func prove(id *identity.Identity, invitation ed25519.PublicKey) []byte {
	return id.Sign(proofDomain, invitation)
}

func (m *Message) proves(invitation ed25519.PublicKey) bool {
	return m.Card != nil && identity.Verify(keyOf(*m.Card), proofDomain, invitation, m.Proof)
}

func keyOf(c roster.Card) ed25519.PublicKey { return memberOf(c).PublicKey() }

func memberOf(c roster.Card) roster.Member {
	return roster.Member{Name: c.Name, Key: c.Key, Addresses: c.Addresses}
}

// RefusedError says why a hospital could not join, and what to do.
type RefusedError struct {
	Refused
	By   string
	Name string
}

func (e *RefusedError) Error() string {
	again := fmt.Sprintf("ask %s for another one (`hospital-node invite %s` there)", e.By, e.Name)
	day := e.Since.Local().Format("2 January, 15:04")
	switch e.Why {
	case Used:
		return fmt.Sprintf("somebody has used this invitation of %s already, on %s, with the key %s. If that was another home of "+
			"yours, go on there. If not, the invitation was stolen on its way: tell %[1]s by telephone, and "+
			"%[4]s", e.By, day, e.Key, again)
	case Expired:
		return fmt.Sprintf("this invitation of %s was valid until %s: %s", e.By, day, again)
	case IsMember:
		return fmt.Sprintf("%s knows this home's key already, as a member or from another invitation: join with a new home", e.By)
	case addressTaken:
		return fmt.Sprintf("%s already has the address that %s has given, and each member needs a host and port of its own: run `join` "+
			"again with another --address. The invitation is still valid", e.Holder, e.Name)
	case Foreign:
		return fmt.Sprintf("%s has invited %s, and this home is another hospital's: %s", e.By, e.Name, again)
	}
	return fmt.Sprintf("%s has withdrawn this invitation, or sent another one since: %s", e.By, again)
}
