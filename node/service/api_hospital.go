package service

import (
	"consilium/node"
	"consilium/node/record"
	"consilium/node/tables"
	"consilium/protocol"
)

// Hospital is a hospital's description of itself, taken from its config.toml and shown to the other members.
type Hospital struct {
	Title   string `json:"title,omitempty"` // its full name
	Country string `json:"country,omitempty"`
	Contact string `json:"contact,omitempty"` // who can be called when it is not connected
	NoTable bool   `json:"no_table,omitempty"`
}

func hospitalOf(home string) Hospital {
	s, err := node.ReadSettings(home)
	if err != nil {
		return Hospital{} // the error is reported when the node starts
	}
	return Hospital{s.Title, s.Country, s.TechnicalContact, tables.None(home)}.sanitised()
}

// refreshAbout reads this hospital's description for its hellos, and reports whether it has changed.
func (x *peers) refreshAbout() (changed bool) {
	about := hospitalOf(x.hospital.Home)
	before := x.about.Swap(&about)
	return before != nil && *before != about
}

// sanitised reduces each text to one printable line.
func (h Hospital) sanitised() Hospital {
	return Hospital{record.Line(h.Title), record.Line(h.Country), record.Line(h.Contact), h.NoTable}
}

// Hospital returns a member's description from its latest hello, or the zero value if there has been none since this node started.
func (s *Service) Hospital(party protocol.Party) Hospital {
	if party == s.hospital.Self {
		return hospitalOf(s.hospital.Home)
	}
	s.peers.presence.Lock()
	defer s.peers.presence.Unlock()
	return s.peers.presence.hellos[party].About.sanitised()
}
