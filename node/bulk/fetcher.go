package bulk

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"consilium/internal/base/clock"
	"consilium/node"
	"consilium/node/store"
	"consilium/node/streams"
	"consilium/protocol"
)

const (
	fetchRetry    = 300 * time.Millisecond // the first backoff after a pass without the part
	fetchLastWait = 5 * time.Second        // the longest backoff
	fetchAtOnce   = 4                      // slots for large parts; small ones, which have one source each, get sources times as many
	maxCandidates = 2 * sources            // hospitals that are asked in one try
)

// Exchange fetches parts from other hospitals, and serves those that are here. It fetches the same part only once at a time.
type Exchange struct {
	hospital *node.Hospital
	parts    *store.Parts
	admits   func(protocol.Party) bool
	large    *places
	small    *places
	received atomic.Uint64

	mu       sync.Mutex
	underWay map[fetchKey]chan struct{} // closed when that download ends
}

// fetchKey identifies a download: a part, or chunks of it from first on.
type fetchKey struct {
	ref   protocol.Ref
	first uint32
}

// New serves the parts of a store to the hospitals that admits accepts at the time of a request.
func New(h *node.Hospital, parts *store.Parts, admits func(protocol.Party) bool) *Exchange {
	x := &Exchange{
		admits:   admits,
		hospital: h,
		parts:    parts,
		large:    newPlaces(fetchAtOnce),
		small:    newPlaces(fetchAtOnce * sources),
		underWay: map[fetchKey]chan struct{}{},
	}
	streams.Handle(h.Host, partProtocol, streams.Participants(h, admits), x.serve)
	return x
}

// Fetch gets a part from the hospital that announced it, or from any other. It tries until it has the part or the context ends.
// from is 0 if the announcer is unknown.
func (x *Exchange) Fetch(ctx context.Context, from protocol.Party, ref protocol.Ref) (part *store.Part, err error) {
	d := x.newDownload(protocol.Want{From: from, Ref: ref})
	err = x.download(ctx, d, func() (bool, error) {
		// The store may have the part already. Otherwise the download's result counts.
		// A stored part with this root and another size than was announced counts as missing.
		if part, err = x.parts.Open(ref.Root); err == nil && !part.Is(ref) {
			err = errors.Join(errNotHere, part.Close())
		}
		if err != nil {
			part, err = d.result()
		}
		return part != nil, err
	})
	return part, err
}

// ReceiveChunks gets some chunks of a part. No hospital needs to have the rest. The chunks are durable after the next call of
// [store.Parts.Sync].
func (x *Exchange) ReceiveChunks(ctx context.Context, want protocol.Want) (protocol.Source, error) {
	if part, err := x.parts.Open(want.Ref.Root); err == nil {
		return part, nil // this hospital has the whole part
	}
	d := x.newDownload(want)
	if err := x.download(ctx, d, d.resume); err != nil {
		return nil, err
	}
	w, err := x.parts.Resume(want.Ref.Root)
	if err != nil {
		return nil, err
	}
	return w, nil
}

// Received returns how many bytes of chunks have arrived so far. While it rises, the downloads are making progress. Incomplete chunks
// count, because a slow line that serves many hospitals at once takes longer than a deadline for one chunk to each.
func (x *Exchange) Received() uint64 { return x.received.Load() }

// download repeats passes of d.run with exponential backoff, until done reports success or an error, or ctx ends.
func (x *Exchange) download(ctx context.Context, d *download, done func() (bool, error)) error {
	over, err := x.begin(ctx, fetchKey{d.ref, uint32(d.some.first)})
	if err != nil {
		return err
	}
	defer over()

	d.turn = newTurn(x.small, x.rank(d.from))
	if d.isLarge() {
		d.turn = newTurn(x.large, x.rank(d.from))
	}
	defer close(d.turn.over)

	for wait := fetchRetry; ; wait = min(2*wait, fetchLastWait) {
		if here, err := done(); here || err != nil {
			return err
		}
		before := d.missing()
		d.run(ctx, x.candidates(d.from))
		if here, err := done(); here || err != nil {
			return err
		}

		if d.missing() < before {
			wait = askAgain // the connection broke, and the download resumes
		}
		if !clock.Sleep(ctx, wait) {
			d.suspend()
			return ctx.Err()
		}
	}
}

// rank orders the downloads: parts of the hospitals after this one in the roster come first. So when all hospitals fetch from
// all, the requests spread evenly.
func (x *Exchange) rank(from protocol.Party) int {
	n := x.hospital.Parties()
	return (int(from) - int(x.hospital.Self) + n) % n
}

// begin waits until no other download fetches the same. Two hospitals may announce the same content, one of them only to cause a
// second transfer.
func (x *Exchange) begin(ctx context.Context, key fetchKey) (over func(), err error) {
	for {
		x.mu.Lock()
		other, ok := x.underWay[key]
		if !ok {
			mine := make(chan struct{})
			x.underWay[key] = mine
			x.mu.Unlock()
			return func() {
				x.mu.Lock()
				delete(x.underWay, key)
				x.mu.Unlock()
				close(mine)
			}, nil
		}
		x.mu.Unlock()
		select {
		case <-other:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// candidates returns the announcer first, and then some of the other hospitals in random order. The next try may get others.
func (x *Exchange) candidates(from protocol.Party) []protocol.Party {
	others := x.hospital.Others()
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	if i := slices.Index(others, from); i > 0 {
		others[0], others[i] = others[i], others[0]
	}

	// A round has about 2n downloads, so looking up all n connections for each would cost quadratic time.
	var list []protocol.Party
	for _, party := range others {
		if len(list) < maxCandidates && x.hospital.IsConnected(party) {
			list = append(list, party)
		}
	}
	return list
}
