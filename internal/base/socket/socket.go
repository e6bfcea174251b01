package socket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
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
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", filepath.Join(dir, name), err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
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
