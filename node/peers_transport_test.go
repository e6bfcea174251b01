package node_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/protocol"
)

var bothTransports = []string{"/ip4/127.0.0.1/udp/0/quic-v1", "/ip4/127.0.0.1/tcp/0"}

// pairOverQUIC connects two hospitals by QUIC, and only then lets the first, which alone can dial, know the second's TCP addresses.
// testnet/cases/mtu-falls has a connection that is really impaired.
func pairOverQUIC(t *testing.T, tcpAddresses func(signed []string) []string) (dialler, listener *node.Hospital) {
	f := nodetest.Honest(t, 3)
	o := f.Options(1)
	o.Listen = bothTransports
	o.Dial = func(protocol.Party) []string { return nil }
	listener = listen(t, f, 1, o)
	t.Cleanup(func() { listener.Close() })
	only := func(kind string) []string {
		return slices.DeleteFunc(listener.Addresses(), func(a string) bool { return !strings.Contains(a, kind) })
	}

	var known atomic.Pointer[[]string]
	known.Store(new(only("/udp/")))
	o = f.Options(0)
	o.Dial = func(p protocol.Party) []string { return map[protocol.Party][]string{2: *known.Load()}[p] }
	dialler = listen(t, f, 0, o)
	t.Cleanup(func() { dialler.Close() })

	await.Until(t, "both are connected", func() bool { return dialler.IsConnected(2) && listener.IsConnected(1) })
	known.Store(new(append(only("/udp/"), tcpAddresses(only("/tcp/"))...)))
	return dialler, listener
}

func warnsOf(h *node.Hospital, text string) bool {
	return slices.ContainsFunc(h.Status().Warnings, func(w string) bool { return strings.Contains(w, text) })
}

// The hospital that cannot dial has found the fault, so the other has to avoid the transport for both.
func TestAnImpairedTransportIsAvoidedByBothEnds(t *testing.T) {
	t.Parallel()
	dialler, listener := pairOverQUIC(t, slices.Clone)

	// A request has a time limit, so here and below it is repeated until it has arrived.
	await.Until(t, "the dialler warns", func() bool {
		if s, err := listener.NewStream(t.Context(), 1, "/consilium/avoid/1"); err == nil {
			_, _ = s.Write([]byte{1})
			_, _ = s.Read(make([]byte, 1))
			_ = s.Reset()
		}
		return warnsOf(dialler, "QUIC with h2 carries far less")
	})
	await.Until(t, "both use TCP", func() bool {
		return dialler.Status().Links["h2"].Transport == "tcp" && listener.Status().Links["h1"].Transport == "tcp"
	})
}

// The other end closes the connection before this one does, which starts the redial.
func TestWhoFindsTheFaultRedialsOverTheOtherTransport(t *testing.T) {
	t.Parallel()
	dialler, listener := pairOverQUIC(t, slices.Clone)

	await.Until(t, "the other end has been told", func() bool {
		dialler.AvoidQUIC(2)
		return warnsOf(listener, "QUIC with h1 carries far less")
	})
	await.Until(t, "TCP is used", func() bool { return dialler.Status().Links["h2"].Transport == "tcp" })
}

func TestAnAvoidedTransportRemainsTheFallback(t *testing.T) {
	t.Parallel()
	dialler, _ := pairOverQUIC(t, func([]string) []string { return []string{closedPort(t)} })

	dialler.AvoidQUIC(2)
	await.Until(t, "QUIC is back", func() bool { return dialler.Status().Links["h2"].Transport == "quic" })
}

func TestSettingsTurnQUICOff(t *testing.T) {
	f := nodetest.Honest(t, 3)
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[2], node.SettingsFile), []byte(`transport = "tcp"`), 0o600))
	var h *node.Hospital
	for i, addresses := range [][]string{bothTransports, bothTransports[:1], bothTransports} {
		o := f.Options(i)
		o.Listen = addresses
		if i < 2 {
			o.Dial = func(protocol.Party) []string { return nil }
		}
		h = listen(t, f, i, o)
		defer h.Close()
	}

	if listening := h.Addresses(); len(listening) != 1 || !strings.Contains(listening[0], "/tcp/") {
		t.Errorf("it listens on %v", listening)
	}
	await.Until(t, "h1 is connected by TCP, and the setting is named as what keeps h2 away", func() bool {
		return h.Status().Links["h1"].Transport == "tcp" && strings.Contains(h.Unreachable(2), `transport = "tcp"`)
	})
}

func TestAnUnusableTransportSettingIsRefused(t *testing.T) {
	for settings, want := range map[string]string{
		`transport = "udp"`: `line 1: transport = "udp" is unknown`,
		"listen = [\"/ip4/0.0.0.0/udp/1/quic-v1\"]\ntransport = \"tcp\"": "listen has no address for TCP",
	} {
		home := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(home, node.SettingsFile), []byte(settings), 0o600))
		if _, err := node.ReadSettings(home); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", settings, err, want)
		}
	}
}
