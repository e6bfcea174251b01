package node_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
)

// get sends a request to the monitor of a hospital.
func get(h *node.Hospital, method, path string) (int, string) {
	answer := httptest.NewRecorder()
	h.Monitor().ServeHTTP(answer, httptest.NewRequest(method, path, nil))
	return answer.Code, answer.Body.String()
}

func TestMetrics(t *testing.T) {
	f := nodetest.Honest(t, 3)
	h1 := listen(t, f, 0, f.Options(0))
	h2 := listen(t, f, 1, f.Options(1))
	defer h1.Close()
	defer h2.Close()
	require.NoError(t, h1.Connect(t.Context(), 2))
	await.Until(t, "h1 has greeted h2", func() bool { return h1.SentTo(2) > 0 }) // Connect returns at once if h2 has dialled first
	require.NoError(t, h1.Study(func(s *node.Status) {
		s.Study = "heart"
		s.Round = 7
		s.Waiting = []string{"h3"}
	}))
	h1.Refused(3, "nothing")
	code, text := get(h1, http.MethodGet, "/metrics")
	if code != http.StatusOK {
		t.Fatalf("%v, %v, want %v", code, text, http.StatusOK)
	}
	for _, line := range []string{
		`consilium_up{hospital="h2"} 1`, `consilium_up{hospital="h3"} 0`, `consilium_studies{state="running"} 1`,
		`consilium_studies{state="over"} 0`,
		"consilium_round 7", "consilium_round_seconds ", `consilium_waiting_seconds{hospital="h3"} `,
		`consilium_refused_total{from="h3"} 1`, "consilium_disk_free_bytes ",
	} {
		if !strings.Contains(text, "\n"+line) {
			t.Errorf("no line %q", line)
		}
	}
	if strings.Contains(text, `consilium_sent_bytes_total{to="h2"} 0`) || !strings.Contains(text, `consilium_sent_bytes_total{to="h3"} 0`) {
		t.Errorf("bytes sent are not counted by hospital:\n%s", text)
	}
	if code, _ := get(h1, http.MethodPost, "/metrics"); code != http.StatusMethodNotAllowed {
		t.Errorf("POST: %d", code)
	}
}

// TestHealth: missing hospitals do not make a node unhealthy, but a node that writes no status is.
func TestHealth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		defer f.Simulate().Close()
		h := listen(t, f, 0, f.Options(0))
		defer h.Close()
		time.Sleep(2 * time.Minute)
		if code, text := get(h, http.MethodGet, "/healthz"); code != http.StatusOK {
			t.Errorf("alone: %d %s", code, text)
		}
		_, text := get(h, http.MethodGet, "/metrics")
		if !strings.Contains(text, "consilium_round_seconds 0") {
			t.Errorf("a round without a study:\n%s", text)
		}
		stuck := make(chan struct{})
		require.NoError(t, h.Study(func(*node.Status) { <-stuck }))
		time.Sleep(time.Minute)
		if code, text := get(h, http.MethodGet, "/healthz"); code != http.StatusServiceUnavailable || !strings.Contains(text, "stuck") {
			t.Errorf("stuck: %d %s", code, text)
		}
		close(stuck)
	})
}

func TestMetricsAddress(t *testing.T) {
	f := nodetest.Honest(t, 3)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	o := f.Options(0)
	o.Metrics = taken.Addr().String()
	h := listen(t, f, 0, o) // studies go on without metrics
	said := strings.Join(h.Warnings(), "\n")
	if !strings.Contains(said, "metrics in config.toml") || !strings.Contains(said, o.Metrics+": the port is in use") {
		t.Errorf("a port in use: %q", said)
	}
	h.Close()
	taken.Close()

	h = listen(t, f, 0, o)
	defer h.Close()
	answer, err := http.Get("http://" + o.Metrics + "/healthz")
	if err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("%v, %v", answer, err)
	}
	answer.Body.Close()
	http.DefaultClient.CloseIdleConnections()

	home := t.TempDir()
	for _, wrong := range []string{"9100", "127.0.0.1:http", "127.0.0.1:99999"} {
		require.NoError(t, os.WriteFile(filepath.Join(home, node.SettingsFile), []byte("name = \"a\"\nmetrics = \""+wrong+"\"\n"), 0o600))
		if _, err := node.ReadSettings(home); err == nil || !strings.Contains(err.Error(), "config.toml: line 2: metrics") {
			t.Errorf("metrics at %q: %v", wrong, err)
		}
	}
}
