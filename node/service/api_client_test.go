package service

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"consilium/internal/base/socket"
	"consilium/internal/test/require"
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
