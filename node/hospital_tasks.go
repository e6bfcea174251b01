package node

import "sync"

// Tasks is a group of goroutines that its owner waits for. Unlike a sync.WaitGroup, it may be added to during shutdown, when it
// ignores new tasks. The zero value is ready to use.
type Tasks struct {
	mu     sync.Mutex
	closed bool
	all    sync.WaitGroup
}

// Go runs f in a new goroutine, unless Close has been called.
func (t *Tasks) Go(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed {
		t.all.Go(f)
	}
}

// Close refuses new tasks. It returns false if it was called before.
func (t *Tasks) Close() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	first := !t.closed
	t.closed = true
	return first
}

// Wait returns when all tasks have ended.
func (t *Tasks) Wait() { t.all.Wait() }
