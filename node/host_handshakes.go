package node

import (
	"net/netip"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// handshakePool is a bounded pool of inbound TCP connections that are not authenticated yet. When it overflows, the source with the
// most pending handshakes loses its oldest. A flood thus evicts itself, while a member's brief handshake gets through.
type handshakePool struct {
	limit int

	mu    sync.Mutex
	count int
	from  map[netip.Prefix][]*handshake // oldest first
}

func newHandshakePool(limit int) *handshakePool {
	return &handshakePool{limit: limit, from: map[netip.Prefix][]*handshake{}}
}

// handshake wraps the resource scope of a connection, through which libp2p reports the end of the handshake.
type handshake struct {
	network.ConnManagementScope
	conn manet.Conn
	from netip.Prefix
	pool *handshakePool
}

func (h *handshakePool) add(c manet.Conn, scope network.ConnManagementScope) *handshake {
	n := &handshake{scope, c, sourcePrefix(c.RemoteMultiaddr()), h}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.from[n.from] = append(h.from[n.from], n)
	h.count++
	if h.count > h.limit {
		var largest []*handshake
		for _, list := range h.from {
			if len(list) > len(largest) {
				largest = list
			}
		}
		oldest := largest[0]
		h.remove(oldest)
		_ = oldest.conn.Close() // fails the pending handshake
	}
	return n
}

// remove takes a handshake out of the pool, if it is still there. The caller holds h.mu.
func (h *handshakePool) remove(n *handshake) {
	list := h.from[n.from]
	i := slices.Index(list, n)
	if i < 0 {
		return
	}

	h.count--
	if len(list) == 1 {
		delete(h.from, n.from)
		return
	}
	h.from[n.from] = slices.Delete(list, i, i+1)
}

func (n *handshake) finish() {
	n.pool.mu.Lock()
	defer n.pool.mu.Unlock()
	n.pool.remove(n)
}

// SetPeer is called when the handshake has authenticated the caller.
func (n *handshake) SetPeer(p peer.ID) error {
	n.finish()
	return n.ConnManagementScope.SetPeer(p)
}

// Done is called when the connection has ended or failed.
func (n *handshake) Done() {
	n.finish()
	n.ConnManagementScope.Done()
}

// sourcePrefix returns the unit by which callers are counted: an IPv4 address, or the /64 of an IPv6 address.
func sourcePrefix(a multiaddr.Multiaddr) netip.Prefix {
	ip, _ := manet.ToIP(a) // TCP addresses have one
	address, _ := netip.AddrFromSlice(ip)
	address = address.Unmap()
	prefix, _ := address.Prefix(min(address.BitLen(), 64))
	return prefix
}

// guardedUpgrader passes each incoming TCP connection to a guard before its handshake.
type guardedUpgrader struct {
	transport.Upgrader
	guard *resourceGuard
}

func (u guardedUpgrader) UpgradeGatedMaListener(t transport.Transport, l transport.GatedMaListener) transport.Listener {
	return bulkListener{u.Upgrader.UpgradeGatedMaListener(t, guardedListener{l, u.guard}), u.guard}
}

type guardedListener struct {
	transport.GatedMaListener
	guard *resourceGuard
}

func (l guardedListener) Accept() (manet.Conn, network.ConnManagementScope, error) {
	c, scope, err := l.GatedMaListener.Accept()
	if err != nil {
		return nil, nil, err
	}
	return c, l.guard.trackHandshake(c, scope), nil
}
