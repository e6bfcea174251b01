package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

const (
	// directHeadStart is how long a direct dial runs alone before the proxy of the environment is tried, too.
	directHeadStart = 500 * time.Millisecond
	// proxiedLookupTimeout bounds the lookup of a name for QUIC. Behind a proxy there is often no name server, and libp2p dials no address
	// before it has resolved all.
	proxiedLookupTimeout = 2 * time.Second
)

// proxyTransport is the TCP transport of a node that has a proxy. It listens as usual.
type proxyTransport struct {
	transport.Transport
	proxy     *webProxy
	upgrader  transport.Upgrader
	resources network.ResourceManager
}

var _ transport.SkipResolver = (*proxyTransport)(nil)

// target returns the HOST:PORT of a TCP address, and whether the proxy applies to it.
func (t *proxyTransport) target(a multiaddr.Multiaddr) (string, bool) {
	if len(a) != 2 || a[1].Code() != multiaddr.P_TCP {
		return "", false
	}
	_, target, err := manet.DialArgs(a)
	return target, err == nil && t.proxy.applies(target)
}

// CanDial also accepts unresolved DNS names, if the proxy applies to them.
func (t *proxyTransport) CanDial(a multiaddr.Multiaddr) bool {
	_, proxied := t.target(a)
	return proxied || t.Transport.CanDial(a)
}

// SkipResolve leaves names to the proxy, whose rules usually list names.
func (t *proxyTransport) SkipResolve(_ context.Context, a multiaddr.Multiaddr) bool {
	_, proxied := t.target(a)
	return proxied
}

// Dial connects through the proxy where that applies.
func (t *proxyTransport) Dial(ctx context.Context, a multiaddr.Multiaddr, p peer.ID) (transport.CapableConn, error) {
	target, proxied := t.target(a)
	if !proxied {
		return t.Transport.Dial(ctx, a, p)
	}

	tunnel := func(ctx context.Context) (transport.CapableConn, error) {
		return t.upgrade(ctx, a, p, func() (manet.Conn, error) { return t.openTunnel(ctx, a, target) })
	}
	if t.proxy.exclusive {
		conn, err := tunnel(ctx)
		if err != nil {
			return nil, &proxiedDialError{proxy: t.proxy, tunnel: err}
		}
		return conn, nil
	}

	// A proxy from the environment may be meant for other programs, so a direct dial competes with it.
	direct := func(ctx context.Context) (transport.CapableConn, error) {
		return t.upgrade(ctx, a, p, func() (manet.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", target)
			if err != nil {
				return nil, err
			}
			return manet.WrapNetConn(conn)
		})
	}
	return t.race(ctx, direct, tunnel)
}

// race returns the first connection that completes its handshake. An open tunnel alone proves nothing, since a proxy that inspects
// TLS accepts every CONNECT.
func (t *proxyTransport) race(ctx context.Context, direct, tunnel func(context.Context) (transport.CapableConn, error)) (
	transport.CapableConn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var directConn transport.CapableConn
	var directErr error
	directDone := make(chan struct{})
	go func() {
		defer close(directDone)
		if directConn, directErr = direct(ctx); directErr == nil {
			cancel()
		}
	}()

	select {
	case <-directDone:
	case <-time.After(directHeadStart):
	}
	conn, err := tunnel(ctx) // fails at once if the direct dial has won
	if err == nil {
		cancel()
	}
	<-directDone

	switch {
	case directErr == nil && err == nil:
		_ = conn.Close()
		return directConn, nil
	case directErr == nil:
		return directConn, nil
	case err == nil:
		return conn, nil
	}
	return nil, &proxiedDialError{proxy: t.proxy, tunnel: err, direct: directErr}
}

// upgrade opens a connection within the resource limits, and secures it.
func (t *proxyTransport) upgrade(ctx context.Context, a multiaddr.Multiaddr, p peer.ID, open func() (manet.Conn, error)) (
	transport.CapableConn, error) {
	scope, err := t.resources.OpenConnection(network.DirOutbound, true, a)
	if err != nil {
		return nil, err
	}

	var conn manet.Conn
	if err = scope.SetPeer(p); err == nil {
		conn, err = open()
	}
	if err != nil {
		scope.Done()
		return nil, err
	}
	return t.upgrader.Upgrade(ctx, t, conn, network.DirOutbound, p, scope)
}

func (t *proxyTransport) openTunnel(ctx context.Context, a multiaddr.Multiaddr, target string) (manet.Conn, error) {
	conn, err := t.proxy.connect(ctx, target)
	if err != nil {
		return nil, err
	}

	local, err := manet.FromNetAddr(conn.LocalAddr())
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &tunnelConn{conn, local, a}, nil
}

// tunnelConn is a connection through the proxy. Its remote address is the member's.
type tunnelConn struct {
	net.Conn
	local, remote multiaddr.Multiaddr
}

// tunnelled marks such a connection in its statistics, which libp2p passes on.
type tunnelled struct{}

func (c *tunnelConn) LocalMultiaddr() multiaddr.Multiaddr  { return c.local }
func (c *tunnelConn) RemoteMultiaddr() multiaddr.Multiaddr { return c.remote }

func (c *tunnelConn) Stat() network.ConnStats {
	return network.ConnStats{Extra: map[any]any{tunnelled{}: true}}
}

// proxiedDialError reports why an address was reached neither through the proxy nor directly.
type proxiedDialError struct {
	proxy  *webProxy
	tunnel error
	direct error // nil if that was not tried
}

func (e *proxiedDialError) Error() string { return errors.Join(e.tunnel, e.direct).Error() }

// explain returns a diagnosis and its rank, like explainAt. The proxy's answer outranks every failure that precedes a handshake.
func (e *proxiedDialError) explain(a multiaddr.Multiaddr, who func(peer.ID) string) (rank int, why string) {
	const proxyRank = 4

	// Ranks from proxyRank up mean that a node has answered (see explainAt), which says more than any failure of the proxy.
	_, where, _ := manet.DialArgs(a) // the transport has dialled it

	if refused := (*proxyError)(nil); errors.As(e.tunnel, &refused) {
		why = refused.text
	} else if rank, why = explainAt(where, e.tunnel, who); rank < proxyRank {
		why = fmt.Sprintf("the proxy %s opens a tunnel to %s, and no node answers in it; the proxy may inspect TLS, or the node is off",
			e.proxy.describe(), where)
	}

	if e.direct != nil && rank < proxyRank {
		directRank, directWhy := explainAt(where, e.direct, who)
		if directRank >= proxyRank {
			return directRank, directWhy
		}
		why += ". Without the proxy: " + directWhy
	}
	return max(rank, proxyRank), why
}

// bypassedBy reports whether dialling an address would go around a proxy that the home insists on. A tunnel carries no QUIC.
func (p *webProxy) bypassedBy(a multiaddr.Multiaddr) bool {
	if p == nil || !p.exclusive || isCircuit(a) || len(a) < 2 || a[1].Code() != multiaddr.P_UDP {
		return false
	}
	return p.applies(net.JoinHostPort(a[0].Value(), a[1].Value()))
}

// timeoutResolver limits DNS lookups to proxiedLookupTimeout.
type timeoutResolver struct{ network.MultiaddrDNSResolver }

func (r timeoutResolver) ResolveDNSComponent(ctx context.Context, a multiaddr.Multiaddr, limit int) ([]multiaddr.Multiaddr, error) {
	ctx, cancel := context.WithTimeout(ctx, proxiedLookupTimeout)
	defer cancel()
	return r.MultiaddrDNSResolver.ResolveDNSComponent(ctx, a, limit)
}
