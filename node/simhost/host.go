package simhost

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/config"
	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	quic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/quicreuse"
	"github.com/marcopolo/simnet"
)

// quicHost is a host that owns its QUIC sockets.
type quicHost struct {
	*basichost.BasicHost
	sockets *quicreuse.ConnManager
}

// newHost assembles a host from its parts, because the dependency injection of libp2p.New costs more than a round of a study.
func newHost(key crypto.PrivKey, gater connmgr.ConnectionGater, agent string, e *endpoint) (host.Host, error) {
	sockets, err := e.sockets(key)
	if err != nil {
		return nil, err
	}
	bus := eventbus.NewBus()
	connections, err := newSwarm(key, gater, bus)
	if err != nil {
		return nil, errors.Join(err, sockets.Close())
	}
	basic, err := basichost.NewHost(connections, &basichost.HostOpts{EventBus: bus, UserAgent: agent})
	if err != nil {
		return nil, errors.Join(err, connections.Close(), connections.Peerstore().Close(), sockets.Close())
	}
	basic.Start()
	h := &quicHost{basic, sockets}

	transport, err := quic.NewTransport(key, sockets, nil, gater, &network.NullResourceManager{})
	if err == nil {
		err = connections.AddTransport(transport)
	}
	if err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

func newSwarm(key crypto.PrivKey, gater connmgr.ConnectionGater, bus event.Bus) (*swarm.Swarm, error) {
	id, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return nil, err
	}
	peers, err := pstoremem.NewPeerstore()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(peers.AddPrivKey(id, key), peers.AddPubKey(id, key.GetPublic())); err != nil {
		return nil, errors.Join(err, peers.Close())
	}
	return swarm.NewSwarm(id, peers, bus, swarm.WithConnectionGater(gater))
}

// Close closes the connections before their sockets, so that the peers are told.
func (h *quicHost) Close() error {
	return errors.Join(h.Network().Close(), h.sockets.Close(), h.BasicHost.Close())
}

// endpoint is a host's place on the simulated network.
type endpoint struct {
	on   *simnet.Simnet
	line simnet.LinkSettings
	ip   atomic.Pointer[net.IP] // on which the host listens
}

// sockets returns the manager of a host's QUIC sockets. Its keys derive from the host's, so a restarted host resets its old connections.
func (e *endpoint) sockets(key crypto.PrivKey) (*quicreuse.ConnManager, error) {
	resetKey, err := config.PrivKeyToStatelessResetKey(key)
	if err != nil {
		return nil, err
	}
	tokenKey, err := config.PrivKeyToTokenGeneratorKey(key)
	if err != nil {
		return nil, err
	}
	return quicreuse.NewConnManager(resetKey, tokenKey,
		quicreuse.OverrideListenUDP(e.listen),
		quicreuse.OverrideSourceIPSelector(func() (quicreuse.SourceIPSelector, error) { return e, nil }))
}

// attaching guards Simnet.NewEndpoint, which is not safe for concurrent use. It never waits, so the lock cannot stop a virtual clock.
var attaching sync.Mutex

func (e *endpoint) listen(_ string, address *net.UDPAddr) (net.PacketConn, error) {
	attaching.Lock()
	defer attaching.Unlock()

	e.ip.Store(&address.IP)
	return e.on.NewEndpoint(address, simnet.NodeBiDiLinkSettings{Downlink: e.line, Uplink: e.line}), nil
}

// PreferredSourceIPForDestination implements quicreuse.SourceIPSelector.
func (e *endpoint) PreferredSourceIPForDestination(*net.UDPAddr) (net.IP, error) {
	if ip := e.ip.Load(); ip != nil {
		return *ip, nil
	}
	return nil, errors.New("the host does not listen")
}
