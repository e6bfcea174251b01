package node_test

import (
	"crypto/ed25519"
	"io"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
)

// guest makes a host that breaks the rules: it tries any protocol.
func guest(t *testing.T, key ed25519.PrivateKey) host.Host {
	t.Helper()
	private, err := crypto.UnmarshalEd25519PrivateKey(key)
	require.NoError(t, err)
	h, err := libp2p.New(libp2p.Identity(private), libp2p.NoListenAddrs, libp2p.DisableMetrics(), libp2p.Ping(false))
	require.NoError(t, err)
	t.Cleanup(func() { _ = h.Close() })
	return h
}

// TestGuestIsLimitedToJoinProtocol: a hospital with an invitation can join, and can use no other protocol.
func TestGuestIsLimitedToJoinProtocol(t *testing.T) {
	h := open(t, nodetest.Honest(t, 3))
	for _, id := range []string{"/test/echo", string(node.JoinProtocol)} {
		h.Host.SetStreamHandler(protocol.ID(id), func(s network.Stream) { _, _ = io.Copy(s, s); s.Close() })
	}
	public, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	require.NoError(t, h.Admit([]ed25519.PublicKey{public}))
	require.NoError(t, h.Listen())
	g := guest(t, key)
	ctx, cancel := await.Context(t)
	defer cancel()
	require.NoError(t, g.Connect(ctx, peer.AddrInfo{ID: h.Host.ID(), Addrs: h.Host.Addrs()}))
	talks := func(id string) bool {
		s, err := g.NewStream(ctx, h.Host.ID(), protocol.ID(id))
		if err != nil {
			return false
		}
		defer s.Reset()
		if id != string(node.JoinProtocol) { // a hospital may leave other protocols unanswered
			_ = s.SetDeadline(time.Now().Add(2 * time.Second))
		}
		if _, err = s.Write([]byte("hello")); err == nil {
			_, err = s.Read(make([]byte, 1))
		}
		return err == nil
	}
	served := h.Host.Mux().Protocols()
	if len(served) < 5 {
		t.Fatalf("only %v are served: the test shows nothing", served)
	}
	for _, id := range served {
		is := id == node.JoinProtocol || id == "/ipfs/id/1.0.0" || id == "/ipfs/id/push/1.0.0"
		if !is && talks(string(id)) {
			t.Errorf("a guest talks %s", id)
		}
	}
	if !talks(string(node.JoinProtocol)) {
		t.Error("a guest cannot join")
	}
	if len(h.Gossip.ListPeers("")) > 0 || len(h.Connected()) > 0 {
		t.Error("a guest counts as a member")
	}
	require.NoError(t, h.Admit(nil)) // the invitation is withdrawn
	await.Until(t, "the guest is turned away", func() bool { return h.Host.Network().Connectedness(g.ID()) != network.Connected })
	if talks(string(node.JoinProtocol)) {
		t.Error("a guest stays whose invitation was withdrawn")
	}
}

// TestLobbyAdmitsOnlyInvitees: the founder's port refuses strangers also while there is no roster.
func TestLobbyAdmitsOnlyInvitees(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	_, own, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	lobby, err := node.Settings{}.NewLobby(own, nil)
	require.NoError(t, err)
	defer lobby.Close()
	asked := make(chan bool, 10)
	lobby.Host.SetStreamHandler(node.JoinProtocol, func(s network.Stream) { asked <- true; _ = s.Close() })
	require.NoError(t, lobby.Listen([]string{"/ip4/127.0.0.1/tcp/0"}))
	public, invited, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	require.NoError(t, lobby.Admit([]ed25519.PublicKey{public}))
	_, stranger, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	for _, c := range []struct {
		key  ed25519.PrivateKey
		want error
	}{{invited, nil}, {stranger, node.ErrNotInvited}} {
		caller, err := node.Settings{}.NewLobby(c.key, nil)
		require.NoError(t, err)
		require.NoError(t, caller.Admit([]ed25519.PublicKey{own.Public().(ed25519.PublicKey)}))
		s, err := caller.Call(t.Context(), own.Public().(ed25519.PublicKey), lobby.Host.Network().ListenAddresses()[0].String())
		if err == nil { // libp2p opens streams before it knows whether they are admitted
			_, err = s.Write([]byte("hello"))
			_, read := s.Read(make([]byte, 1))
			if read != io.EOF && err == nil {
				err = node.ErrNotInvited
			}
		}
		if err != c.want {
			t.Errorf("%v instead of %v", err, c.want)
		}
		require.NoError(t, caller.Close())
	}
	if len(asked) != 1 {
		t.Errorf("%d were let in", len(asked))
	}
}
