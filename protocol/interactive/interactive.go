package interactive

import (
	"errors"
	"fmt"
	"iter"
)

// ErrStopped is returned by a Channel once its machine has been stopped. The program must then return.
var ErrStopped = errors.New("the computation was stopped")

// Program is one party's side of a protocol. It must communicate only through its channel, take its randomness from a source that
// it was constructed with, and return any error of the channel. It may use goroutines between two calls of the channel.
type Program func(*Channel) error

// Message is a message to or from one other party.
type Message struct {
	Party int // the other end, 1…n
	Depth int // length of the longest causal chain that ends with this message
	Body  []byte
}

// Effects are the results of a step. The caller must send the messages, in order for each party. Done is set once, when the program
// returns Err.
type Effects struct {
	Send []Message
	Done bool
	Err  error
}

// Machine runs one party's program. It is not safe for concurrent use.
type Machine struct {
	channel *Channel
	resume  func() (int, bool)
	stop    func()
	err     error
	started bool
	done    bool
}

// New returns the machine of party self among parties 1…n. The program does not run until Start.
func New(self, parties int, program Program) (*Machine, error) {
	if parties < 1 || self < 1 || self > parties {
		return nil, fmt.Errorf("party %d of %d: parties count from 1", self, parties)
	}

	m := &Machine{channel: &Channel{self: self, parties: parties, inbox: make([][]Message, parties+1)}}
	// iter.Pull runs the program as a coroutine. Channel.Receive suspends it by yielding the party that it waits for.
	m.resume, m.stop = iter.Pull(func(yield func(int) bool) {
		m.channel.wait = yield
		m.err = program(m.channel)
	})
	return m, nil
}

// Start runs the program up to the first message that it waits for.
func (m *Machine) Start() Effects {
	if m.started {
		return Effects{}
	}
	m.started = true
	return m.run()
}

// Receive delivers a message, and resumes the program if it was waiting for that sender. A message from an unknown party is an
// error and changes nothing. Messages are buffered before Start, and dropped after the program has returned.
func (m *Machine) Receive(msg Message) (Effects, error) {
	c := m.channel
	if msg.Party < 1 || msg.Party > c.parties || msg.Party == c.self {
		return Effects{}, fmt.Errorf("message from party %d: the others of %d are meant", msg.Party, c.parties)
	}
	if m.done {
		return Effects{}, nil
	}

	c.inbox[msg.Party] = append(c.inbox[msg.Party], msg)
	if !m.started || c.awaited != msg.Party {
		return Effects{}, nil
	}
	return m.run(), nil
}

// Awaits returns the party whose message the program is waiting for, or 0.
func (m *Machine) Awaits() int {
	return m.channel.awaited
}

// Depth returns the number of communication rounds so far, as Channel.Depth does.
func (m *Machine) Depth() int {
	return m.channel.depth
}

// Stop ends the program by making its channel return ErrStopped. It must be called on every machine to release the coroutine, and
// does nothing after Done.
func (m *Machine) Stop() {
	m.channel.stopped = true
	m.stop()
	m.done = true
}

// run resumes the program until it blocks in Receive or returns.
func (m *Machine) run() Effects {
	awaited, running := m.resume()
	m.channel.awaited = awaited
	e := Effects{Send: m.channel.outbox}
	m.channel.outbox = nil

	if !running {
		m.done = true
		e.Done = true
		e.Err = m.err
	}
	return e
}
