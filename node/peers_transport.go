package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multiaddr"

	"consilium/internal/base/words"
	"consilium/node/streams"
	"consilium/protocol"
)

// avoidProtocol carries one byte, the transportKind that the sender has found impaired. The recipient avoids it towards that sender
// only, and then closes the stream.
const avoidProtocol = libp2p.ID("/consilium/avoid/1")

const (
	avoidFor     = 10 * time.Minute // a connection that was made meanwhile stays afterwards
	avoidTimeout = 5 * time.Second
	stallsToWarn = 2
)

// transportKind is the transport of a direct connection. Its values are those on the wire.
type transportKind byte

const (
	transportQUIC transportKind = 1
	transportTCP  transportKind = 2
)

func transportOf(a multiaddr.Multiaddr) transportKind {
	if isQUIC(a) {
		return transportQUIC
	}
	return transportTCP
}

// String returns the name in Link.Transport.
func (k transportKind) String() string {
	if k == transportQUIC {
		return "quic"
	}
	return "tcp"
}

// avoidance is a transport that is not used with one member for a while.
type avoidance struct {
	kind     transportKind
	until    time.Time
	noChoice bool // a dial over the other transport has failed
}

// avoids reports whether a transport has lately been found impaired on the way to a member.
func (h *Hospital) avoids(p protocol.Party, kind transportKind) bool {
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	a := h.peers.avoided[p]
	return a.kind == kind && time.Now().Before(a.until)
}

// leaveTransport moves both ends off an impaired transport. It tells the member over the alternative, and closes that.
func (h *Hospital) leaveTransport(p protocol.Party, kind transportKind, other *alternative) {
	h.avoid(p, kind) // first, because the member's closing of the connection starts a redial here
	h.requestAvoidance(other.open, kind)
	other.close()
	h.closeTransport(p, kind)
}

// avoid keeps dials to a member off a transport for avoidFor.
func (h *Hospital) avoid(p protocol.Party, kind transportKind) {
	h.peers.mu.Lock()
	isNews := !time.Now().Before(h.peers.avoided[p].until)
	h.peers.avoided[p] = avoidance{kind: kind, until: time.Now().Add(avoidFor)}
	h.peers.mu.Unlock()
	if isNews {
		h.Logger.Warn(impairedWarning(kind, []string{h.Name(p)}))
	}
}

// closeTransport closes the direct connections to a member over one transport, and has it redialled.
func (h *Hospital) closeTransport(p protocol.Party, kind transportKind) {
	for _, c := range h.directConns(p) {
		if transportOf(c.RemoteMultiaddr()) == kind {
			_ = c.Close()
		}
	}
	if kind == transportTCP {
		h.bulk.drop(p)
	}
	h.peers.signal(p)
	h.refreshStatus()
}

// requestAvoidance asks a member to avoid a transport as well, or it would redial over it. If the request is lost, the member's own
// checks have to find the fault.
func (h *Hospital) requestAvoidance(open streamOpener, kind transportKind) {
	ctx, cancel := context.WithTimeout(h.ctx, avoidTimeout)
	defer cancel()
	s, err := open(ctx, avoidProtocol)
	if err != nil {
		return
	}
	defer s.Reset()
	defer context.AfterFunc(ctx, func() { _ = s.Reset() })()

	if _, err := s.Write([]byte{byte(kind)}); err == nil {
		_, _ = s.Read(make([]byte, 1)) // until the member has acted
	}
}

// serveAvoidance handles a stream of avoidProtocol.
func (h *Hospital) serveAvoidance(s network.Stream, from streams.Caller) {
	defer s.Close()
	_ = s.SetDeadline(time.Now().Add(avoidTimeout))
	var request [1]byte
	if _, err := io.ReadFull(s, request[:]); err != nil {
		return
	}

	if kind := transportKind(request[0]); kind == transportQUIC || kind == transportTCP {
		h.avoid(from.Party, kind)
		h.closeTransport(from.Party, kind)
	}
}

// usableAddresses returns a member's signed addresses whose transport the settings allow.
func (h *Hospital) usableAddresses(p protocol.Party) []multiaddr.Multiaddr {
	return slices.DeleteFunc(h.addressesOf(p), func(a multiaddr.Multiaddr) bool { return h.gater.tcpOnly && isQUIC(a) })
}

// preferredAddresses returns the addresses at which the swarm dials a member. Those of an avoided transport are left out until a dial
// has failed without them, since a poor connection is better than none.
func (h *Hospital) preferredAddresses(p protocol.Party) []multiaddr.Multiaddr {
	all := h.usableAddresses(p)
	preferred := slices.DeleteFunc(slices.Clone(all), func(a multiaddr.Multiaddr) bool { return h.avoids(p, transportOf(a)) })

	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	if len(preferred) == 0 || h.peers.avoided[p].noChoice {
		return all
	}
	return preferred
}

// errOnlyQUIC reports that a hospital with transport = "tcp" has no address at which to dial a peer.
var errOnlyQUIC = errors.New(`it has only addresses for QUIC, which transport = "tcp" in ` + SettingsFile + " turns off")

// transportWarnings describes the connections that carry too little.
func (h *Hospital) transportWarnings() (warnings []string) {
	for _, kind := range []transportKind{transportQUIC, transportTCP} {
		avoided := slices.DeleteFunc(h.Others(), func(p protocol.Party) bool { return !h.avoids(p, kind) })
		if len(avoided) > 0 {
			warnings = append(warnings, impairedWarning(kind, h.Roster.Names(avoided)))
		}
	}
	if stalled := h.peers.lines.stalled(); stalled.Len() > 0 {
		warnings = append(warnings, stalledWarning(h.Roster.Names(stalled.Parties())))
	}
	return warnings
}

func impairedWarning(kind transportKind, names []string) string {
	if kind == transportTCP {
		return fmt.Sprintf("TCP with %s carries far less than QUIC, and is avoided for some minutes. Ask whether a firewall "+
			"throttles it", words.And(names))
	}
	return fmt.Sprintf("QUIC with %s carries far less than TCP or a relay, and is avoided for some minutes. A firewall throttles UDP, "+
		`or the path's MTU has fallen. If this recurs, set transport = "tcp" in %s`, words.And(names), SettingsFile)
}

func stalledWarning(names []string) string {
	return fmt.Sprintf("QUIC with %s answers pings and carries no data, and TCP does not get through either. The path's MTU may "+
		"have fallen: restart the node, and have its TCP port opened", words.And(names))
}
