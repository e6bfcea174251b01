package bulk

import (
	"context"
	"slices"
	"sync"
	"time"
)

// slowAfter is the period in which a download must receive spanLength chunks to keep its slot.
const slowAfter = time.Second

// places is a counting semaphore with a priority queue. Its slots (places) limit how many downloads run at a time, so that little
// data is in flight.
type places struct {
	all     int
	mu      sync.Mutex
	free    int
	waiting []*waiter
}

func newPlaces(all int) *places { return &places{all: all, free: all} }

type waiter struct {
	rank  int // the lowest is next
	ready chan struct{}
}

// take waits for a place.
func (p *places) take(ctx context.Context, rank int) error {
	p.mu.Lock()
	if p.free > 0 {
		p.free--
		p.mu.Unlock()
		return nil
	}

	w := &waiter{rank, make(chan struct{})}
	p.waiting = append(p.waiting, w)
	p.mu.Unlock()
	select {
	case <-w.ready:
		return nil
	case <-ctx.Done():
	}

	p.mu.Lock()
	i := slices.Index(p.waiting, w)
	if i >= 0 {
		p.waiting = slices.Delete(p.waiting, i, i+1)
	}
	p.mu.Unlock()
	if i < 0 { // the place came at the same time
		p.give()
	}
	return ctx.Err()
}

// takeFree takes a place without waiting, provided that more than half are free.
func (p *places) takeFree() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if 2*p.free <= p.all {
		return false
	}
	p.free--
	return true
}

// give returns a place, which the next in line gets.
func (p *places) give() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.waiting) == 0 {
		p.free++
		return
	}

	next := 0
	for i, w := range p.waiting {
		if w.rank < p.waiting[next].rank {
			next = i
		}
	}
	close(p.waiting[next].ready)
	p.waiting = slices.Delete(p.waiting, next, next+1)
}

// turn is one download's claim to a place, shared by its goroutines. A slow download loses its place, so that hospitals which
// withhold a part or send it slowly cannot block other downloads. It then continues without one, which costs little.
type turn struct {
	places *places
	rank   int
	asked  chan struct{} // full: the turn has been requested
	taken  chan struct{} // closed when the download has a place
	over   chan struct{} // closed when the download ends
}

func newTurn(p *places, rank int) *turn {
	return &turn{p, rank, make(chan struct{}, 1), make(chan struct{}), make(chan struct{})}
}

// take blocks until the download has had a place, and so returns at once from the second call on. Only the goroutine that fills
// t.asked joins the queue, and the others wait for t.taken. missing returns how many chunks are not here.
func (t *turn) take(ctx context.Context, missing func() int) error {
	select {
	case <-t.taken:
		return nil
	case t.asked <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}

	if err := t.places.take(ctx, t.rank); err != nil {
		<-t.asked
		return err
	}
	close(t.taken)
	go t.watch(missing)
	return nil
}

// takeFree takes the turn if more places are free than taken. So a hospital that withholds a part leaves enough places to others.
func (t *turn) takeFree(missing func() int) bool {
	select {
	case t.asked <- struct{}{}:
	default:
		return false
	}

	if !t.places.takeFree() {
		<-t.asked
		return false
	}
	close(t.taken)
	go t.watch(missing)
	return true
}

// watch releases the place when the download ends, or receives fewer than spanLength chunks in a period of slowAfter.
func (t *turn) watch(missing func() int) {
	defer t.places.give()
	for before := missing(); ; {
		select {
		case <-time.After(slowAfter):
		case <-t.over:
			return
		}
		now := missing()
		if before-now < spanLength {
			return
		}
		before = now
	}
}
