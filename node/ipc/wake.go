package ipc

import (
	"context"
	"net/http"
	"time"

	"consilium/internal/base/socket"
)

// This file lets a command notify a home's running node that it has changed a file there, so that the node need not poll often. A
// wake-up carries no data and may be lost, so the node still polls, though rarely.

// wakeSocket is apart from the socket of the node's API, which a home without a roster does not serve.
const wakeSocket = "wake.sock"

const wakeTimeout = time.Second

// ListenForWakeUps calls woken at each WakeNode for this home, until stop is called. The caller must hold the home's lock.
func ListenForWakeUps(home string, woken func()) (stop func(), err error) {
	listener, err := socket.Listen(home, wakeSocket)
	if err != nil {
		return nil, err
	}

	server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) { woken() }), ReadHeaderTimeout: wakeTimeout}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(listener) // ends with Close
	}()
	return func() { _ = server.Close(); <-done }, nil
}

// WakeNode wakes the node of a home, if one runs.
func WakeNode(home string) {
	client := socket.Client(home, wakeSocket)
	client.Timeout = wakeTimeout
	if response, err := client.Post("http://node/", "", nil); err == nil {
		_ = response.Body.Close()
	}
}

// Signal is a pending wake-up of one goroutine. Several before the next Wait count as one.
type Signal chan struct{}

// NewSignal returns a Signal that is not raised.
func NewSignal() Signal { return make(Signal, 1) }

// Raise ends the current or the next Wait. It never blocks.
func (s Signal) Raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// Wait returns when the signal is raised or the limit has passed. It returns false if ctx ends first.
func (s Signal) Wait(ctx context.Context, limit time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-s:
	case <-time.After(limit):
	}
	return true
}
