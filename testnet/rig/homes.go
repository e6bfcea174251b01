package rig

import (
	"os"
	"path/filepath"

	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Member is a hospital with a home on this machine.
type Member struct {
	ID        *identity.Identity
	Name      string
	Home      string
	Addresses []string
}

// MakeHomes makes a home for each hospital in a folder, with its key and its settings.
func MakeHomes(dir string, settings []node.Settings) (members []Member, err error) {
	for _, s := range settings {
		m := Member{Name: s.Name, Home: filepath.Join(dir, s.Name), Addresses: s.Addresses}
		if err := os.MkdirAll(m.Home, 0o700); err != nil {
			return nil, err
		}
		if m.ID, err = identity.Generate(m.Home); err != nil {
			return nil, err
		}
		if err := s.Write(m.Home); err != nil {
			return nil, err
		}
		members = append(members, m)
	}
	return members, nil
}

// SignedRoster returns a roster that all its members have signed. key may be nil.
func SignedRoster(federation string, members []Member, t protocol.Thresholds, key *paillier.ThresholdKey) (*roster.Roster, error) {
	var cards []roster.Card
	for _, m := range members {
		card, err := roster.NewCard(m.ID, m.Name, m.Addresses)
		if err != nil {
			return nil, err
		}
		cards = append(cards, card)
	}

	r, err := roster.New(federation, cards, t.Liars, t.Dropouts)
	if err == nil && key != nil {
		err = r.SetPaillierKey(key)
	}

	for _, m := range members {
		if err == nil {
			err = r.Sign(m.ID)
		}
	}
	return r, err
}

// Founded returns the thresholds that `found` gives n hospitals of which some are Byzantine, with fewer dropouts if the named scheme
// requires that.
func Founded(n, liars int, name string) protocol.Thresholds {
	dropouts := min(invitation.DefaultDropouts(n, liars), scheme.MostDropouts(name, n, liars))
	return protocol.Thresholds{Parties: n, Liars: liars, Dropouts: max(0, dropouts)}
}

// Loopback is the listen address of a node that takes any free port.
const Loopback = "/ip4/127.0.0.1/tcp/0"
