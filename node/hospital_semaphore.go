package node

import (
	"context"
	"sync"
	"time"
)

// Turns is a semaphore whose slots expire. It bounds the load of work that involves every hospital, while a slow task cannot hold
// up the others: when its turn expires, the next task starts beside it.
type Turns struct {
	slots chan struct{}
	lease time.Duration
}

// NewTurns returns a semaphore with count slots, each of which is held for at most the given duration.
func NewTurns(count int, each time.Duration) *Turns { return &Turns{make(chan struct{}, count), each} }

// Take waits for a slot, and returns false if ctx ends first. The task calls release when it is done.
func (t *Turns) Take(ctx context.Context) (release func(), ok bool) {
	select {
	case t.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, false
	}

	free := sync.OnceFunc(func() { <-t.slots })
	timer := time.AfterFunc(t.lease, free)
	return func() { timer.Stop(); free() }, true
}

// Every scales the interval of periodic work that involves all other hospitals to the size of the federation: twice as long with
// twenty hospitals, and six times with a hundred. So the work of one node in a second does not grow with the federation.
func (h *Hospital) Every(d time.Duration) time.Duration { return d * time.Duration(1+h.Parties()/20) }
