package node

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/multiformats/go-multiaddr"
)

// JoinProtocol is for hospitals that join, and for members that send each other a new roster. Guests may use no other protocol.
const JoinProtocol = libp2p.ID("/consilium/join/1")

// ErrNotInvited says that a hospital refuses a guest.
var ErrNotInvited = errors.New("it answers, and does not know this invitation; it was withdrawn, or replaced by a later one")

// errGuest refuses a stream from or to a guest.
var errGuest = errors.New("a guest speaks " + string(JoinProtocol) + " alone")

// Admit admits the holders of these keys as guests, for JoinProtocol only. They replace the guests before them, whose connections
// end.
func (h *Hospital) Admit(guests []ed25519.PublicKey) error { return h.gate.invite(h.Host, guests) }

// Lobby is the network of a home that has no roster yet, where all hospitals are guests.
type Lobby struct {
	Host host.Host
	gate *gate
	sent sentBytes
}

// NewLobby makes a lobby with a key. It does not listen yet.
func NewLobby(key ed25519.PrivateKey) (*Lobby, error) { return Settings{}.NewLobby(key) }

// NewLobby makes a lobby that dials through the proxy of these settings.
func (s Settings) NewLobby(key ed25519.PrivateKey) (*Lobby, error) {
	proxy, err := newWebProxy(s.Proxy)
	if err != nil {
		return nil, err
	}

	l := &Lobby{gate: &gate{members: &members{}, proxy: proxy}}
	private, err := crypto.UnmarshalEd25519PrivateKey(key)
	if err != nil {
		return nil, err
	}
	if l.Host, err = newHost(private, l.gate, false, &l.sent); err != nil {
		return nil, fmt.Errorf("make a libp2p host: %w", err)
	}
	return l, nil
}

// Admit does the same as Hospital.Admit. This home can also dial these guests.
func (l *Lobby) Admit(guests []ed25519.PublicKey) error { return l.gate.invite(l.Host, guests) }

// Listen opens the addresses. An error is a *ListenError.
func (l *Lobby) Listen(addresses []string) error { return listen(l.Host, addresses) }

// Close ends the connections.
func (l *Lobby) Close() error { return l.Host.Close() }

// Call opens a stream for JoinProtocol to the hospital with a key, at a multiaddress. An error says in plain words why that
// failed, such as ErrNotInvited.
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
		at.Addrs = append(at.Addrs, a)
	}
	if s, ok := l.Host.Network().(*swarm.Swarm); ok {
		s.Backoff().Clear(id) // the caller waits between its attempts
	}
	var stream network.Stream
	if err = l.Host.Connect(ctx, at); err == nil {
		if stream, err = l.Host.NewStream(ctx, id, JoinProtocol); err == nil {
			return stream, nil
		}
		if ctx.Err() == nil { // a refused hospital learns that only after the handshake
			err = errTurnedAway
		}
	}
	why := explain(at.Addrs, err, func(peer.ID) string { return anotherNode })
	if why == refusesUs {
		return nil, ErrNotInvited
	}
	return nil, errors.New(why)
}

func (g *gate) isGuest(p peer.ID) bool {
	guests := g.guests.Load()
	return guests != nil && (*guests)[p] && g.members.parties[p] == 0
}

func (g *gate) invite(h host.Host, keys []ed25519.PublicKey) error {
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
		if !g.letsIn(c.RemotePeer()) {
			_ = c.Close()
		}
	}
	return nil
}

// OpenStream is called before every stream, in both directions.
func (g *guard) OpenStream(p peer.ID, d network.Direction) (network.StreamManagementScope, error) {
	scope, err := g.ResourceManager.OpenStream(p, d)
	if err == nil && g.isGuest(p) {
		scope = guestStream{scope}
	}
	return scope, err
}

// isGuest reports whether a caller is admitted only for JoinProtocol.
func (g *guard) isGuest(p peer.ID) bool {
	gate, ok := g.ConnectionGater.(*gate)
	return ok && gate.isGuest(p)
}

// guestStream is a stream with a guest. libp2p calls SetProtocol before any data is read.
type guestStream struct{ network.StreamManagementScope }

// SetProtocol admits only JoinProtocol, and the protocols that announce it.
func (s guestStream) SetProtocol(id libp2p.ID) error {
	if id != JoinProtocol && id != identify.ID && id != identify.IDPush {
		return errGuest
	}
	return s.StreamManagementScope.SetProtocol(id)
}
