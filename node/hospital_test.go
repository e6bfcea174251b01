package node_test

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"

	"consilium/internal/test/await"
	"consilium/node"
	"consilium/node/bulk"
	"consilium/node/mpc"
	"consilium/node/nodetest"
	"consilium/node/store"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

// open opens hospital 1 of a federation, and closes it at the end of the test.
func open(t *testing.T, f *nodetest.Federation) *node.Hospital {
	t.Helper()
	h, err := f.Open(0, f.Options(0))
	require.NoError(t, err)
	t.Cleanup(func() {
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	})
	return h
}

// TestGaterRefusesNonMember: a stranger's Connect may return nil, so the test looks from the inside. No connection stays, and no
// stream opens, whatever the protocol.
func TestGaterRefusesNonMember(t *testing.T) {
	h := open(t, nodetest.Honest(t, 3))
	parts, err := store.OpenParts(filepath.Join(h.Home, "parts"))
	require.NoError(t, err)
	bulk.New(h, parts, func(protocol.Party) bool { return true })
	defer mpc.New(h).Close()
	h.Host.SetStreamHandler("/test/echo", func(s network.Stream) { _, _ = io.Copy(s, s); s.Close() })
	require.NoError(t, h.Listen())
	stranger, err := libp2p.New(libp2p.NoListenAddrs, libp2p.DisableMetrics())
	require.NoError(t, err)
	defer stranger.Close()
	ctx, cancel := await.Context(t)
	defer cancel()
	_ = stranger.Connect(ctx, peer.AddrInfo{ID: h.Host.ID(), Addrs: h.Host.Addrs()})
	served := h.Host.Mux().Protocols()
	if len(served) < 3 {
		t.Fatalf("only %v are served: the test shows nothing", served)
	}
	for _, protocol := range served {
		s, err := stranger.NewStream(ctx, h.Host.ID(), protocol)
		if err == nil {
			if _, err = s.Write([]byte("hello")); err == nil {
				_, err = s.Read(make([]byte, 1))
			}
			s.Close()
		}
		if err == nil {
			t.Errorf("a stranger talks %s", protocol)
		}
	}
	if h.Host.Network().Connectedness(stranger.ID()) == network.Connected {
		t.Error("a stranger is connected")
	}
}

func TestAdmission(t *testing.T) {
	f := nodetest.Honest(t, 3)
	start := func(o node.Options) error {
		h, err := node.Open(f.Homes[0], o)
		if err != nil {
			return err
		}
		return errors.Join(h.Listen(), h.Close())
	}
	var refused *node.NotAdmittedError

	unsigned := f.Options(0)
	copied := *f.Roster
	copied.Signatures = copied.Signatures[:1]
	unsigned.Roster = &copied
	if err := start(unsigned); !errors.As(err, &refused) || !strings.Contains(err.Error(), "not signed by h2, h3") {
		t.Errorf("an unsigned roster: %v", err)
	}

	foreign := f.Options(0)
	foreign.Roster = nodetest.Honest(t, 3).Roster
	if err := start(foreign); !errors.As(err, &refused) || !strings.Contains(err.Error(), "not in the roster") {
		t.Errorf("another federation's roster: %v", err)
	}

	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	busy := f.Options(0)
	busy.Listen = []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/tcp/" + port}
	var listening *node.ListenError
	if err := start(busy); !errors.As(err, &listening) || !strings.Contains(err.Error(), "/tcp/"+port) {
		t.Errorf("a port in use: %v", err)
	}

	open(t, f)
	if err := start(f.Options(0)); !errors.Is(err, store.ErrInUse) {
		t.Errorf("a second start on one home: %v", err)
	}
}

// A node that ignored the file would dial directly where its operator has asked for a proxy.
func TestInvalidSettingsAreRefusedAlsoWithOwnListenAddresses(t *testing.T) {
	f := nodetest.Honest(t, 3)
	settings := "proxy = \"http://127.0.0.1:1\"\nmetrcs = \"\"\n"
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], node.SettingsFile), []byte(settings), 0o600))

	h, err := node.Open(f.Homes[0], f.Options(0))
	if err == nil {
		h.Close()
	}
	if err == nil || !strings.Contains(err.Error(), "metrcs") {
		t.Errorf("a misspelt key: %v", err)
	}
}

func TestStatusDescribesTheNode(t *testing.T) {
	f := nodetest.Honest(t, 3)
	_, err := node.ReadStatus(f.Homes[0])
	if want := "no node has run"; err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
	h, err := f.Open(0, f.Options(0))
	require.NoError(t, err)
	require.NoError(t, h.Study(func(s *node.Status) { s.Round = 7 }))
	require.NoError(t, errors.Join(h.Listen(), h.Close()))
	s, err := node.ReadStatus(f.Homes[0])
	if err != nil || s.Running || s.Name != "h1" || s.Federation != "test" || s.Round != 7 {
		t.Fatalf("%+v, %v", s, err)
	}
}

// TestAStoppedNodeIsConnectedToNobody: the status of a killed node lists no connections.
func TestAStoppedNodeIsConnectedToNobody(t *testing.T) {
	home := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(home, "status.json"),
		[]byte(`{"running":true,"connected":["h2"],"unreachable":{"h3":"no answer"}}`), 0o600))
	s, err := node.ReadStatus(home)
	if err != nil || s.Running || len(s.Connected) > 0 || len(s.Unreachable) > 0 {
		t.Errorf("%+v, %v", s, err)
	}
}
