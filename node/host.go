package node

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/libp2p/go-libp2p"
	coreconnmgr "github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/control"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/metrics"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
	quic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/multiformats/go-multiaddr"
	madns "github.com/multiformats/go-multiaddr-dns"

	"consilium/node/roster"
	"consilium/protocol"
)

// members maps between party numbers and libp2p peer IDs.
type members struct {
	ids      []peer.ID // by party; 0 is empty
	parties  map[peer.ID]protocol.Party
	tlsBytes map[peer.ID]*byteCount // of each member's TCP connections and circuits
}

func newMembers(r *roster.Roster) (*members, error) {
	m := &members{ids: make([]peer.ID, 1), parties: map[peer.ID]protocol.Party{}, tlsBytes: map[peer.ID]*byteCount{}}
	for i, key := range r.Keys() {
		id, err := peerID(key)
		if err != nil {
			return nil, fmt.Errorf("hospital %s: %w", r.Members[i].Name, err)
		}
		m.ids = append(m.ids, id)
		m.parties[id] = protocol.Party(i + 1)
		m.tlsBytes[id] = &byteCount{}
	}
	return m, nil
}

func peerID(key ed25519.PublicKey) (peer.ID, error) {
	public, err := crypto.UnmarshalEd25519PublicKey(key)
	if err != nil {
		return "", err
	}
	return peer.IDFromPublicKey(public)
}

// rosterGater is the connection gater. It admits the members of the roster and the current guests, and nobody else. libp2p
// consults it before each dial and after each handshake.
type rosterGater struct {
	members *members
	proxy   *webProxy // nil: none
	tcpOnly bool      // the settings turn QUIC off
	guests  atomic.Pointer[map[peer.ID]bool]
	blocked atomic.Pointer[protocol.Set] // hospitals cut off by a simulated partition

	// These are nil in a Lobby.
	addresses     func(protocol.Party) []multiaddr.Multiaddr // at which a member may be dialled
	quicHeadStart func() time.Duration
}

var _ coreconnmgr.ConnectionGater = (*rosterGater)(nil)

// Everybody is the set of all possible hospitals. Passed to CutOff, it blocks guests, too.
var Everybody = protocol.AllOf(protocol.MaxParties)

func (g *rosterGater) isBlocked(p protocol.Party) bool {
	apart := g.blocked.Load()
	return apart != nil && apart.Has(p)
}

func (g *rosterGater) isIsolated() bool {
	apart := g.blocked.Load()
	return apart != nil && *apart == Everybody
}

func (g *rosterGater) admitsMember(p peer.ID) bool {
	party := g.members.parties[p]
	return party != 0 && !g.isBlocked(party)
}

func (g *rosterGater) admitsPeer(p peer.ID) bool {
	return g.admitsMember(p) || g.isGuest(p) && !g.isIsolated()
}

// InterceptPeerDial allows dials to members and guests.
func (g *rosterGater) InterceptPeerDial(p peer.ID) bool { return g.admitsPeer(p) }

// InterceptAddrDial also refuses addresses that would bypass a mandatory proxy, and all addresses of a member that has signed none,
// for the hosts of Options.NewHost, which lack a signedPeerstore. Circuits and punched holes do not pass here.
func (g *rosterGater) InterceptAddrDial(p peer.ID, a multiaddr.Multiaddr) bool {
	if party := g.members.parties[p]; party != 0 && g.addresses != nil && len(g.addresses(party)) == 0 {
		return false
	}
	return g.admitsPeer(p) && !g.proxy.bypassedBy(a)
}

// InterceptAccept runs before the handshake, when the caller is unknown, so it refuses only while the hospital is isolated.
func (g *rosterGater) InterceptAccept(network.ConnMultiaddrs) bool { return !g.isIsolated() }

// InterceptSecured refuses an authenticated peer that is neither a member nor a guest.
func (g *rosterGater) InterceptSecured(_ network.Direction, p peer.ID, _ network.ConnMultiaddrs) bool {
	return g.admitsPeer(p)
}

// InterceptUpgraded allows every connection that has passed the other checks.
func (g *rosterGater) InterceptUpgraded(network.Conn) (bool, control.DisconnectReason) {
	return true, 0
}

// newHost creates a libp2p host that does not listen yet. Its transports are TCP with TLS 1.3 (X25519MLKEM768) and QUIC, and g
// decides who may connect. If relays is set, the resource limits have room for other hospitals' circuits. sent counts the bytes
// sent to each hospital.
func newHost(key crypto.PrivKey, g *rosterGater, relays bool, sent metrics.Reporter) (host.Host, error) {
	// The low and high watermarks: above three connections for each possible member, libp2p trims them to two.
	connections, err := connmgr.NewConnManager(2*protocol.MaxParties, 3*protocol.MaxParties)
	if err != nil {
		return nil, err
	}
	guard, err := newResourceGuard(g, relays)
	if err != nil {
		return nil, err
	}

	security, err := newTLSTransport(key, g.members.tlsBytes)
	if err != nil {
		return nil, err
	}
	if guard.bulkTransport, err = newBulkTransport(security, guard); err != nil {
		return nil, err
	}

	// An empty chain of options leaves libp2p's default resolver. See proxiedLookupTimeout for why a proxy needs another.
	proxy := g.proxy
	resolver := libp2p.ChainOptions()
	if proxy != nil {
		resolver = libp2p.MultiaddrResolver(timeoutResolver{swarm.ResolverFromMaDNS{Resolver: madns.DefaultResolver}})
	}

	overQUIC := libp2p.Transport(quic.NewTransport, quic.WithTLSIdentityOption(timelessCertificate()))
	if g.tcpOnly {
		overQUIC = libp2p.ChainOptions()
	}

	peers, err := pstoremem.NewPeerstore()
	if err != nil {
		return nil, err
	}

	return libp2p.New(
		libp2p.Identity(key), libp2p.NoListenAddrs, resolver, libp2p.Peerstore(signedPeerstore{peers, g}),
		libp2p.Security(libp2ptls.ID, func() *tlsTransport { return security }),
		libp2p.Muxer(yamux.ID, yamux.DefaultTransport), libp2p.Muxer(bulkMuxerID, bulkMuxer(false)),
		libp2p.Transport(func(u transport.Upgrader, r network.ResourceManager) (transport.Transport, error) {
			guard.upgrader = guardedUpgrader{u, guard}
			direct, err := tcp.NewTCPTransport(guard.upgrader, r, nil, tcp.DisableReuseport(), tcp.WithConnectionTimeout(dialTimeout))
			if err != nil || proxy == nil {
				return direct, err
			}
			return &proxyTransport{direct, proxy, guard.upgrader, r}, nil
		}), overQUIC,
		libp2p.WithDialTimeout(dialTimeout), libp2p.SwarmOpts(swarm.WithDialTimeoutLocal(dialTimeout), swarm.WithDialRanker(g.rankDials)),
		// libp2p's black hole detection would block UDP or IPv6 for all hospitals after failures with some.
		libp2p.UDPBlackHoleSuccessCounter(nil), libp2p.IPv6BlackHoleSuccessCounter(nil),
		libp2p.ConnectionGater(guard), libp2p.ConnectionManager(connections), libp2p.ResourceManager(guard),
		// DisableRelay leaves out libp2p's own transport for circuits, which circuitTransport replaces.
		libp2p.DisableRelay(), libp2p.DisableMetrics(), libp2p.BandwidthReporter(sent), libp2p.DisableIdentifyAddressDiscovery(),
		libp2p.Ping(false),
		libp2p.UserAgent(UserAgent()),
	)
}

// listen listens on every address, and names the first that fails. It skips those for QUIC if the settings turn that off.
func (g *rosterGater) listen(h host.Host, addresses []string) error {
	for _, text := range addresses {
		a, err := multiaddr.NewMultiaddr(text)
		if err != nil {
			return fmt.Errorf("listen on %q: %w; expected an address such as /ip4/0.0.0.0/tcp/4001", text, err)
		}
		if g.tcpOnly && isQUIC(a) {
			continue
		}
		if err := h.Network().Listen(a); err != nil {
			return &ListenError{text, err}
		}
	}
	return nil
}

// addresses returns the addresses that a host listens on.
func addresses(h host.Host) []string {
	var list []string
	for _, a := range h.Network().ListenAddresses() {
		if !isCircuit(a) {
			list = append(list, a.String())
		}
	}
	return list
}

// ListenError reports an address that cannot be bound. Its text suggests a remedy for the common causes.
type ListenError struct {
	Address string
	Cause   error
}

func (e *ListenError) Error() string {
	what := e.Cause.Error()
	is := func(errno syscall.Errno) bool { // libp2p keeps only the text of some errors
		return errors.Is(e.Cause, errno) || strings.Contains(e.Cause.Error(), errno.Error())
	}
	switch {
	case is(syscall.EADDRNOTAVAIL):
		what = "this machine does not have that address now. Its network may not be up yet; " +
			"else write /ip4/0.0.0.0/… into listen of " + SettingsFile + ", which is every address"
	case is(syscall.EADDRINUSE):
		what = "the port is in use: stop what uses it (`ss -ltnup` shows that), or choose another one"
	case is(syscall.EACCES):
		what = "this account may not open ports below 1024: let the package's service run the node, or choose a higher port"
	}
	return fmt.Sprintf("listen on %s: %s", e.Address, what)
}

func (e *ListenError) Unwrap() error { return e.Cause }
