package service

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"consilium/internal/base/socket"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/ipc"
)

// A command does not wait for ever for a node that is frozen.
func TestANodeThatHangs(t *testing.T) {
	home := t.TempDir()
	l, err := socket.Listen(home, SocketFile)
	require.NoError(t, err)
	end := make(chan struct{})
	defer close(end)
	server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-end })}
	go func() { _ = server.Serve(l) }()
	defer server.Close()
	defer func(before time.Duration) { clientTimeout = before }(clientTimeout)
	clientTimeout = 50 * time.Millisecond
	_, err = NewClient(home).List(t.Context())
	if silent := (*SilentError)(nil); !errors.As(err, &silent) {
		t.Errorf("a node that hangs: %v", err)
	}
}

func TestACommandWaitsForANodeThatReopens(t *testing.T) {
	home := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(home, node.RosterFile), nil, 0o600))
	unmark := ipc.MarkServing(home)
	client := NewClient(home)

	// The server echoes the body of a request, but hangs up on the second and the third.
	var requests atomic.Int32
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if n := requests.Add(1); n == 2 || n == 3 {
			panic(http.ErrAbortHandler)
		}
		_, _ = w.Write(body)
	})}
	time.AfterFunc(2*redialInterval, func() {
		if l, err := socket.Listen(home, SocketFile); err == nil {
			_ = server.Serve(l)
		}
	})

	if running, err := node.IsRunning(home); !running {
		t.Errorf("the node counts as stopped between two rosters: %v", err)
	}
	var echo int
	if err := client.Do(t.Context(), "/", strings.NewReader("7"), &echo); err != nil || echo != 7 {
		t.Errorf("a request before the node listens: got %d and %v, want 7", echo, err)
	}
	if err := client.Do(t.Context(), "/", 7, &echo); err == nil || errors.Is(err, ErrNotRunning) || requests.Load() != 2 {
		t.Errorf("an interrupted change: got %v after %d requests, want advice to repeat it after 2", err, requests.Load())
	}
	if _, err := client.List(t.Context()); err != nil {
		t.Errorf("an interrupted query was not repeated: %v", err)
	}

	require.NoError(t, server.Close())
	unmark()
	if _, err := client.List(t.Context()); !errors.Is(err, ErrNotRunning) {
		t.Errorf("a stopped node: got %v, want %v", err, ErrNotRunning)
	}
}

func TestNothingIsProposedToANodeOfAnotherRelease(t *testing.T) {
	for name, version := range map[string]http.HandlerFunc{
		"without the route": http.NotFound,
		"with it":           jsonHandler(func(*http.Request) (any, error) { return "0.1.0", nil }),
	} {
		home := t.TempDir()
		l, err := socket.Listen(home, SocketFile)
		require.NoError(t, err)
		mux := http.NewServeMux()
		mux.Handle("GET /version", version)
		mux.HandleFunc("POST /studies", func(http.ResponseWriter, *http.Request) { t.Errorf("%s: the study was sent", name) })
		server := &http.Server{Handler: mux}
		go func() { _ = server.Serve(l) }()
		defer server.Close()

		if _, err := NewClient(home).Propose(t.Context(), Wanted{}); !errors.Is(err, errOtherRelease) {
			t.Errorf("%s: got %v, want %v", name, err, errOtherRelease)
		}
	}
}
