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

// errRejected reports that the peer closed the connection right after the handshake, as its gater does to strangers.
var errRejected = errors.New("turned away")

// Trouble records and logs why a connected hospital cannot take part. A new connection clears the reason.
func (h *Hospital) Trouble(p protocol.Party, why string) {
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	if h.peers.problem[p] != why {
		h.peers.problem[p] = why
		h.Logger.Warn(h.Name(p) + " " + why)
	}
}

// Unreachable returns a diagnosis of why a hospital cannot be reached, such as "connection refused at 10.0.0.4:4001; its node is
// off, or the port is wrong". For a connected hospital it returns the reason given to Trouble, or "".
func (h *Hospital) Unreachable(p protocol.Party) string {
	connected := h.IsConnected(p)
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	if connected {
		return h.peers.problem[p]
	}

	if h.gater.isBlocked(p) {
		return "no answer; a simulated fault has cut the line"
	}

	// A member without an address is never dialled directly, so no failed dial explains its absence.
	if !h.hasAddress(p) {
		return h.explainOutboundOnly(!h.peers.lost[p].IsZero())
	}
	if why := h.peers.dialFailure[p]; why != "" {
		return why
	}
	if h.peers.detector.fellSilent(p) {
		return stoppedAnswering
	}
	return noAnswerYet
}

// unreachable returns the non-empty diagnoses of all other hospitals, by name.
func (h *Hospital) unreachable() map[string]string {
	all := map[string]string{}
	for _, party := range h.Others() {
		if why := h.Unreachable(party); why != "" {
			all[h.Name(party)] = why
		}
	}
	return all
}

// explain turns the error of a dial to a member into a diagnosis for the operator.
func (h *Hospital) explain(p protocol.Party, err error) string {
	return explain(h.addressesOf(p), err, h.describePeer)
}

// explain diagnoses a failed dial to any addresses. Of several failures it reports the most specific. who names an unexpected peer.
func explain(addresses []multiaddr.Multiaddr, err error, who func(peer.ID) string) string {
	if errors.Is(err, errRejected) {
		return rosterMismatch
	}
	if errors.Is(err, errOnlyQUIC) {
		return err.Error()
	}

	best := -1
	text := ""
	proxied := false
	if failed := (*swarm.DialError)(nil); errors.As(err, &failed) {
		for _, e := range failed.DialErrors {
			if rank, why := explainAddress(e.Address, e.Cause, who); rank > best {
				best = rank
				text = why
				proxied = errors.As(e.Cause, new(*proxiedDialError))
			}
		}
	}

	if proxied { // the proxy resolves names, so local DNS is irrelevant
		return text
	}
	return explainDirect(addresses, text) + ignoredProxy()
}

// explainDirect adds what DNS says to the diagnosis of a direct dial. text is empty if no address was dialled at all.
func explainDirect(addresses []multiaddr.Multiaddr, text string) string {
	var names, endpoints []string // without the duplicates of TCP and QUIC
	for _, a := range addresses {
		endpoints = words.Add(endpoints, hostPort(a))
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
	return "no answer at " + strings.Join(endpoints, ", ") + maybeFirewall
}

// lookupHost resolves a host name. It is a variable so that tests can replace it.
var lookupHost = func(name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	_, err := net.DefaultResolver.LookupHost(ctx, name)
	return err
}

// explainName diagnoses a host name that does not resolve. It returns "" if the name resolves.
func explainName(name string) string {
	unknown := (*net.DNSError)(nil)
	switch err := lookupHost(name); {
	case err == nil:
		return ""
	case errors.As(err, &unknown) && unknown.IsNotFound:
		return "name " + name + " not found; it is wrong, or this machine's DNS is"
	}
	return "name " + name + " cannot be looked up; this machine's name server does not answer (`resolvectl status`, /etc/resolv.conf)"
}

const (
	stoppedAnswering = "it has stopped answering; its node was killed or hangs, or the network is down"
	noAnswerYet      = "no answer yet"
	maybeFirewall    = "; a firewall blocks it, or the machine is off"
	anotherNode      = "another hospital's node"
	rosterMismatch   = "it answers, and refuses this hospital; it has a different roster"
)

// explainAddress diagnoses the failure at one multiaddress. A higher rank means a more specific diagnosis.
func explainAddress(a multiaddr.Multiaddr, err error, who func(peer.ID) string) (rank int, why string) {
	if proxied := (*proxiedDialError)(nil); errors.As(err, &proxied) {
		return proxied.explain(a, who)
	}
	return explainAt(hostPort(a), err, who)
}

// explainAt diagnoses the failure of a direct dial to HOST:PORT, and ranks it like explainAddress.
func explainAt(where string, err error, who func(peer.ID) string) (rank int, why string) {
	text := err.Error()
	other := sec.ErrPeerIDMismatch{}
	var timeout net.Error
	timedOut := errors.As(err, &timeout) && timeout.Timeout() || errors.Is(err, context.DeadlineExceeded)

	switch {
	case errors.As(err, &other):
		return 6, who(other.Actual) + " answers at " + where + "; the address is wrong, or the key in the roster is an old one"
	case errors.Is(err, swarm.ErrDialToSelf):
		return 6, "this hospital's own node answers at " + where + "; the address is wrong"
	// The multiplexer is negotiated after TLS, which is when the peer's gater closes the connection of a stranger.
	case strings.Contains(text, "negotiate stream multiplexer") && !timedOut:
		return 5, rosterMismatch
	case strings.Contains(text, "certificate has expired or is not yet valid"): // from a node without timeless certificates
		return 4, "the clock there and this one differ by more than an hour, at " + where
	case errors.Is(err, syscall.ECONNREFUSED):
		return 3, "connection refused at " + where + "; its node is off, or the port is wrong"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return 2, "no route to " + where + "; the machine is off, or this one is not in its network"
	// libp2p's errors say "negotiate" only once the TCP connection is open.
	case timedOut && strings.Contains(text, "negotiate"):
		return 2, "a connection to " + where + ", and then no answer; its node hangs, or a VPN drops large packets"
	case timedOut:
		return 1, "no answer at " + where + maybeFirewall
	case strings.Contains(text, "negotiate"):
		return 2, "no hospital's node answers at " + where + "; another program, or another version"
	}
	return 0, "cannot be dialled at " + where + ": " + text
}

// describePeer describes the node that answers instead of the expected one.
func (h *Hospital) describePeer(id peer.ID) string {
	if party := h.PartyOf(id); party != 0 {
		return "the node of " + h.Name(party)
	}
	return anotherNode
}

// hostPort formats a multiaddress as HOST:PORT, such as 10.0.0.4:4001.
func hostPort(a multiaddr.Multiaddr) string {
	if address, err := manet.ToNetAddr(a); err == nil {
		return address.String()
	}
	if _, where, err := manet.DialArgs(a); err == nil {
		return where
	}
	return a.String()
}
