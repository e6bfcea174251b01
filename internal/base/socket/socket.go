package socket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
)

// Listen creates a Unix socket that only this user can open. It replaces one that a killed process has left, so the caller must have
// made sure that no other process is listening.
func Listen(dir, name string) (net.Listener, error) {
	if listeners := memoryListeners(dir); listeners != nil {
		return listenInMemory(listeners, name), nil
	}

	path, done, err := short(dir, name)
	if err != nil {
		return nil, err
	}
	defer done()
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	bound, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: path})
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", filepath.Join(dir, name), err)
	}

	bound.SetUnlinkOnClose(false)
	l := &listener{Listener: bound, path: filepath.Join(dir, name)}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// listener removes its socket by the full path, since a shortened one no longer leads there when it is closed.
type listener struct {
	net.Listener
	path    string
	removed sync.Once
}

func (l *listener) Close() error {
	l.removed.Do(func() { _ = os.Remove(l.path) })
	return l.Listener.Close()
}

// Client returns an HTTP client that connects to the socket, whatever host a URL names.
func Client(dir, name string) http.Client {
	return http.Client{
		Transport: &http.Transport{
			DisableKeepAlives: true,
			DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
				if listeners := memoryListeners(dir); listeners != nil {
					return dialInMemory(ctx, listeners, name)
				}

				path, done, err := short(dir, name)
				if err != nil {
					return nil, err
				}
				defer done()
				return (&net.Dialer{}).DialContext(ctx, "unix", path)
			},
		},
	}
}
