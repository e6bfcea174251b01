package node

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/multiformats/go-multiaddr"
	madns "github.com/multiformats/go-multiaddr-dns"
	manet "github.com/multiformats/go-multiaddr/net"
	"github.com/multiformats/go-multistream"

	"consilium/protocol"
)

const (
	bulkProtocols = "/consilium/part/" // the prefix of those that a bulk connection serves
	bulkRetry     = 5 * time.Minute    // after a bulk connection has failed, unless the member reconnects
)

// bulkConns keeps TCP connections for large downloads from members that are connected by QUIC. QUIC handles every packet in user
// space, which costs several times the processor time of TCP.
//
// The swarm does not know these connections. So pubsub and all other streams stay on QUIC, where they do not queue behind a download,
// and only QUIC decides whether a member is online. A bulk connection ends with that connection. It carries only the downloads of the
// hospital that has dialled it, whose requests therefore do not wait behind data either.
type bulkConns struct {
	hospital  *Hospital
	transport transport.Transport // nil on a simulated network
	members   []bulkMember        // by party
}

// bulkMember holds the bulk connections with one member.
type bulkMember struct {
	received atomic.Uint64 // bytes, for the failureDetector

	mu                sync.Mutex
	dialled, accepted transport.CapableConn // nil: none
	dialling          bool
	failed            time.Time // when a dial last failed, or a dialled connection broke
}

func newBulkConns(h *Hospital) *bulkConns {
	b := &bulkConns{hospital: h, members: make([]bulkMember, h.Parties()+1)}
	if guard, real := h.Host.Network().ResourceManager().(*resourceGuard); real {
		b.transport = guard.bulkTransport
		guard.acceptBulk = b.accept
	}
	return b
}

// open returns a stream on a TCP connection that carries only large downloads, to a member that is connected by QUIC and has a TCP
// address. It never waits for that connection: until there is one, and where TCP is blocked, it returns nil.
func (b *bulkConns) open(ctx context.Context, p protocol.Party, id libp2p.ID) network.Stream {
	main := b.quicConn(p)
	if main == nil || b.hospital.avoids(p, transportTCP) {
		return nil
	}
	c := b.dialledConn(p)
	if c == nil {
		return nil
	}
	s, err := c.OpenStream(ctx)
	if err != nil {
		return nil
	}

	stream := b.newStream(s, main, network.DirOutbound)
	stream.protocol = id
	stream.rw = multistream.NewMSSelect(s, id) // negotiates along with the first request

	lines := b.hospital.peers.lines
	stream.stall = time.AfterFunc(lines.stallTime(), func() { lines.want(lineID{party: p, bulk: true}) })
	return stream
}

// quicConn returns a direct QUIC connection to a member, or nil.
func (b *bulkConns) quicConn(p protocol.Party) network.Conn {
	conns := b.hospital.Host.Network().ConnsToPeer(b.hospital.PeerID(p))
	if i := slices.IndexFunc(conns, isDirectQUIC); i >= 0 {
		return conns[i]
	}
	return nil
}

// endsWith reports whether the bulk connections with a member end with a connection that has closed. They outlive a later duplicate.
func (b *bulkConns) endsWith(p protocol.Party, closed network.Conn) bool {
	main := b.quicConn(p)
	return isDirectQUIC(closed) && (main == nil || !main.Stat().Opened.Before(closed.Stat().Opened))
}

func isDirectQUIC(c network.Conn) bool { return !isRelayed(c) && isQUIC(c.RemoteMultiaddr()) }

// current returns the open connection for downloads from a member, or nil.
func (b *bulkConns) current(p protocol.Party) transport.CapableConn {
	m := &b.members[p]
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dialled == nil || m.dialled.IsClosed() {
		return nil
	}
	return m.dialled
}

// dialledConn returns the connection for downloads from a member. If there is none, it returns nil and dials in the background.
func (b *bulkConns) dialledConn(p protocol.Party) transport.CapableConn {
	m := &b.members[p]
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.dialled != nil && m.dialled.IsClosed() {
		_ = m.dialled.Close() // releases its resources
		m.dialled = nil
		m.failed = time.Now()
	}
	if m.dialled == nil && !m.dialling && b.transport != nil && time.Since(m.failed) >= bulkRetry {
		m.dialling = true
		b.hospital.Go(func() { b.connect(p) })
	}
	return m.dialled
}

// connect dials a member, and records the connection or the failure.
func (b *bulkConns) connect(p protocol.Party) {
	h := b.hospital
	m := &b.members[p]
	c, err := b.dial(p)
	if err == nil {
		b.keep(p, &m.dialled, c)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.dialling = false
	if err != nil {
		m.failed = time.Now()
		h.Logger.Debug("large downloads stay on QUIC", "hospital", h.Name(p), "error", err)
	}
}

// isDirectTCP reports whether an address is one for TCP that no proxy applies to. The proxy may be nil.
func isDirectTCP(a multiaddr.Multiaddr, proxy *webProxy) bool {
	kind, target, err := manet.DialArgs(a)
	return err == nil && strings.HasPrefix(kind, "tcp") && (proxy == nil || !proxy.applies(target))
}

// dial tries a member's signed TCP addresses in turn.
func (b *bulkConns) dial(p protocol.Party) (transport.CapableConn, error) {
	h := b.hospital
	errs := []error{errors.New("no TCP address has answered")}
	for _, signed := range h.addressesOf(p) {
		if !isDirectTCP(signed, h.gater.proxy) {
			continue
		}

		lookup, cancel := context.WithTimeout(h.ctx, lookupTimeout)
		resolved, err := madns.Resolve(lookup, signed)
		cancel()
		errs = append(errs, err)

		for _, a := range resolved {
			attempt, cancel := context.WithTimeout(h.ctx, dialTimeout)
			c, err := b.transport.Dial(attempt, a, h.PeerID(p))
			cancel()
			if err == nil {
				return c, nil
			}
			errs = append(errs, err)
		}
	}
	return nil, errors.Join(errs...)
}

// keep puts a connection into one of a member's two slots, and closes the one that it replaces. It closes the new one instead if the
// member has left meanwhile.
func (b *bulkConns) keep(p protocol.Party, slot *transport.CapableConn, c transport.CapableConn) {
	m := &b.members[p]
	m.mu.Lock()
	if b.hospital.ctx.Err() == nil && b.quicConn(p) != nil {
		*slot, c = c, *slot
	}
	m.mu.Unlock()

	if c != nil {
		_ = c.Close()
	}
}

// drop closes the bulk connections with a member, and allows a new dial at once.
func (b *bulkConns) drop(p protocol.Party) {
	m := &b.members[p]
	m.mu.Lock()
	conns := []transport.CapableConn{m.dialled, m.accepted}
	m.dialled = nil
	m.accepted = nil
	m.failed = time.Time{}
	m.mu.Unlock()

	for _, c := range conns {
		if c != nil {
			_ = c.Close()
		}
	}
}

// close closes all bulk connections. The hospital's context has ended, so keep admits no further ones.
func (b *bulkConns) close() {
	for p := range b.members {
		b.drop(protocol.Party(p))
	}
}

// accept serves an authenticated inbound connection until it ends. A guest gets none.
func (b *bulkConns) accept(c transport.CapableConn) {
	defer c.Close()
	p := b.hospital.PartyOf(c.RemotePeer())
	if p == 0 {
		return
	}

	b.keep(p, &b.members[p].accepted, c)
	for {
		s, err := c.AcceptStream()
		if err != nil {
			return
		}
		go b.serve(p, s)
	}
}

// serve passes a stream to the host's handler of its protocol.
func (b *bulkConns) serve(p protocol.Party, s network.MuxedStream) {
	_ = s.SetDeadline(time.Now().Add(dialTimeout))
	id, handle, err := b.hospital.Host.Mux().Negotiate(s)
	main := b.quicConn(p)
	if err != nil || main == nil || !strings.HasPrefix(string(id), bulkProtocols) && id != probeProtocol {
		_ = s.Reset()
		return
	}

	_ = s.SetDeadline(time.Time{})
	stream := b.newStream(s, main, network.DirInbound)
	stream.protocol = id
	_ = handle(id, stream) // the host's handlers return no error
}

// bulkStream presents a stream of a bulk connection as one of the member's QUIC connection, and counts its bytes as the swarm would.
type bulkStream struct {
	network.MuxedStream
	rw       io.ReadWriter // the stream, or its lazy negotiation
	conns    *bulkConns
	main     network.Conn
	remote   peer.ID
	protocol libp2p.ID
	stat     network.Stats
	stall    *time.Timer // has the connection checked if a download lasts; nil at the end that serves
}

var _ network.Stream = (*bulkStream)(nil)

func (b *bulkConns) newStream(s network.MuxedStream, main network.Conn, d network.Direction) *bulkStream {
	return &bulkStream{
		MuxedStream: s,
		rw:          s,
		conns:       b,
		main:        main,
		remote:      main.RemotePeer(),
		stat:        network.Stats{Direction: d, Opened: time.Now()},
	}
}

func (s *bulkStream) Read(p []byte) (int, error) {
	n, err := s.rw.Read(p)
	s.conns.members[s.conns.hospital.PartyOf(s.remote)].received.Add(uint64(n))
	return n, err
}

func (s *bulkStream) Write(p []byte) (int, error) {
	n, err := s.rw.Write(p)
	s.conns.hospital.monitor.sent.LogSentMessageStream(int64(n), s.protocol, s.remote)
	return n, err
}

func (s *bulkStream) Close() error {
	s.stopTimer()
	return s.MuxedStream.Close()
}

func (s *bulkStream) Reset() error {
	s.stopTimer()
	return s.MuxedStream.Reset()
}

func (s *bulkStream) stopTimer() {
	if s.stall != nil {
		s.stall.Stop()
	}
}

func (s *bulkStream) ID() string                 { return s.main.ID() + "-bulk" }
func (s *bulkStream) Conn() network.Conn         { return s.main }
func (s *bulkStream) Stat() network.Stats        { return s.stat }
func (s *bulkStream) Scope() network.StreamScope { return &network.NullScope{} }
func (s *bulkStream) Protocol() libp2p.ID        { return s.protocol }

func (s *bulkStream) SetProtocol(id libp2p.ID) error {
	s.protocol = id
	return nil
}
