package node_test

import (
	"net"
	"net/http"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
)

// A node is alive before it has a roster, and ready once a quorum is connected.
func TestAliveFromTheStartAndReadyWithAQuorum(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	expect := func(path string, want int) {
		t.Helper()
		answer, err := client.Get("http://" + l.Addr().String() + path)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		if answer.StatusCode != want {
			t.Errorf("%s: %s, want %d", path, answer.Status, want)
		}
	}

	stop := node.MonitorStart(l.Addr().String())
	expect("/healthz", http.StatusOK)
	expect("/metrics", http.StatusOK)
	expect("/readyz", http.StatusServiceUnavailable)
	stop()

	f := nodetest.Honest(t, 3)
	o := f.Options(0)
	o.Metrics = l.Addr().String()
	h1 := listen(t, f, 0, o)
	defer h1.Close()
	expect("/healthz", http.StatusOK)
	expect("/readyz", http.StatusServiceUnavailable)

	h2 := listen(t, f, 1, f.Options(1))
	defer h2.Close()
	require.NoError(t, h1.Connect(t.Context(), 2))
	expect("/readyz", http.StatusOK)
}
