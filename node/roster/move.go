package roster

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"

	"consilium/node/identity"
	"consilium/protocol"
)

const (
	moveDomain = "consilium/move/1"
	maxText    = 512 // bytes of one address
)

// Move gives a hospital's new addresses. Only that hospital's key signs it, and a hospital that answers at an address has to
// prove its key. So a wrong address makes a hospital unreachable, but no other hospital can pose as it.
type Move struct {
	Federation string   `json:"federation"`
	Key        string   `json:"key"`       // Ed25519, base64
	Number     uint64   `json:"number"`    // a hospital's move with the highest number counts
	Instead    []string `json:"instead"`   // the roster's addresses that it replaces
	Addresses  []string `json:"addresses"` // as a card has them
	Signature  string   `json:"signature"`
}

// NewMove makes a member's move. number must be higher than that of its last move.
func (r *Roster) NewMove(id *identity.Identity, number uint64, addresses []string) (*Move, error) {
	p, ok := r.Find(id.Public())
	if !ok {
		return nil, fmt.Errorf("the key %s is not in the roster of %s", identity.Fingerprint(id.Public()), r.Federation)
	}
	member := r.Members[p-1]
	m := &Move{Federation: r.Federation, Key: member.Key, Number: number, Instead: member.Addresses, Addresses: addresses}
	m.Signature = base64.StdEncoding.EncodeToString(id.Sign(moveDomain, m.signed()))
	_, err := r.CheckMove(m)
	return m, err
}

func (m *Move) signed() []byte {
	b := appendString(appendString(nil, m.Federation), m.Key)
	b = binary.BigEndian.AppendUint64(b, m.Number)
	for _, list := range [][]string{m.Instead, m.Addresses} {
		b = binary.BigEndian.AppendUint32(b, uint32(len(list)))
		for _, a := range list {
			b = appendString(b, a)
		}
	}
	return b
}

// CheckMove returns the member that has moved. It refuses a move that no honest member of this roster makes.
func (r *Roster) CheckMove(m *Move) (protocol.Party, error) {
	if m.Federation != r.Federation {
		return 0, fmt.Errorf("the address was announced in the federation %.64q, and this is %s", m.Federation, r.Federation)
	}

	at := slices.IndexFunc(r.Members, func(member Member) bool { return member.Key == m.Key })
	if at < 0 {
		return 0, fmt.Errorf("the address was announced by a hospital that is not a member of %s", r.Federation)
	}
	member := r.Members[at]
	for _, a := range slices.Concat(m.Instead, m.Addresses) {
		if len(a) > maxText {
			return 0, fmt.Errorf("an address of %s has %d bytes, and at most %d are allowed", member.Name, len(a), maxText)
		}
	}

	signature, err := base64.StdEncoding.DecodeString(m.Signature)
	if err != nil || !identity.Verify(member.PublicKey(), moveDomain, m.signed(), signature) {
		return 0, fmt.Errorf("the address is attributed to %s, which has not signed it", member.Name)
	}

	// The new addresses must pass the same checks as those on a card.
	moved := member
	moved.Addresses = m.Addresses
	_, err = moved.validate()
	return protocol.Party(at + 1), err
}

// Holds reports whether a move still counts. A later roster with other addresses replaces it.
func (r *Roster) Holds(p protocol.Party, m *Move) bool {
	return slices.Equal(r.Members[p-1].Addresses, m.Instead)
}
