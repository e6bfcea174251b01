package node

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/multiformats/go-multiaddr"
	madns "github.com/multiformats/go-multiaddr-dns"
	"github.com/multiformats/go-multistream"

	"consilium/protocol"
)

// trialTimeout limits each step of a dial whose connection is only measured. One that takes longer would be no improvement.
const trialTimeout = 5 * time.Second

// streamOpener opens a stream on one particular connection, and negotiates its protocol.
type streamOpener func(context.Context, libp2p.ID) (network.MuxedStream, error)

func openerOn(c network.Conn) streamOpener {
	return func(ctx context.Context, id libp2p.ID) (network.MuxedStream, error) { return streamOn(ctx, c, id) }
}

func openerOutsideSwarm(c transport.CapableConn) streamOpener {
	return func(ctx context.Context, id libp2p.ID) (network.MuxedStream, error) {
		s, err := c.OpenStream(ctx)
		if err != nil {
			return nil, err
		}

		defer context.AfterFunc(ctx, func() { _ = s.Reset() })()
		if err := multistream.SelectProtoOrFail(id, s); err != nil {
			_ = s.Reset()
			return nil, err
		}
		return s, nil
	}
}

// alternative is a connection with which the lineChecker compares a suspect one.
type alternative struct {
	open  streamOpener
	rtt   time.Duration
	close func()
}

// alternativeTo returns a way to a member other than a direct connection over one transport, or nil. That is an open connection if
// there is one. Otherwise it dials one past the swarm, which would not dial a connected peer.
func (h *Hospital) alternativeTo(p protocol.Party, suspect transportKind) *alternative {
	isOther := func(a multiaddr.Multiaddr) bool { return transportOf(a) != suspect && !h.avoids(p, transportOf(a)) }
	conns := h.Host.Network().ConnsToPeer(h.PeerID(p))
	if i := slices.IndexFunc(conns, func(c network.Conn) bool { return isRelayed(c) || isOther(c.RemoteMultiaddr()) }); i >= 0 {
		return &alternative{open: openerOn(conns[i]), rtt: roundTripTime(conns[i]), close: func() {}}
	}

	if h.relayClient != nil && !h.hasAddress(p) { // a punched connection has outlived its circuits
		return trialAlternative(h.relayClient.dialTrial(p))
	}
	for _, signed := range h.usableAddresses(p) {
		if !isOther(signed) {
			continue
		}
		if c := h.dialTrial(p, signed); c != nil {
			return trialAlternative(c)
		}
	}
	return nil
}

// trialAlternative returns nil if there is no connection.
func trialAlternative(c transport.CapableConn) *alternative {
	if c == nil {
		return nil
	}
	return &alternative{open: openerOutsideSwarm(c), close: func() { _ = c.Close() }}
}

// dialTrial is like Hospital.dialTrial, through the first relay that answers.
func (o *relayClient) dialTrial(p protocol.Party) transport.CapableConn {
	h := o.hospital
	o.mu.Lock()
	relays := o.relays.Parties()
	o.mu.Unlock()

	for _, relay := range relays {
		attempt, cancel := context.WithTimeout(h.ctx, trialTimeout)
		c, err := o.circuits.dialOutsideSwarm(attempt, h.PeerID(relay), h.PeerID(p))
		cancel()
		if err == nil {
			return c
		}
	}
	return nil
}

// dialTrial returns a connection to a member that this hospital's swarm does not know, or nil. The caller closes it soon, because the
// member takes it for an ordinary one.
func (h *Hospital) dialTrial(p protocol.Party, address multiaddr.Multiaddr) transport.CapableConn {
	transports := h.Host.Network().(*swarm.Swarm)
	resolved := []multiaddr.Multiaddr{address}
	if transports.TransportForDialing(address) == nil { // a name that no proxy resolves
		lookup, cancel := context.WithTimeout(h.ctx, trialTimeout)
		resolved, _ = madns.Resolve(lookup, address)
		cancel()
	}

	for _, a := range resolved {
		t := transports.TransportForDialing(a)
		if t == nil || !h.gater.InterceptAddrDial(h.PeerID(p), a) {
			continue
		}

		attempt, cancel := context.WithTimeout(h.ctx, trialTimeout)
		c, err := t.Dial(attempt, a, h.PeerID(p))
		cancel()
		if err == nil {
			return c
		}
	}
	return nil
}
