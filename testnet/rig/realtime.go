package rig

import "sync"

// RealTime runs functions for goroutines in virtual time, outside it. A goroutine that waits for a child process would otherwise
// stop the virtual clock for as long as that process lives. With RealTime the clock stands only during each call.
type RealTime struct {
	calls   chan func()
	stopped chan struct{}
}

// NewRealTime must be called outside virtual time.
func NewRealTime() *RealTime {
	r := &RealTime{calls: make(chan func()), stopped: make(chan struct{})}
	go func() {
		for {
			select {
			case f := <-r.calls:
				go f()
			case <-r.stopped:
				return
			}
		}
	}()
	return r
}

// Do runs f and waits for it. A nil or stopped RealTime calls it directly.
func (r *RealTime) Do(f func()) {
	if r == nil {
		f()
		return
	}

	// A channel or a WaitGroup that is made in virtual time may not be used outside it, but a mutex may.
	var running sync.Mutex
	running.Lock()
	call := func() {
		defer running.Unlock()
		f()
	}

	select {
	case r.calls <- call:
	case <-r.stopped:
		call()
	}
	running.Lock()
}

// Stop ends the goroutine of NewRealTime.
func (r *RealTime) Stop() { close(r.stopped) }
