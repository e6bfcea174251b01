package bulk

import (
	"context"
	"errors"
	"io/fs"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/clock"
	"consilium/node/store"
	"consilium/protocol"
)

const (
	spanLength   = 8                      // chunks asked for in one request
	spansAtOnce  = 2                      // unanswered requests to one hospital, which bounds what a broken connection loses
	sourcesFrom  = 4 << 20                // bytes from which a part counts as large
	sources      = 4                      // hospitals from which a large part is fetched at once
	askElsewhere = 5 * time.Second        // after this time a missing chunk is requested from another hospital
	askAgain     = 300 * time.Millisecond // between two polls for new chunks
	maxUnqueued  = protocol.ChunkSize     // bytes of a download that needs no slot (turn.go), such as a slice among many hospitals
	idleAsks     = 5                      // consecutive requests without a new chunk, after which a hospital is left
)

// download fetches one part, or some chunks of it. Each of several goroutines requests chunks from one hospital, and no two
// request the same.
type download struct {
	*Exchange
	from protocol.Party // announced the part, and has all of it; 0: unknown
	ref  protocol.Ref
	some span // the wanted chunks
	each int  // bytes of every chunk but the last, if only some are wanted; else 0
	turn *turn

	transient bool // see protocol.Want

	mu     sync.Mutex
	w      *store.Writer // nil: no index yet
	asked  []time.Time   // by chunk: when it was last requested; zero: not yet, or without success
	liars  protocol.Set  // sent chunks that do not belong to the part
	failed error         // error of this hospital's disk
}

// span is a range of chunks.
type span struct{ first, count int }

func (x *Exchange) newDownload(want protocol.Want) *download {
	d := &download{
		Exchange: x,
		from:     want.From,
		ref:      want.Ref,
		some:     span{int(want.First), int(want.Count)},
		each:     int(want.Each),

		transient: want.Transient,
	}
	if !d.sparse() {
		d.some.count = int(want.Ref.Chunks)
	}
	return d
}

// sparse reports whether only some chunks are wanted.
func (d *download) sparse() bool { return d.each > 0 }

// run makes one pass over the candidates, and returns early when the part is complete. Received chunks are kept for the next pass.
// One goroutine asks the candidates in order. Further ones (askOthers) ask the rest in parallel: from the start for a large part, of
// which those hospitals may be fetching other chunks, and for a small part only if the first is slow.
func (d *download) run(ctx context.Context, candidates []protocol.Party) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var all sync.WaitGroup
	all.Go(func() {
		defer cancel()
		for _, party := range candidates {
			d.attempt(ctx, party)
			if d.isOver() || ctx.Err() != nil {
				return
			}
		}
	})

	// The channel is a queue in rotation: a goroutine takes a hospital, asks it, and puts it back at the end.
	if len(candidates) > 1 {
		others := make(chan protocol.Party, len(candidates))
		for _, party := range candidates[1:] {
			others <- party
		}
		for range d.sources(len(candidates)) - 1 {
			all.Go(func() {
				defer cancel()
				d.askOthers(ctx, others)
			})
		}
	}
	all.Wait()
}

// size returns about how many bytes are wanted.
func (d *download) size() uint64 {
	if d.sparse() {
		return uint64(d.some.count * d.each)
	}
	return d.ref.Size
}

func (d *download) isLarge() bool { return d.size() >= sourcesFrom }

// sources returns how many hospitals are asked at a time. For a small part these are the first candidate, and one that stands by
// in case the first is slow.
func (d *download) sources(candidates int) int {
	if d.isLarge() {
		return min(sources, candidates)
	}
	return 2
}

// askOthers asks the other hospitals in turn. It begins at once if the part is large and has an index. Otherwise it begins when
// the first hospital is slow.
func (d *download) askOthers(ctx context.Context, others chan protocol.Party) {
	for began := time.Now(); !d.isOver(); {
		if !clock.Sleep(ctx, askAgain) {
			return
		}
		if d.isLarge() && d.hasIndex() || time.Since(began) >= askElsewhere {
			party := <-others
			d.attempt(ctx, party)
			others <- party
		}
	}
}

func (d *download) hasIndex() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.w != nil
}

// isOver reports whether all wanted chunks are here, or the disk has failed.
func (d *download) isOver() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failed != nil || d.w != nil && d.w.Lacks(d.some.first, d.some.count) == 0
}

// missing returns how many wanted chunks are not here. A missing index counts as one more, so that its arrival shows as progress.
func (d *download) missing() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.w == nil {
		return d.some.count + 1
	}
	return d.w.Lacks(d.some.first, d.some.count)
}

// result returns the part if it is here, or the error of this hospital's disk.
func (d *download) result() (*store.Part, error) {
	switch {
	case d.failed != nil:
		d.suspend()
		return nil, d.failed
	case d.w != nil && d.w.Done():
		return d.w.Finish()
	}
	return nil, nil
}

// suspend leaves the received chunks on disk, for the next start.
func (d *download) suspend() {
	if d.w != nil && !d.sparse() { // a sparse part stays as it is
		d.w.Suspend()
	}
}

// resume reports whether all wanted chunks are here, including those from before a restart.
func (d *download) resume() (bool, error) {
	if !d.hasIndex() {
		w, err := d.parts.Resume(d.ref.Root)
		if errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		d.mu.Lock()
		d.w = w.Writer
		d.asked = make([]time.Time, w.Chunks())
		d.mu.Unlock()
	}
	return d.isOver(), d.failed
}

// attempt fetches what one hospital has, unless that hospital has sent wrong chunks.
func (d *download) attempt(ctx context.Context, party protocol.Party) {
	d.mu.Lock()
	lied := d.liars.Has(party)
	d.mu.Unlock()
	if lied {
		return
	}
	if err := d.fetchFrom(ctx, party); err != nil && !d.isOver() {
		d.hospital.Logger.Debug("fetch a part", "hospital", d.hospital.Name(party), "error", err)
	}
}

// blame excludes a hospital from this download.
func (d *download) blame(party protocol.Party, why string) {
	d.hospital.Refused(party, why)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.liars.Add(party)
}

// fetchFrom gets the index and then chunks from one hospital. It waits for a slot only once the index is here, so that asking a
// hospital without the part occupies none.
func (d *download) fetchFrom(ctx context.Context, party protocol.Party) error {
	if !d.hasIndex() {
		f := d.readIndex

		// A few chunks from the announcer are requested together with their index, which saves a stream and a round trip. That skips
		// the queue, so it is done only if they need no slot, or plenty are free.
		if party == d.from && 0 < d.some.count && d.some.count <= spanLength && (d.size() <= maxUnqueued || d.turn.takeFree(d.missing)) {
			f = d.readAll
		}
		if err := d.talk(ctx, party, f); err != nil || d.isOver() {
			return err
		}
	}

	if err := d.turn.take(ctx, d.missing); err != nil {
		return err
	}
	return d.talk(ctx, party, func(s network.Stream, party protocol.Party) error { return d.readChunks(ctx, s, party) })
}

// talk runs f on a new stream to a hospital, and resets the stream when f returns or ctx ends.
func (d *download) talk(ctx context.Context, party protocol.Party, f func(network.Stream, protocol.Party) error) error {
	// TCP restarts its slow start after each pause, and only a large part saves more processor time than that costs.
	open := d.hospital.NewStream
	if d.isLarge() {
		open = d.hospital.NewBulkStream
	}

	s, err := open(ctx, party, partProtocol)
	if err != nil {
		return err
	}
	defer s.Reset()
	stop := context.AfterFunc(ctx, func() { _ = s.Reset() })
	defer stop()
	return f(s, party)
}

// readChunks requests chunks from one hospital until that has no new ones.
func (d *download) readChunks(ctx context.Context, s network.Stream, party protocol.Party) error {
	// A hospital that is fetching the whole part will soon have more chunks. Of a sparse part it fetches only those that it needs
	// itself, so asking again is useless.
	patience := idleAsks
	if d.sparse() {
		patience = 1
	}
	for idle := 0; !d.isOver() && idle < patience; {
		var held []bool // nil: all
		if party != d.from {
			var err error
			if held, err = d.readHeld(s, party); err != nil {
				return err
			}
		}

		came, err := d.pull(s, party, held)
		if err != nil || d.isOver() {
			return err
		}
		idle++
		if came {
			idle = 0
		}
		if d.isOver() || idle >= patience {
			return nil
		}
		if !clock.Sleep(ctx, askAgain) {
			return ctx.Err()
		}
	}
	return nil
}
