package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/multiformats/go-multiaddr"
)

// circuitTransport is a circuit relay v2 transport that can hold several connections to one hospital, each through a different
// relay. libp2p never dials a peer that is already connected, so the transport dials by itself and hands the connection to libp2p's
// listener as if it had been accepted.
type circuitTransport struct {
	*client.Client
	host     host.Host
	upgrader transport.Upgrader
	ready    chan transport.CapableConn
}

// newCircuitTransport registers the transport with a host and starts to accept circuits.
func newCircuitTransport(h host.Host, u transport.Upgrader) (*circuitTransport, error) {
	c, err := client.New(h, u)
	if err != nil {
		return nil, err
	}
	t := &circuitTransport{c, h, u, make(chan transport.CapableConn)}

	n, ok := h.Network().(transport.TransportNetwork)
	if !ok {
		return nil, errors.New("the host's network does not accept further transports")
	}
	if err := n.AddTransport(t); err != nil {
		return nil, err
	}
	if err := n.Listen(multiaddr.StringCast("/p2p-circuit")); err != nil {
		return nil, err
	}

	t.Start()
	return t, nil
}

// dial connects to a hospital through a connected relay with which that hospital has a reservation.
func (t *circuitTransport) dial(ctx context.Context, relay, to peer.ID) error {
	conn, err := t.dialOutsideSwarm(ctx, relay, to)
	if err != nil {
		return err
	}
	return t.adopt(ctx, conn)
}

// dialOutsideSwarm is like dial, but leaves the connection to the caller.
func (t *circuitTransport) dialOutsideSwarm(ctx context.Context, relay, to peer.ID) (transport.CapableConn, error) {
	// A relay client dials a peer through one relay at a time, so a silent relay would block the others. Each dial therefore has a
	// client of its own.
	dialer, err := client.New(t.host, t.upgrader)
	if err != nil {
		return nil, err
	}

	through, err := multiaddr.NewMultiaddr(fmt.Sprintf("/p2p/%s/p2p-circuit", relay))
	if err != nil {
		return nil, err
	}
	return dialer.Dial(network.WithNoDial(ctx, "through a relay that is connected"), through, to)
}

// adopt hands libp2p an authenticated connection that it has not dialled itself: a circuit, or one through a punched hole.
func (t *circuitTransport) adopt(ctx context.Context, conn transport.CapableConn) error {
	select {
	case t.ready <- conn:
		return nil
	case <-ctx.Done():
		return errors.Join(ctx.Err(), conn.Close())
	}
}

// Listen implements transport.Transport. Its listener also yields the connections that dial has made.
func (t *circuitTransport) Listen(a multiaddr.Multiaddr) (transport.Listener, error) {
	l, err := t.Client.Listen(a)
	if err != nil {
		return nil, err
	}
	both := &circuitListener{Listener: l, ready: t.ready, done: make(chan struct{})}
	go both.accept()
	return both, nil
}

// circuitListener merges inbound circuits with those that this hospital has dialled.
type circuitListener struct {
	transport.Listener
	ready chan transport.CapableConn
	done  chan struct{}
	err   error // set when the listener has ended
}

func (l *circuitListener) accept() {
	defer close(l.done)
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			l.err = err
			return
		}
		l.ready <- c // the network calls Accept until the listener has ended
	}
}

// Accept returns the next circuit of either direction.
func (l *circuitListener) Accept() (transport.CapableConn, error) {
	select {
	case c := <-l.ready:
		return c, nil
	case <-l.done:
		return nil, l.err
	}
}

func isCircuit(a multiaddr.Multiaddr) bool {
	_, err := a.ValueForProtocol(multiaddr.P_CIRCUIT)
	return err == nil
}

func isRelayed(c network.Conn) bool { return isCircuit(c.RemoteMultiaddr()) }

// relayOf returns the relay that a connection goes through, or "" for a direct one.
func relayOf(c network.Conn) peer.ID {
	if !isRelayed(c) {
		return ""
	}
	text, err := c.RemoteMultiaddr().ValueForProtocol(multiaddr.P_P2P)
	if err != nil {
		return ""
	}
	id, _ := peer.Decode(text) // cannot fail: libp2p made the address
	return id
}
