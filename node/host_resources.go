package node

import (
	"errors"
	"net"
	"sync"

	coreconnmgr "github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/x/rate"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

const (
	maxHandshakes      = 1024 // concurrent TCP handshakes from members' addresses, and as many from all others
	maxMemberAddresses = 8    // allow-listed addresses of one member, which could announce any number
)

// resourceGuard is the host's connection gater and resource manager, and keeps a flood of connections from locking members out. A caller's
// identity is unknown until its handshake completes, so the guard limits pending handshakes and keeps a separate pool for those from
// members' addresses.
//
// A new TCP handshake is always accepted, and evicts an old one if its pool is full. A QUIC handshake cannot be evicted from here,
// so libp2p refuses new ones above its limits. TCP and QUIC are accounted separately, so a flood of one leaves the other usable.
type resourceGuard struct {
	coreconnmgr.ConnectionGater // decides who may connect
	network.ResourceManager     // limits QUIC connections and all streams
	tcp                         network.ResourceManager

	upgrader transport.Upgrader // for connections over TCP and through relays

	bulkTransport transport.Transport         // dials bulk connections
	acceptBulk    func(transport.CapableConn) // serves an inbound one; set before the host listens, or never

	members *handshakePool // over TCP, from members' addresses
	others  *handshakePool

	allowlist *rcmgr.Allowlist // members' addresses, which have their own limits for QUIC
	mu        sync.Mutex
	listed    map[peer.ID][]multiaddr.Multiaddr
}

// newResourceGuard wraps a gater. If relays is set, the limits have room for the circuits of other members.
func newResourceGuard(roster coreconnmgr.ConnectionGater, relays bool) (*resourceGuard, error) {
	scaling := rcmgr.DefaultLimits
	allowCircuits(&scaling, relays)
	// The base limit is a floor under the scaled one, and must be low for a process that may open only a few files.
	scaling.SystemBaseLimit.FD = 32 // libp2p assumes 256, and scales to half of the available descriptors
	limits := scaling.AutoScale()
	quic, err := newResources(limits)
	if err != nil {
		return nil, err
	}

	// TCP has no system-wide limit on connections: the pools limit pending handshakes, and libp2p the connections of each member.
	unlimited := rcmgr.ResourceLimits{
		Conns:         rcmgr.Unlimited,
		ConnsInbound:  rcmgr.Unlimited,
		ConnsOutbound: rcmgr.Unlimited,
		FD:            rcmgr.Unlimited,
	}
	tcp, err := newResources(rcmgr.PartialLimitConfig{System: unlimited, Transient: unlimited}.Build(limits))
	if err != nil {
		return nil, errors.Join(err, quic.Close())
	}

	// Each pending handshake holds a file descriptor, so the two pools get half of libp2p's allowance each.
	limit := min(maxHandshakes, rcmgr.NewFixedLimiter(limits).GetSystemLimits().GetFDLimit()/2)
	return &resourceGuard{
		ConnectionGater: roster,
		ResourceManager: quic,
		tcp:             tcp,
		members:         newHandshakePool(limit),
		others:          newHandshakePool(limit),
		allowlist:       rcmgr.GetAllowlist(quic),
		listed:          map[peer.ID][]multiaddr.Multiaddr{},
	}, nil
}

// newResources returns a resource manager without per-address limits, because many hospitals may share one address.
func newResources(limits rcmgr.ConcreteLimitConfig) (network.ResourceManager, error) {
	none := []rcmgr.ConnLimitPerSubnet{}
	return rcmgr.NewResourceManager(rcmgr.NewFixedLimiter(limits),
		// The empty lists lift the limits for IPv4 and IPv6 subnets, and the zero Limiter that on the rate of connections.
		rcmgr.WithMetricsDisabled(), rcmgr.WithLimitPerSubnet(none, none), rcmgr.WithConnRateLimiters(&rate.Limiter{}))
}

// OpenConnection charges QUIC connections to one resource manager, and TCP connections and circuits to the other. Only TCP
// connections use a file descriptor.
func (g *resourceGuard) OpenConnection(d network.Direction, descriptor bool, a multiaddr.Multiaddr) (network.ConnManagementScope, error) {
	if isCircuit(a) {
		return g.tcp.OpenConnection(d, false, a)
	}
	if descriptor {
		return g.tcp.OpenConnection(d, descriptor, a)
	}
	return g.ResourceManager.OpenConnection(d, descriptor, a)
}

// VerifySourceAddress demands address validation from every QUIC caller, so that nobody can spoof a member's address to fill its
// pool.
func (g *resourceGuard) VerifySourceAddress(net.Addr) bool { return true }

// Close closes both resource managers.
func (g *resourceGuard) Close() error { return errors.Join(g.ResourceManager.Close(), g.tcp.Close()) }

// InterceptAddrDial learns the addresses of members. libp2p resolves names before each dial, and calls it with every result.
func (g *resourceGuard) InterceptAddrDial(p peer.ID, a multiaddr.Multiaddr) bool {
	if !g.ConnectionGater.InterceptAddrDial(p, a) {
		return false
	}
	g.allowAddress(p, a)
	return true
}

// InterceptSecured learns the address from which a member has completed a handshake, which need not be in the roster.
func (g *resourceGuard) InterceptSecured(d network.Direction, p peer.ID, c network.ConnMultiaddrs) bool {
	if !g.ConnectionGater.InterceptSecured(d, p, c) {
		return false
	}
	g.allowAddress(p, c.RemoteMultiaddr())
	return true
}

// allowAddress adds a member's address to the allow-list, and evicts that member's oldest one beyond maxMemberAddresses. It ignores
// guests, and circuits, whose address is the relay's.
func (g *resourceGuard) allowAddress(p peer.ID, a multiaddr.Multiaddr) {
	if isCircuit(a) || g.isGuest(p) {
		return
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	if g.allowlist.AllowedPeerAndMultiaddr(p, a) {
		return
	}

	entry, err := peer.AddrInfoToP2pAddrs(&peer.AddrInfo{ID: p, Addrs: []multiaddr.Multiaddr{a}})
	if err != nil || g.allowlist.Add(entry[0]) != nil {
		return // not an IP address
	}

	listed := append(g.listed[p], entry[0])
	if len(listed) > maxMemberAddresses {
		_ = g.allowlist.Remove(listed[0]) // it is in the list, so this cannot fail
		listed = listed[1:]
	}
	g.listed[p] = listed
}

// trackHandshake puts an inbound TCP connection into its pool, and returns a scope that removes it when the handshake ends.
func (g *resourceGuard) trackHandshake(c manet.Conn, scope network.ConnManagementScope) network.ConnManagementScope {
	if g.allowlist.Allowed(c.RemoteMultiaddr()) {
		return g.members.add(c, scope)
	}
	return g.others.add(c, scope)
}
