package node

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"

	coreconnmgr "github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/multiformats/go-multiaddr"
)

// JoinProtocol carries invitations and new rosters. It is the only protocol open to guests, the peers that hold an invitation and
// are not in the roster.
const JoinProtocol = libp2p.ID("/consilium/join/1")

// ErrNotInvited reports that the inviting hospital does not admit this guest.
var ErrNotInvited = errors.New("it answers, but does not know this invitation, which was withdrawn, or replaced by a later one")

// errGuest refuses a guest's stream of any other protocol.
var errGuest = errors.New("a hospital that is not yet a member may only use " + string(JoinProtocol))

// Admit replaces the set of guests by the holders of these keys, and disconnects former guests. Guests may use only JoinProtocol.
func (h *Hospital) Admit(guests []ed25519.PublicKey) error { return h.gater.setGuests(h.Host, guests) }

// Lobby is the libp2p host of a home that has no roster yet, to which every peer is a guest.
type Lobby struct {
	Host  host.Host
	gater *rosterGater
	sent  sentBytes
}

// HostMaker replaces the libp2p host of a lobby or a hospital, in tests on a simulated network.
type HostMaker = func(key crypto.PrivKey, gate coreconnmgr.ConnectionGater) (host.Host, error)

// NewLobby returns a lobby whose identity is key, and which dials through the proxy and over the transport of these settings. It does not
// listen yet. simulated may be nil.
func (s Settings) NewLobby(key ed25519.PrivateKey, simulated HostMaker) (*Lobby, error) {
	proxy, err := newWebProxy(s.Proxy)
	if err != nil {
		return nil, err
	}

	l := &Lobby{gater: &rosterGater{members: &members{}, proxy: proxy, tcpOnly: s.isTCPOnly()}}
	private, err := crypto.UnmarshalEd25519PrivateKey(key)
	if err != nil {
		return nil, err
	}
	if simulated != nil {
		l.Host, err = simulated(private, l.gater)
	} else {
		l.Host, err = newHost(private, l.gater, false, &l.sent)
	}
	if err != nil {
		return nil, fmt.Errorf("make a libp2p host: %w", err)
	}
	return l, nil
}

// Admit is like Hospital.Admit. The lobby can dial only peers that it has admitted.
func (l *Lobby) Admit(guests []ed25519.PublicKey) error { return l.gater.setGuests(l.Host, guests) }

// Listen listens on multiaddresses. Failure to bind one is a *ListenError.
func (l *Lobby) Listen(addresses []string) error { return l.gater.listen(l.Host, addresses) }

// Close closes the host and its connections.
func (l *Lobby) Close() error { return l.Host.Close() }

// Call dials the hospital with the given key at a multiaddress, over TCP and QUIC, and opens a stream of JoinProtocol. An error is
// ErrNotInvited, or a diagnosis for the operator.
func (l *Lobby) Call(ctx context.Context, key ed25519.PublicKey, address string) (network.Stream, error) {
	id, err := peerID(key)
	if err != nil {
		return nil, err
	}
	at := peer.AddrInfo{ID: id}
	for _, text := range BothKinds([]string{address}) {
		a, err := multiaddr.NewMultiaddr(text)
		if err != nil {
			return nil, err
		}
		if !l.gater.tcpOnly || !isQUIC(a) {
			at.Addrs = append(at.Addrs, a)
		}
	}

	if s, ok := l.Host.Network().(*swarm.Swarm); ok {
		s.Backoff().Clear(id) // the caller has a backoff of its own
	}
	l.Host.Peerstore().ClearAddrs(id) // those that the peer has listed in the identify protocol

	var stream network.Stream
	if err = l.Host.Connect(ctx, at); err == nil {
		if stream, err = l.Host.NewStream(ctx, id, JoinProtocol); err == nil {
			return stream, nil
		}
		if ctx.Err() == nil { // the peer's gater closes the connection only after the handshake
			err = errRejected
		}
	}

	why := explain(at.Addrs, err, func(peer.ID) string { return anotherNode })
	if why == rosterMismatch {
		return nil, ErrNotInvited
	}
	return nil, errors.New(why)
}

func (g *rosterGater) isGuest(p peer.ID) bool {
	guests := g.guests.Load()
	return guests != nil && (*guests)[p] && g.members.parties[p] == 0
}

// setGuests replaces the guests, and closes the connections that the gater no longer admits.
func (g *rosterGater) setGuests(h host.Host, keys []ed25519.PublicKey) error {
	guests := map[peer.ID]bool{}
	for _, key := range keys {
		id, err := peerID(key)
		if err != nil {
			return err
		}
		guests[id] = true
	}

	g.guests.Store(&guests)
	for _, c := range h.Network().Conns() {
		if !g.admitsPeer(c.RemotePeer()) {
			_ = c.Close()
		}
	}
	return nil
}

// OpenStream restricts the streams of guests, in both directions, by wrapping their scope.
func (g *resourceGuard) OpenStream(p peer.ID, d network.Direction) (network.StreamManagementScope, error) {
	scope, err := g.ResourceManager.OpenStream(p, d)
	if err == nil && g.isGuest(p) {
		scope = guestStream{scope}
	}
	return scope, err
}

// isGuest reports whether a caller is admitted only for JoinProtocol.
func (g *resourceGuard) isGuest(p peer.ID) bool {
	gater, ok := g.ConnectionGater.(*rosterGater)
	return ok && gater.isGuest(p)
}

// guestStream is the resource scope of a guest's stream. libp2p calls its SetProtocol before any handler reads data.
type guestStream struct{ network.StreamManagementScope }

// SetProtocol allows only JoinProtocol and libp2p's identify protocols, which announce it.
func (s guestStream) SetProtocol(id libp2p.ID) error {
	if id != JoinProtocol && id != identify.ID && id != identify.IDPush {
		return errGuest
	}
	return s.StreamManagementScope.SetProtocol(id)
}
