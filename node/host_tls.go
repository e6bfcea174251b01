package node

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"net"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
)

// timelessCertificate makes the TLS certificate valid at all times. libp2p's own is valid from an hour before its creation, which
// locks out hospitals whose clock is further behind. The dates protect nothing: each process makes a new certificate, and only its
// signature by the hospital's key counts.
func timelessCertificate() libp2ptls.IdentityOption {
	return libp2ptls.WithCertTemplate(&x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{SerialNumber: "1"},
		NotBefore:    time.Unix(0, 0),
		NotAfter:     time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
	})
}

// tlsTransport is libp2p's TLS 1.3 security transport for TCP with timelessCertificate, an option that libp2ptls.New does not accept.
// The stream multiplexer is negotiated after the handshake.
type tlsTransport struct {
	self     peer.ID
	identity *libp2ptls.Identity
	counts   map[peer.ID]*byteCount // of the members; never modified
}

var _ sec.SecureTransport = (*tlsTransport)(nil)

func newTLSTransport(key crypto.PrivKey, counts map[peer.ID]*byteCount) (*tlsTransport, error) {
	self, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return nil, err
	}
	identity, err := libp2ptls.NewIdentity(key, timelessCertificate())
	return &tlsTransport{self, identity, counts}, err
}

// ID returns the name of the protocol.
func (s *tlsTransport) ID() libp2p.ID { return libp2ptls.ID }

// SecureInbound runs the server side of the handshake. It accepts any peer if p is empty.
func (s *tlsTransport) SecureInbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	return s.handshake(ctx, c, p, tls.Server)
}

// SecureOutbound runs the client side of the handshake, and verifies that the server is p.
func (s *tlsTransport) SecureOutbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	return s.handshake(ctx, c, p, tls.Client)
}

func (s *tlsTransport) handshake(ctx context.Context, c net.Conn, p peer.ID, side func(net.Conn, *tls.Config) *tls.Conn) (sec.SecureConn,
	error) {
	config, verified := s.identity.ConfigForPeer(p)
	counted := &countedConn{c, &byteCount{}}
	secured := side(counted, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}

	key := <-verified // the handshake has put it there, and closed the channel
	if key == nil {
		return nil, errors.Join(errors.New("the TLS handshake ended without the peer's key"), c.Close())
	}

	remote, err := peer.IDFromPublicKey(key)
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	if count, member := s.counts[remote]; member {
		counted.count = count
	}
	return &secureConn{secured, s.self, remote, key}, nil
}

// byteCount is the traffic of some connections.
type byteCount struct{ received, sent atomic.Uint64 }

// countedConn counts bytes for the failureDetector. It lies below TLS, because a slow line takes seconds to deliver a whole record.
type countedConn struct {
	net.Conn
	count *byteCount
}

func (c *countedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.count.received.Add(uint64(n))
	return n, err
}

func (c *countedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.count.sent.Add(uint64(n))
	return n, err
}

// secureConn is a TLS connection to an authenticated peer.
type secureConn struct {
	*tls.Conn
	self   peer.ID
	remote peer.ID
	key    crypto.PubKey
}

// LocalPeer returns this hospital's peer ID.
func (c *secureConn) LocalPeer() peer.ID { return c.self }

// RemotePeer returns the peer ID of the other end.
func (c *secureConn) RemotePeer() peer.ID { return c.remote }

// RemotePublicKey returns the key of the other end.
func (c *secureConn) RemotePublicKey() crypto.PubKey { return c.key }

// ConnState is empty, since the handshake negotiates no multiplexer.
func (c *secureConn) ConnState() network.ConnectionState { return network.ConnectionState{} }
