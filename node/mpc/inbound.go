package mpc

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/frame"
	"consilium/node/streams"
	"consilium/protocol"
	"consilium/protocol/interactive"
)

const (
	maxBuffered    = 64 << 20 // bytes from one hospital that no program has read yet
	itemOverhead   = 64       // bytes charged for a buffered message beyond its body
	maxPendingRuns = 64       // runs that one hospital has announced and that have not started locally
	maxRuns        = 1024     // runs that one hospital has announced and not ended
	ackBytes       = 64 << 10 // received bytes that trigger an acknowledgement without ackDelay
	ackDelay       = 100 * time.Millisecond
	readBuffer     = 64 << 10
	helloLength    = 40 // bytes of an encoded frame.Hello
)

// inbound is the receiving half of a link. It serves one stream at a time, and a new stream from the same hospital evicts the old.
type inbound struct {
	link *link

	mu       sync.Mutex
	change   *sync.Cond
	stream   network.Stream // the stream being served, or nil
	evicted  bool           // the serving goroutine must give up that stream
	closed   bool
	buffered int // bytes received that no program has read yet

	// Only the goroutine that serves the stream uses these.
	incarnation uint64
	lastID      uint64                  // ID of the last run that the peer has announced
	runs        map[uint64]*computation // by ID; nil once the run has ended locally
	next        atomic.Uint64           // number of items received, and so the sequence number of the next
	unacked     int                     // bytes
	ackSoon     chan struct{}           // requests a delayed acknowledgement
	ackNow      chan struct{}           // requests an immediate one
}

func newInbound(l *link) *inbound {
	in := &inbound{link: l, ackSoon: make(chan struct{}, 1), ackNow: make(chan struct{}, 1)}
	in.change = sync.NewCond(&in.mu)
	return in
}

// serve is the handler of incoming streams. It checks that the peer is a member with the same roster, and hands the stream to that
// member's link.
func (m *Mesh) serve(s network.Stream, from streams.Caller) {
	defer s.Reset()
	party := from.Party

	_ = s.SetDeadline(time.Now().Add(helloTimeout))
	data, err := frame.Read(s, helloLength)
	if err != nil {
		return
	}
	hello, err := frame.DecodeHello(data)
	if err != nil {
		m.refuse(party, err.Error())
		return
	}
	if hello.Roster != m.hospital.Roster.Settled().Hash() {
		m.refuse(party, "it has a different roster: compare roster.toml with theirs")
		return
	}

	done := make(chan struct{})
	m.spawn(func() { <-done }) // makes Close wait for this handler
	defer close(done)

	in := m.links[party].in
	if in.attach(s) {
		err := in.serve(s, hello.Incarnation)
		in.detach()
		in.reportMalformed(err)
	}
}

// reportMalformed acts on a *frame.FormError: it logs the refusal and fails the runs with that hospital, which would otherwise wait
// forever. Other errors are broken streams, which the sender reopens.
func (in *inbound) reportMalformed(err error) {
	m := in.link.mesh
	var form *frame.FormError
	if !errors.As(err, &form) {
		return
	}

	m.refuse(in.link.party, form.Why)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.open {
		c.peerGarbled(in.link.party, form.Why)
	}
}

// attach evicts the current stream, waits until its goroutine has detached, and installs s. It returns false if the link is closed.
func (in *inbound) attach(s network.Stream) bool {
	in.evict()

	in.mu.Lock()
	defer in.mu.Unlock()
	for in.stream != nil && !in.closed {
		in.change.Wait()
	}
	if in.closed {
		return false
	}
	in.stream = s
	in.evicted = false
	return true
}

// evict resets the current stream and wakes its goroutine, which may be blocked in reserve.
func (in *inbound) evict() {
	in.mu.Lock()
	s := in.stream
	in.evicted = true
	in.change.Broadcast()
	in.mu.Unlock()
	if s != nil {
		_ = s.Reset()
	}
}

func (in *inbound) detach() {
	in.mu.Lock()
	in.stream = nil
	in.change.Broadcast()
	in.mu.Unlock()
}

// close stops serving permanently.
func (in *inbound) close() {
	in.mu.Lock()
	in.closed = true
	in.mu.Unlock()
	in.evict()
}

// reserve charges a message to the buffer, blocking while that is full. Nothing is read from the stream meanwhile, which gives the
// sender back-pressure. It returns false if the stream was evicted; the caller must release the bytes in either case.
func (in *inbound) reserve(bytes int) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	for in.buffered >= maxBuffered && !in.evicted {
		in.change.Wait()
	}
	in.buffered += bytes
	return !in.evicted
}

func (in *inbound) release(bytes int) {
	in.mu.Lock()
	if in.buffered >= maxBuffered {
		in.change.Broadcast()
	}
	in.buffered -= bytes
	in.mu.Unlock()
}

// serve sends the Welcome, which tells the sender where to resume, and reads items until the stream breaks. A new incarnation of
// the sender starts again at item 0.
func (in *inbound) serve(s network.Stream, incarnation uint64) error {
	m := in.link.mesh
	if incarnation != in.incarnation {
		in.incarnation = incarnation
		in.lastID = 0
		in.runs = map[uint64]*computation{}
		in.next.Store(0)
	}

	m.recordIncarnation(in.link.party, incarnation)
	if err := frame.Write(s, frame.Welcome{Incarnation: m.incarnation, Next: in.next.Load()}.Encode()); err != nil {
		return err
	}
	_ = s.SetDeadline(time.Time{})

	done := make(chan struct{})
	acker := make(chan struct{})
	go func() {
		defer close(acker)
		in.acknowledge(s, done)
	}()

	err := in.read(bufio.NewReaderSize(s, readBuffer))
	_ = s.Reset()
	close(done)
	<-acker
	return err
}

var errSuperseded = errors.New("another stream took over")

// read dispatches items and schedules their acknowledgement. An End is acknowledged at once, since its sender may be waiting to
// close.
func (in *inbound) read(r *bufio.Reader) error {
	for {
		i, err := frame.ReadItem(r)
		if err != nil {
			return err
		}
		if err := in.dispatch(i); err != nil {
			return err
		}

		in.next.Add(1)
		in.unacked += 8 + len(i.Body) // so that empty items are acknowledged, too
		if i.Kind == frame.End || in.unacked >= ackBytes {
			in.unacked = 0
			signal(in.ackNow)
		} else {
			signal(in.ackSoon)
		}
	}
}

// dispatch passes an item to its run. Messages of a run that has ended locally are dropped.
func (in *inbound) dispatch(i frame.Item) error {
	if i.Kind == frame.Begin {
		return in.begin(i)
	}

	c, known := in.runs[i.ID]
	if !known {
		return &frame.FormError{Why: fmt.Sprintf("an item of computation %d, which has not begun or has ended", i.ID)}
	}

	party := in.link.party
	if i.Kind == frame.End {
		delete(in.runs, i.ID)
		if c != nil {
			c.peerEnded(party, i.Ending)
		}
		return nil
	}
	if c == nil {
		return nil
	}

	size := itemOverhead + len(i.Body)
	if !in.reserve(size) {
		in.release(size)
		return errSuperseded
	}
	if !c.deliver(interactive.Message{Party: int(party), Depth: i.Depth, Body: i.Body}) {
		in.release(size)
		in.runs[i.ID] = nil
	}
	return nil
}

// begin handles a Begin item, which binds the link's next ID to a run.
func (in *inbound) begin(i frame.Item) error {
	if i.ID != in.lastID+1 {
		return &frame.FormError{Why: fmt.Sprintf("computation %d begins after %d", i.ID, in.lastID)}
	}
	if len(in.runs) >= maxRuns { // including those that have ended locally
		return &frame.FormError{Why: fmt.Sprintf("it has begun %d computations that it has not ended", maxRuns+1)}
	}

	c, err := in.link.mesh.findOrCreateRun(in.link.party, runKey{i.Name, i.Incarnations, i.Run})
	if err != nil {
		return err
	}
	in.lastID++
	in.runs[i.ID] = c
	return nil
}

// acknowledge sends cumulative acknowledgements, the number of items received, until done is closed.
func (in *inbound) acknowledge(s network.Stream, done <-chan struct{}) {
	for {
		select {
		case <-in.ackNow:
		case <-in.ackSoon:
			select {
			case <-in.ackNow:
			case <-time.After(ackDelay):
			case <-done:
				return
			}
		case <-done:
			return
		}

		if _, err := s.Write(binary.BigEndian.AppendUint64(nil, in.next.Load())); err != nil {
			return
		}
	}
}

// findOrCreateRun returns the run that a party has announced, creating a pending one if it has not started locally. It returns nil
// if the run has already ended locally.
func (m *Mesh) findOrCreateRun(party protocol.Party, key runKey) (*computation, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	pending := 0
	for _, c := range m.open {
		switch {
		case !c.pendingFrom(party):
		case c.key.incarnations != key.incarnations:
			m.drop(c) // the party has seen a restart since, and will never continue that run
		default:
			pending++
		}
	}

	c := m.open[key]
	if c == nil {
		if last := m.runs[key.name]; last.incarnations == key.incarnations && key.run <= last.run {
			return nil, nil
		}
		if pending >= maxPendingRuns {
			m.refuse(party, "computations that were not begun here")
			return nil, fmt.Errorf("%d computations of %s were not begun here", pending, m.name(party))
		}
		c = newComputation(m, key)
		m.open[key] = c
	}

	c.peerStarted(party)
	return c, nil
}
