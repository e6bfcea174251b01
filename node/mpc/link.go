package mpc

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/frame"
	"consilium/protocol"
)

// A link has one stream for each direction, opened by the sender. The sender writes a Hello and then items. The receiver answers
// with a Welcome and then with cumulative acknowledgements, each an eight-byte count of the items received. The sender keeps
// unacknowledged items and retransmits them on the next stream, so every item arrives exactly once and in order.

const (
	computeProtocol = "/consilium/compute/" // followed by the version number of the computation
	helloTimeout    = 10 * time.Second
	minBackoff      = 20 * time.Millisecond
	maxBackoff      = 5 * time.Second
	maxBatch        = 256 << 10              // bytes gathered into one write
	dialDelay       = 500 * time.Millisecond // of the lower party number, so that two hospitals do not dial each other at once
)

// link is the sending half of the channel to one hospital, and owns the receiving half.
type link struct {
	mesh  *Mesh
	party protocol.Party
	in    *inbound
	wake  chan struct{} // signalled when there are items to write
	dial  chan struct{} // signalled at a new connection, to cut the backoff short

	mu     sync.Mutex
	first  uint64         // sequence number of queue[0]
	queue  []outgoing     // unacknowledged items
	sent   int            // how many of them were written to the current stream
	stream network.Stream // nil between streams
	lastID uint64         // ID of the last run announced on this link
	empty  chan struct{}  // closed when the queue empties; nil unless drain waits
}

// outgoing is an encoded item. The body is kept apart from the head to avoid copying a large one.
type outgoing struct{ head, body []byte }

func newLink(m *Mesh, party protocol.Party) *link {
	l := &link{
		mesh:  m,
		party: party,
		wake:  make(chan struct{}, 1),
		dial:  make(chan struct{}, 1),
	}
	l.in = newInbound(l)
	return l
}

// signal does a non-blocking send, so that signals coalesce.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (l *link) connected() { signal(l.dial) }

// begin assigns the link's next ID to a run, and queues its Begin item.
func (l *link) begin(key runKey) (id uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastID++
	i := frame.Item{
		Kind:         frame.Begin,
		ID:           l.lastID,
		Name:         key.name,
		Run:          key.run,
		Incarnations: key.incarnations,
	}
	l.queue = append(l.queue, outgoing{head: i.AppendHead(nil)})
	return l.lastID
}

// enqueue adds an item to the queue and returns its encoded size. Call flush to have it written.
func (l *link) enqueue(i frame.Item) int {
	o := outgoing{i.AppendHead(make([]byte, 0, 16)), i.Body}
	l.mu.Lock()
	l.queue = append(l.queue, o)
	l.mu.Unlock()
	return len(o.head) + len(o.body)
}

func (l *link) flush() { signal(l.wake) }

// reset discards the queue and the numbering, which were meant for an incarnation that is gone. It returns the stream, if any,
// which the caller must reset.
func (l *link) reset() network.Stream {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.first = 0
	l.queue = nil
	l.sent = 0
	l.lastID = 0
	l.signalIfDrained()
	s := l.stream
	l.stream = nil
	return s
}

func (l *link) signalIfDrained() {
	if l.empty != nil && len(l.queue) == 0 {
		close(l.empty)
		l.empty = nil
	}
}

// close shuts down both directions of the link.
func (l *link) close() {
	l.mu.Lock()
	s := l.stream
	l.mu.Unlock()
	if s != nil {
		_ = s.Reset()
	}
	l.in.close()
}

// drain waits until all items are acknowledged. It gives up after a few polls that find no stream, as the peer is probably gone.
func (l *link) drain(ctx context.Context) {
	for misses := 0; ctx.Err() == nil; {
		l.mu.Lock()
		if l.stream == nil {
			misses++
		}
		if len(l.queue) == 0 || misses > 3 {
			l.mu.Unlock()
			return
		}

		if l.empty == nil {
			l.empty = make(chan struct{})
		}
		empty := l.empty
		l.mu.Unlock()

		select {
		case <-empty:
		case <-time.After(100 * time.Millisecond): // check whether the stream still exists
		case <-ctx.Done():
		}
	}
}

// maintain keeps a stream open until the mesh closes. It retries with jittered exponential backoff, which is reset by progress.
func (l *link) maintain() {
	ctx := l.mesh.ctx
	wait := time.Duration(0)
	if l.mesh.hospital.Self < l.party && !l.mesh.hospital.IsConnected(l.party) {
		wait = dialDelay // the other one dials first
	}

	for retry := minBackoff; ; {
		select {
		case <-ctx.Done():
			return
		case <-l.dial:
		case <-time.After(wait):
		}

		before := l.ackCount()
		err := l.runStream(ctx)
		if ctx.Err() != nil {
			return
		}
		l.mesh.hospital.Logger.Debug("link", "hospital", l.mesh.name(l.party), "error", err)

		if l.ackCount() != before {
			retry = minBackoff
		}
		wait = retry/2 + rand.N(retry)
		retry = min(2*retry, maxBackoff)
	}
}

// ackCount returns how many items the peer has acknowledged.
func (l *link) ackCount() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.first
}

// runStream opens one stream, and writes items to it and reads acknowledgements from it until it breaks.
func (l *link) runStream(ctx context.Context) error {
	s, welcome, err := l.open(ctx)
	if err != nil {
		return err
	}
	defer s.Reset()
	if err := l.resume(s, welcome); err != nil {
		return err
	}

	broken := make(chan struct{})
	var readErr error
	go func() {
		defer close(broken)
		readErr = l.readAcknowledgements(s)
		_ = s.Reset()
	}()

	err = l.write(ctx, s, broken)
	_ = s.Reset()
	<-broken

	l.mu.Lock()
	l.stream = nil
	l.mu.Unlock()
	return errors.Join(err, readErr)
}

// open connects and performs the handshake: it sends the Hello and returns the peer's Welcome, which says where to resume.
func (l *link) open(ctx context.Context) (_ network.Stream, welcome frame.Welcome, err error) {
	m := l.mesh
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()

	if err := m.hospital.Connect(ctx, l.party); err != nil {
		return nil, welcome, err
	}
	s, err := m.hospital.NewStream(ctx, l.party, m.protocol)
	if err != nil {
		return nil, welcome, err
	}
	stop := context.AfterFunc(ctx, func() { _ = s.Reset() })
	defer stop()
	defer func() {
		if err != nil {
			_ = s.Reset()
		}
	}()

	if err := frame.Write(s, frame.Hello{Roster: m.hospital.Roster.Settled().Hash(), Incarnation: m.incarnation}.Encode()); err != nil {
		return nil, welcome, err
	}

	data, err := frame.Read(s, 16) // the size of an encoded Welcome
	if err != nil {
		return nil, welcome, err
	}
	if welcome, err = frame.DecodeWelcome(data); err != nil {
		m.refuse(l.party, err.Error())
		return nil, welcome, err
	}

	m.recordIncarnation(l.party, welcome.Incarnation)
	return s, welcome, nil
}

// resume installs a new stream, and rewinds the queue to the first item that the peer lacks.
func (l *link) resume(s network.Stream, w frame.Welcome) error {
	l.mesh.mu.Lock()
	defer l.mesh.mu.Unlock()
	if l.mesh.peerIncarnations[l.party] != w.Incarnation {
		return errors.New("the peer has restarted in the meantime")
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.stream = s
	l.sent = len(l.queue) // any queued item may have arrived over an earlier stream
	err := l.dropAcknowledged(w.Next)
	l.sent = 0
	return err
}

// dropAcknowledged removes the items before next from the queue, and rejects an acknowledgement that goes back or covers unsent
// items. The caller holds l.mu.
func (l *link) dropAcknowledged(next uint64) error {
	if next < l.first || next > l.first+uint64(l.sent) {
		l.mesh.refuse(l.party, "the peer acknowledged a message that was never sent")
		return fmt.Errorf("the peer has acknowledged message %d, and only %d to %d are outstanding", next, l.first, l.first+uint64(l.sent))
	}

	n := int(next - l.first)
	clear(l.queue[:n])
	l.queue = l.queue[n:]
	l.first = next
	l.sent -= n
	l.signalIfDrained()
	return nil
}

func (l *link) readAcknowledgements(s network.Stream) error {
	for {
		var b [8]byte
		if _, err := io.ReadFull(s, b[:]); err != nil {
			return err
		}

		l.mu.Lock()
		if l.stream != s {
			l.mu.Unlock()
			return nil // the link has dropped this stream
		}
		err := l.dropAcknowledged(binary.BigEndian.Uint64(b[:]))
		l.mu.Unlock()
		if err != nil {
			return err
		}
	}
}

// write sends queued items in batches until the stream breaks or ctx ends.
func (l *link) write(ctx context.Context, s network.Stream, broken <-chan struct{}) error {
	var buffer []byte
	for {
		var body []byte
		buffer, body = l.nextBatch(s, buffer[:0])
		for _, data := range [][]byte{buffer, body} {
			if len(data) > 0 {
				if _, err := s.Write(data); err != nil {
					return err
				}
			}
		}

		if len(buffer) > 0 {
			continue
		}
		select {
		case <-l.wake:
		case <-broken:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// nextBatch appends unsent items to buffer until it holds maxBatch bytes. A large body ends the batch, and is returned without
// being copied, to be written after the buffer.
func (l *link) nextBatch(s network.Stream, buffer []byte) (_, body []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.stream == s && l.sent < len(l.queue) && len(buffer) < maxBatch {
		o := l.queue[l.sent]
		l.sent++
		buffer = append(buffer, o.head...)
		if len(o.body) > maxBatch/4 {
			return buffer, o.body
		}
		buffer = append(buffer, o.body...)
	}
	return buffer, nil
}
