package node

import (
	"context"
	"errors"
	"net"
	"strings"
	"syscall"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"consilium/internal/base/words"
	"consilium/protocol"
)

// errTurnedAway says that the other hospital ended a connection at once.
var errTurnedAway = errors.New("turned away")

// Trouble records why a connected hospital takes no part, until it connects again.
func (h *Hospital) Trouble(p protocol.Party, why string) {
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	if h.peers.trouble[p] != why {
		h.peers.trouble[p] = why
		h.Logger.Warn(h.Name(p) + " " + why)
	}
}

// Unreachable says why a hospital cannot be reached, and what that means. An example is "connection refused at 10.0.0.4:4001; its
// node is off, or the port is wrong". It also says why a connected hospital takes no part. It returns "" if nothing is wrong.
func (h *Hospital) Unreachable(p protocol.Party) string {
	connected := h.IsConnected(p)
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	if connected {
		return h.peers.trouble[p]
	}
	if !h.hasAddress(p) {
		return h.awaited(!h.peers.lost[p].IsZero())
	}
	if why := h.peers.failed[p]; why != "" {
		return why
	}
	return noAnswerYet
}

// unreachable returns that for all other hospitals, by name.
func (h *Hospital) unreachable() map[string]string {
	all := map[string]string{}
	for _, party := range h.Others() {
		if why := h.Unreachable(party); why != "" {
			all[h.Name(party)] = why
		}
	}
	return all
}

// explain says in plain words why a hospital could not be dialled.
func (h *Hospital) explain(p protocol.Party, err error) string {
	return explain(h.addressesOf(p), err, h.whoAnswers)
}

// explain does the same for any addresses. Of several failures it reports the one that says most.
func explain(addresses []multiaddr.Multiaddr, err error, who func(peer.ID) string) string {
	if errors.Is(err, errTurnedAway) {
		return refusesUs
	}
	best, text, proxied := -1, "", false
	if failed := (*swarm.DialError)(nil); errors.As(err, &failed) {
		for _, e := range failed.DialErrors {
			if tells, why := explainAddress(e.Address, e.Cause, who); tells > best {
				best, text, proxied = tells, why, errors.As(e.Cause, new(*proxiedDialError))
			}
		}
	}
	if proxied { // this machine's name server has no part in it
		return text
	}
	return explainDirect(addresses, text) + ignoredProxy()
}

// explainDirect completes the text about a failed direct dial, which may be empty, with what the name server says.
func explainDirect(addresses []multiaddr.Multiaddr, text string) string {
	var names, places []string // TCP and QUIC share them
	for _, a := range addresses {
		places = words.Add(places, place(a))
		if first, _ := multiaddr.SplitFirst(a); first != nil && strings.HasPrefix(first.Protocol().Name, "dns") {
			names = words.Add(names, first.Value())
		}
	}
	if text != "" && names != nil { // name servers differ, and some answer for every name
		text += ". This machine finds that address for " + strings.Join(names, ", ")
	}
	if text != "" {
		return text
	}
	for _, name := range names {
		if why := explainName(name); why != "" {
			return why
		}
	}
	return "no answer at " + strings.Join(places, ", ") + maybeFirewall
}

// lookUp asks this machine's name servers.
var lookUp = func(name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTime)
	defer cancel()
	_, err := net.DefaultResolver.LookupHost(ctx, name)
	return err
}

// explainName says why a name has no address. It returns "" if it has one.
func explainName(name string) string {
	unknown := (*net.DNSError)(nil)
	switch err := lookUp(name); {
	case err == nil:
		return ""
	case errors.As(err, &unknown) && unknown.IsNotFound:
		return "name " + name + " not found; it is wrong, or this machine's DNS is"
	}
	return "name " + name + " cannot be looked up; this machine's name server does not answer (`resolvectl status`, /etc/resolv.conf)"
}

const (
	noAnswerYet   = "no answer yet"
	maybeFirewall = "; a firewall, or the machine is off"
	anotherNode   = "another hospital's node"
	refusesUs     = "it answers, and refuses this hospital; its roster is another one"
)

// explainAddress explains the failure at one address. tells is higher for a more specific reason.
func explainAddress(a multiaddr.Multiaddr, err error, who func(peer.ID) string) (tells int, why string) {
	if proxied := (*proxiedDialError)(nil); errors.As(err, &proxied) {
		return proxied.explain(a, who)
	}
	return explainAt(place(a), err, who)
}

// explainAt does the same for HOST:PORT.
func explainAt(where string, err error, who func(peer.ID) string) (tells int, why string) {
	text := err.Error()
	other, timeout := sec.ErrPeerIDMismatch{}, net.Error(nil)
	late := errors.As(err, &timeout) && timeout.Timeout() || errors.Is(err, context.DeadlineExceeded)
	switch {
	case errors.As(err, &other):
		return 6, who(other.Actual) + " answers at " + where + "; the address is wrong, or the key in the roster is an old one"
	case errors.Is(err, swarm.ErrDialToSelf):
		return 6, "this hospital's own node answers at " + where + "; the address is wrong"
	case strings.Contains(text, "negotiate stream multiplexer") && !late:
		return 5, refusesUs
	case strings.Contains(text, "certificate has expired or is not yet valid"): // from a node without timeless certificates
		return 4, "the clock there and this one differ by more than an hour, at " + where
	case errors.Is(err, syscall.ECONNREFUSED):
		return 3, "connection refused at " + where + "; its node is off, or the port is wrong"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return 2, "no route to " + where + "; the machine is off, or this one is not in its network"
	case late && strings.Contains(text, "negotiate"):
		return 2, "a connection to " + where + ", and then no answer; its node hangs, or a VPN drops large packets"
	case late:
		return 1, "no answer at " + where + maybeFirewall
	case strings.Contains(text, "negotiate"):
		return 2, "no hospital's node answers at " + where + "; another program, or another version"
	}
	return 0, "cannot be dialled at " + where + ": " + text
}

// whoAnswers describes the node that answers instead of the expected one.
func (h *Hospital) whoAnswers(id peer.ID) string {
	if party := h.PartyOf(id); party != 0 {
		return "the node of " + h.Name(party)
	}
	return anotherNode
}

// place writes an address as people do: 10.0.0.4:4001.
func place(a multiaddr.Multiaddr) string {
	if address, err := manet.ToNetAddr(a); err == nil {
		return address.String()
	}
	if _, where, err := manet.DialArgs(a); err == nil {
		return where
	}
	return a.String()
}
