package bulk

import (
	"context"
	"errors"
	"io/fs"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/store"
	"consilium/protocol"
)

const (
	spanLength   = 8 // chunks asked for in one request
	spansAtOnce  = 2 // unanswered requests to one hospital: the most that a broken connection can cost
	sourcesFrom  = 4 << 20
	sources      = 4               // hospitals that a part of sourcesFrom bytes and more is fetched from at once
	askElsewhere = 5 * time.Second // after this time a missing chunk is requested from another hospital
	askAgain     = 300 * time.Millisecond
	maxUnqueued  = protocol.ChunkSize // bytes of a download that needs no place, such as a slice among many hospitals
	idleAsks     = 5                  // requests to a hospital that has no new chunks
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
	}
	if !d.sparse() {
		d.some.count = int(want.Ref.Chunks)
	}
	return d
}

// sparse reports whether only some chunks are wanted.
func (d *download) sparse() bool { return d.each > 0 }

// run asks the candidates until the part is here, or each was asked. Received chunks are kept for the next attempt. Other
// hospitals are asked at the same time as the first. For a large part several are asked repeatedly, because they may be fetching
// it, too. For a small part another one is asked only when the first takes too long.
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

// sources returns how many hospitals are asked at a time.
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
		select {
		case <-time.After(askAgain):
		case <-ctx.Done():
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

func (d *download) isOver() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failed != nil || d.w != nil && d.w.Lacks(d.some.first, d.some.count) == 0
}

// missing returns how many chunks are not here.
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
		d.w, d.asked = w.Writer, make([]time.Time, w.Chunks())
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

// fetchFrom asks for the index first, and takes its turn when the index has come. So a hospital without the part takes no place.
// A few chunks are requested together with their index, which saves a stream and a round trip, if they need no place or enough are
// free.
func (d *download) fetchFrom(ctx context.Context, party protocol.Party) error {
	if !d.hasIndex() {
		f := d.readIndex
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

// talk opens a stream for f.
func (d *download) talk(ctx context.Context, party protocol.Party, f func(network.Stream, protocol.Party) error) error {
	s, err := d.hospital.NewStream(ctx, party, partProtocol)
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
	patience := idleAsks
	if d.sparse() { // a hospital does not fetch more of it than it wants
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
		if idle++; came {
			idle = 0
		}
		if d.isOver() || idle >= patience {
			return nil
		}
		select {
		case <-time.After(askAgain):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
