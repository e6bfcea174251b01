package mpc

import (
	"context"
	"errors"
	"sync"
	"time"

	"consilium/node/frame"
	"consilium/protocol"
	"consilium/protocol/interactive"
)

// computation is the local state of one run of a program. It exists from the moment that any party starts the run until the run
// ends locally, so it can buffer messages that arrive before the local start.
type computation struct {
	mesh   *Mesh
	key    runKey
	report Report        // written only by the goroutine in Compute
	waited time.Duration // time spent blocked on messages; likewise
	wake   chan struct{} // signalled when the awaited message arrives or err is set

	mu        sync.Mutex
	inbox     [][]interactive.Message // by party
	startedBy []bool                  // by party: it has announced the run
	endings   []uint64                // by party: its encodeEnding plus 1; 0 while it runs
	ids       []uint64                // by party: the run's ID on that link; 0 if nothing may be sent
	started   bool                    // Compute has started the run locally
	closed    bool                    // the run has ended locally, and further messages are dropped
	awaits    int                     // the party whose message the program waits for, or 0
	since     time.Time
	err       error // why the run cannot continue
}

func newComputation(m *Mesh, key runKey) *computation {
	size := len(m.links)
	return &computation{
		mesh:      m,
		key:       key,
		wake:      make(chan struct{}, 1),
		inbox:     make([][]interactive.Message, size),
		startedBy: make([]bool, size),
		endings:   make([]uint64, size),
		ids:       make([]uint64, size),
	}
}

// run drives the state machine to its end: it sends the output of each step, and feeds in the message that the step awaits.
func (c *computation) run(ctx context.Context, machine *interactive.Machine) error {
	for e := machine.Start(); ; {
		c.send(e.Send)
		if e.Done {
			return e.Err
		}

		message, err := c.receive(ctx, machine.Awaits())
		if err != nil {
			return err
		}
		if e, err = machine.Receive(message); err != nil {
			return err
		}
	}
}

// send queues messages on their links and then flushes each link once, so that the messages of a step share a write.
func (c *computation) send(messages []interactive.Message) {
	c.mu.Lock()
	defer c.mu.Unlock()

	var touched protocol.Set
	for _, message := range messages {
		party := protocol.Party(message.Party)
		if c.ids[party] == 0 {
			continue // that party has finished its part and restarted since
		}

		i := frame.Item{
			Kind:  frame.Message,
			ID:    c.ids[party],
			Depth: message.Depth,
			Body:  message.Body,
		}
		c.report.Messages++
		c.report.BytesSent += int64(c.mesh.links[party].enqueue(i))
		touched.Add(party)
	}

	for _, party := range touched.Parties() {
		c.mesh.links[party].flush()
	}
}

// receive blocks until the next message of a party arrives, the run fails, or ctx ends.
func (c *computation) receive(ctx context.Context, party int) (interactive.Message, error) {
	for {
		message, err, ok := c.tryReceive(party)
		if ok || err != nil {
			return message, err
		}

		select {
		case <-c.wake:
		case <-ctx.Done():
			return interactive.Message{}, ctx.Err()
		}
	}
}

// tryReceive pops the next message of a party and releases its buffer space. If there is none, it records that the program waits
// for that party, and returns the run's error, if any.
func (c *computation) tryReceive(party int) (message interactive.Message, err error, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if queue := c.inbox[party]; c.err == nil && len(queue) > 0 {
		message = queue[0]
		queue[0] = interactive.Message{}
		c.inbox[party] = queue[1:]
		if c.awaits != 0 {
			c.awaits = 0
			c.waited += time.Since(c.since)
		}
		c.report.BytesReceived += int64(len(message.Body))
		c.mesh.links[party].in.release(itemOverhead + len(message.Body))
		return message, nil, true
	}

	if c.err == nil && c.endings[party] != 0 {
		c.err = c.mesh.endingError(protocol.Party(party), c.endings[party]-1)
	}

	if c.awaits == 0 {
		c.awaits = party
		c.since = time.Now()
	}
	return message, c.err, false
}

// endingError returns the error for a message that will never come, because the party's part has ended with the given code.
func (m *Mesh) endingError(party protocol.Party, ending uint64) error {
	// The codes are those of encodeEnding.
	if ending > 1 && ending-1 < uint64(len(m.links)) {
		restarted := protocol.Party(ending - 1)
		return &RestartedError{restarted, m.name(restarted)}
	}
	return &EndedError{party, m.name(party), ending == 0}
}

// encodeEnding returns the code with which a party reports the end of its part: 0 for success, 1 for a failure, and 1+p if it
// stopped because party p restarted. The last lets all parties blame the same restart.
func encodeEnding(err error) uint64 {
	restarted := (*RestartedError)(nil)
	switch {
	case err == nil:
		return 0
	case errors.As(err, &restarted):
		return 1 + uint64(restarted.Party)
	default:
		return 1
	}
}

// deliver queues a message for the program. It returns false if the run has already ended locally.
func (c *computation) deliver(m interactive.Message) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.inbox[m.Party] = append(c.inbox[m.Party], m)
	c.wakeFor(protocol.Party(m.Party))
	return true
}

// wakeFor wakes the program if it waits for that party. The caller holds c.mu.
func (c *computation) wakeFor(party protocol.Party) {
	if c.awaits == int(party) {
		signal(c.wake)
	}
}

// peerEnded records that a party's part has ended. Links are ordered, so all of that party's messages have been delivered.
func (c *computation) peerEnded(party protocol.Party, ending uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endings[party] = ending + 1
	c.wakeFor(party)
}

// peerRestarted handles a new incarnation of a party. A pending run that the old one announced is discarded, and a started run
// fails unless the party had finished its part. The caller holds mesh.mu.
func (c *computation) peerRestarted(party protocol.Party) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case !c.started && c.startedBy[party]:
		delete(c.mesh.open, c.key) // no party can start this run any more
		c.dropLocked()
	case c.started:
		c.ids[party] = 0 // the ID was valid only for the old incarnation
		// endings holds encodeEnding plus 1, so 1 is success.
		if c.endings[party] == 1 {
			return // its part had finished
		}
		c.failLocked(&RestartedError{party, c.mesh.name(party)})
	}
}

// peerGarbled fails a started run because a party that is still in it has sent a malformed item.
func (c *computation) peerGarbled(party protocol.Party, why string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.started && c.endings[party] == 0 {
		c.failLocked(&GarbledError{party, c.mesh.name(party), why})
	}
}

func (c *computation) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failLocked(err)
}

// failLocked records the run's first error and wakes the program. The caller holds c.mu.
func (c *computation) failLocked(err error) {
	if c.err == nil {
		c.err = err
	}
	signal(c.wake)
}

// drop closes the run, discards its unread messages and releases their buffer space.
func (c *computation) drop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dropLocked()
}

func (c *computation) dropLocked() {
	c.closed = true
	for party, queue := range c.inbox {
		held := 0
		for _, m := range queue {
			held += itemOverhead + len(m.Body)
		}
		if held > 0 {
			c.mesh.links[party].in.release(held)
		}
		c.inbox[party] = nil
	}
}

func (c *computation) peerStarted(party protocol.Party) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.startedBy[party] = true
}

func (c *computation) isStarted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.started
}

// pendingFrom reports whether a party has announced the run while it has not started locally.
func (c *computation) pendingFrom(party protocol.Party) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.started && c.startedBy[party]
}

// awaited returns the party that the program waits for, or 0, and when the wait began.
func (c *computation) awaited() (protocol.Party, time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return protocol.Party(c.awaits), c.since
}
