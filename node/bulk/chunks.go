package bulk

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/frame"
	"consilium/node/store"
	"consilium/protocol"
)

// ask sends a request about this download's part, and restarts the stream's deadline.
func (d *download) ask(s network.Stream, q frame.PartRequest) error {
	_ = s.SetDeadline(time.Now().Add(chunkTimeout))
	q.Root = d.ref.Root
	return d.hospital.Traffic.WriteFrame(s, q.Encode())
}

func (d *download) readIndex(s network.Stream, party protocol.Party) error {
	if err := d.ask(s, frame.PartRequest{What: frame.PartIndex}); err != nil {
		return err
	}
	return d.takeIndex(s, party)
}

// readAll requests the index and all wanted chunks at once.
func (d *download) readAll(s network.Stream, party protocol.Party) error {
	if err := d.ask(s, frame.PartRequest{What: frame.PartIndex}); err != nil {
		return err
	}
	if err := d.ask(s, frame.PartRequest{What: frame.PartChunks, First: uint32(d.some.first), Count: uint32(d.some.count)}); err != nil {
		return err
	}
	if err := d.takeIndex(s, party); err != nil {
		return err
	}

	// The chunks are already on their way. Claiming them keeps other goroutines from requesting them elsewhere.
	all := d.claim(nil)
	defer d.giveBack(all)
	if all.count < d.some.count { // another hospital was faster
		return nil
	}

	return d.receive(s, party, all)
}

// takeIndex reads a part's index, which has the length and the Merkle leaf of each chunk, and verifies it against the root. The first
// valid index creates the writer to which the chunks go.
func (d *download) takeIndex(s network.Stream, party protocol.Party) error {
	data, err := frame.Read(s, maxIndexFrame)
	if err != nil {
		return err
	}
	if len(data) == 0 {
		return errNotHere
	}

	x, err := store.DecodeIndex(d.ref, data)

	// The index matches the root, so its sender is honest. The hospital that announced the part gave a wrong size.
	if errors.Is(err, store.ErrOtherSize) {
		d.hospital.Refused(d.from, "it announced the wrong size for a part")
		return err
	}
	if err != nil {
		d.blame(party, "an index of another part than asked for")
		return err
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.w != nil {
		return nil // another hospital was faster
	}
	if d.sparse() {
		return d.beginSparse(x, party)
	}
	w, err := d.parts.Create(d.ref, x)
	if err != nil {
		d.failed = err
		return err
	}

	// Empty chunks are stored now and never requested, because an empty frame is the answer for a missing chunk.
	for i, length := range x.Lengths {
		if length > 0 {
			continue
		}
		if err := w.Write(i, nil); err != nil {
			w.Abort()
			d.liars.Add(party)
			d.hospital.Refused(party, "an index with an empty chunk that has content")
			return err
		}
	}
	d.w = w
	d.asked = make([]time.Time, len(x.Leaves))
	return nil
}

// beginSparse creates the writer for a download of only some chunks. Every chunk must have d.each bytes, except that the last may be
// shorter. The caller holds d.mu.
func (d *download) beginSparse(x store.Index, party protocol.Party) error {
	last := len(x.Lengths) - 1
	for i, length := range x.Lengths {
		if int(length) != d.each && (i < last || int(length) > d.each || length == 0) {
			d.liars.Add(party)
			d.hospital.Refused(party, "a part whose chunks are not as long as in the round's description")
			return fmt.Errorf("chunk %d has %d bytes, and the round's description says %d", i, length, d.each)
		}
	}

	w, err := d.parts.Sparse(d.ref, x, d.transient)
	if err != nil {
		d.failed = err
		return err
	}
	d.w = w.Writer
	d.asked = make([]time.Time, len(x.Leaves))
	return nil
}

// readHeld asks a hospital which chunks of the part it has.
func (d *download) readHeld(s network.Stream, party protocol.Party) ([]bool, error) {
	if err := d.ask(s, frame.PartRequest{What: frame.PartHeld}); err != nil {
		return nil, err
	}
	data, err := frame.Read(s, maxIndexFrame)
	if err != nil {
		return nil, err
	}
	if len(data) == 0 {
		return nil, errNotHere
	}

	held, err := frame.DecodeHeld(int(d.ref.Chunks), data)
	if err != nil {
		d.blame(party, "a list of chunks that cannot be decoded")
	}
	return held, err
}

// pull requests and receives chunks until claim finds no more, with up to spansAtOnce requests in flight. held says which chunks the
// hospital has, and is nil if it has all. came reports whether any span arrived.
func (d *download) pull(s network.Stream, party protocol.Party, held []bool) (came bool, err error) {
	var spans []span
	defer func() {
		for _, left := range spans {
			d.giveBack(left)
		}
	}()

	for {
		for len(spans) < spansAtOnce {
			next := d.claim(held)
			if next.count == 0 {
				break
			}
			spans = append(spans, next)
			if err := d.ask(s, frame.PartRequest{
				What:  frame.PartChunks,
				First: uint32(next.first),
				Count: uint32(next.count),
			}); err != nil {
				return came, err
			}
		}
		if len(spans) == 0 {
			return came, nil
		}
		if err := d.receive(s, party, spans[0]); err != nil {
			return came, err
		}
		came = true
		spans = spans[1:]
	}
}

// receive reads and stores the chunks of a span. A chunk that does not match the index excludes the sender.
func (d *download) receive(s network.Stream, party protocol.Party, wanted span) error {
	// The buffer for a batch would be about as large as a small part, of which many are fetched at once.
	batchLength := 1
	if d.isLarge() {
		batchLength = wanted.count
	}
	room, release := borrowRoom(batchLength)
	defer release()

	for wanted.count > 0 {
		content, count, err := d.readBatch(s, span{wanted.first, min(wanted.count, batchLength)}, room)
		if count > 0 { // what has arrived before an error is kept
			err = cmp.Or(d.keep(wanted.first, content), err)
		}
		if errors.Is(err, store.ErrMismatch) {
			d.blame(party, "a chunk of another part than asked for")
		}
		if err != nil {
			return err
		}

		wanted.first += count
		wanted.count -= count
	}
	return nil
}

// batchTime is the time after which a batch ends with its next chunk. On a slow line, chunks that were held back for longer would
// count as missing, and be requested from other hospitals. That still happens to a batch whose sender stalls.
const batchTime = 250 * time.Millisecond

// readBatch reads the first count chunks of a span into room, one behind the other, so that the store can write them at once.
func (d *download) readBatch(s network.Stream, wanted span, room []byte) (content []byte, count int, err error) {
	lengths := d.w.Index().Lengths[wanted.first:]
	content = room[:0]

	for began := time.Now(); count < wanted.count && time.Since(began) < batchTime; count++ {
		_ = s.SetDeadline(time.Now().Add(chunkTimeout))
		chunk, err := frame.ReadInto(countingReader{s, &d.received}, maxChunkFrame, content[len(content):])
		switch {
		case err != nil:
			return content, count, err
		case len(chunk) == 0:
			return content, count, errNotHere
		case len(chunk) != int(lengths[count]):
			return content, count, store.ErrMismatch
		}
		content = content[:len(content)+len(chunk)]
	}
	return content, count, nil
}

// keep stores consecutive chunks. Any error but a mismatch is this hospital's own, and ends the download.
func (d *download) keep(first int, content []byte) error {
	err := d.w.Write(first, content)
	if err != nil && !errors.Is(err, store.ErrMismatch) {
		d.mu.Lock()
		d.failed = err
		d.mu.Unlock()
	}
	return err
}

// countingReader adds the bytes that it reads to a counter.
type countingReader struct {
	reader io.Reader
	count  *atomic.Uint64
}

func (r countingReader) Read(b []byte) (int, error) {
	n, err := r.reader.Read(b)
	r.count.Add(uint64(n))
	return n, err
}

// claim finds chunks to request: those that the other hospital has, and that were not requested lately. It takes those of large
// parts in random order, so that hospitals that fetch the same part can exchange chunks.
func (d *download) claim(held []bool) span {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	total := d.some.count
	free := func(i int) bool {
		return !d.w.Has(i) && now.Sub(d.asked[i]) >= askElsewhere && (held == nil || held[i])
	}

	begin := 0
	if d.isLarge() {
		begin = rand.IntN(total) / spanLength * spanLength // so that no short spans remain between full ones
	}

	// Search cyclically from begin for the first free chunk, and extend the span over the free chunks that follow it.
	for at := range total {
		s := span{first: d.some.first + (begin+at)%total}
		for s.count < spanLength && s.first+s.count < d.some.first+total && free(s.first+s.count) {
			d.asked[s.first+s.count] = now
			s.count++
		}
		if s.count > 0 {
			return s
		}
	}
	return span{}
}

// giveBack allows requests to other hospitals for chunks that did not come.
func (d *download) giveBack(s span) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := s.first; i < s.first+s.count; i++ {
		d.asked[i] = time.Time{}
	}
}
