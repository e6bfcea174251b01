package socket

import (
	"context"
	"net"
	"path/filepath"
	"sync"
	"syscall"
)

// memoryDirs maps each directory of InMemory to a *sync.Map of its open listeners, by name.
var memoryDirs sync.Map

// InMemory replaces the sockets of a directory with pipes within this process, until undo is called. It is for virtual time, whose
// clock stands still while a goroutine waits on a real socket.
func InMemory(dir string) (undo func()) {
	dir = filepath.Clean(dir)
	memoryDirs.Store(dir, new(sync.Map))
	return func() { memoryDirs.Delete(dir) }
}

// memoryListeners returns the listeners of a directory, or nil if its sockets are real.
func memoryListeners(dir string) *sync.Map {
	value, _ := memoryDirs.Load(filepath.Clean(dir))
	listeners, _ := value.(*sync.Map)
	return listeners
}

// pipeListener is a net.Listener whose connections are pipes.
type pipeListener struct {
	name     string
	accepted chan net.Conn
	closed   chan struct{}
	once     sync.Once
}

func listenInMemory(listeners *sync.Map, name string) net.Listener {
	l := &pipeListener{name: name, accepted: make(chan net.Conn), closed: make(chan struct{})}
	listeners.Store(name, l)
	return l
}

func dialInMemory(ctx context.Context, listeners *sync.Map, name string) (net.Conn, error) {
	value, found := listeners.Load(name)
	if !found {
		return nil, syscall.ENOENT
	}

	l := value.(*pipeListener)
	client, server := net.Pipe()
	select {
	case l.accepted <- server:
		return client, nil
	case <-l.closed:
		return nil, syscall.ECONNREFUSED
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.accepted:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *pipeListener) Addr() net.Addr { return &net.UnixAddr{Net: "unix", Name: l.name} }
