package node

import (
	"slices"
	"time"

	"consilium/internal/base/words"
)

// Link describes the connection with another hospital.
type Link struct {
	Since time.Time `json:"since"`           // when the oldest open connection was made
	Via   []string  `json:"via,omitempty"`   // the members that relay it; empty if there is a direct connection
	Proxy bool      `json:"proxy,omitempty"` // this hospital has dialled it through its web proxy
	Sent  int64     `json:"sent"`            // bytes since this node started, without encryption
}

// links returns the link to each connected hospital, by name.
func (h *Hospital) links() map[string]Link {
	all := map[string]Link{}
	for _, party := range h.Connected() {
		link, direct := Link{Sent: h.SentTo(party)}, false
		for _, c := range h.Host.Network().ConnsToPeer(h.PeerID(party)) {
			if opened := c.Stat().Opened.UTC(); link.Since.IsZero() || opened.Before(link.Since) {
				link.Since = opened
			}
			if relay := relayOf(c); relay == "" {
				direct, link.Proxy = true, link.Proxy || c.Stat().Extra[tunnelled{}] != nil
			} else {
				link.Via = words.Add(link.Via, h.Name(h.PartyOf(relay)))
			}
		}

		if direct {
			link.Via = nil
		}
		slices.Sort(link.Via)
		if !link.Since.IsZero() { // the connection may have closed meanwhile
			all[h.Name(party)] = link
		}
	}
	return all
}
