package interactive

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

// Channel is a program's connection to the other parties.
type Channel struct {
	self    int
	parties int
	inbox   [][]Message // by sender
	outbox  []Message
	awaited int
	depth   int
	wait    func(party int) bool // suspends the program until that party's next message; false after Machine.Stop
	stopped bool
}

// Self returns this party's number, in 1…n.
func (c *Channel) Self() int { return c.self }

// Parties returns n, the number of parties.
func (c *Channel) Parties() int { return c.parties }

// Depth returns the number of communication rounds so far: the length of the longest causal chain of messages.
func (c *Channel) Depth() int { return c.depth }

// Send queues body for a party without blocking. The caller must not modify body afterwards.
func (c *Channel) Send(party int, body []byte) {
	if party < 1 || party > c.parties || party == c.self {
		panic(fmt.Sprintf("interactive: party %d sends to %d of %d", c.self, party, c.parties))
	}
	c.outbox = append(c.outbox, Message{Party: party, Depth: c.depth + 1, Body: body})
}

// Receive waits for the next message of a party. Its only error is ErrStopped.
func (c *Channel) Receive(party int) ([]byte, error) {
	if party < 1 || party > c.parties || party == c.self {
		panic(fmt.Sprintf("interactive: party %d receives from %d of %d", c.self, party, c.parties))
	}

	for len(c.inbox[party]) == 0 {
		if c.stopped || !c.wait(party) {
			c.stopped = true
			return nil, ErrStopped
		}
	}

	m := c.inbox[party][0]
	// Clear the entry, or the slice's array would keep the body alive.
	c.inbox[party][0] = Message{}
	c.inbox[party] = c.inbox[party][1:]
	c.depth = max(c.depth, m.Depth)
	return m.Body, nil
}

// Exchange sends to[j] to every other party j, and returns what each of them sent. Both slices are indexed by party, with 0 unused,
// and this party's own entry is returned unchanged.
func (c *Channel) Exchange(to [][]byte) ([][]byte, error) {
	for party := 1; party <= c.parties; party++ {
		if party != c.self {
			c.Send(party, to[party])
		}
	}

	from := make([][]byte, c.parties+1)
	from[c.self] = to[c.self]
	for party := 1; party <= c.parties; party++ {
		if party == c.self {
			continue
		}
		body, err := c.Receive(party)
		if err != nil {
			return nil, err
		}
		from[party] = body
	}
	return from, nil
}

// Tell sends the same body to every party, and returns what each sent, by party. It does not detect equivocation; Broadcast does.
func (c *Channel) Tell(body []byte) ([][]byte, error) {
	return c.Exchange(slices.Repeat([][]byte{body}, c.parties+1))
}

// DifferentError is the error for a mismatched echo in Broadcast. Either some sender equivocated or the reporting party is
// malicious, and since it cannot be known which, the computation aborts.
type DifferentError struct {
	Party int // whose echo differed
}

func (e *DifferentError) Error() string {
	return fmt.Sprintf("party %d was told something else in a broadcast", e.Party)
}

// Broadcast is an echo broadcast with abort (Goldwasser and Lindell, "Secure Multi-Party Computation without Agreement", 2005):
// after Tell, the parties exchange a hash of everything that they received. All honest parties for which it succeeds hold the same
// messages.
func (c *Channel) Broadcast(body []byte) ([][]byte, error) {
	received, err := c.Tell(body)
	if err != nil {
		return nil, err
	}

	digest := digestOf(received)
	echoes, err := c.Tell(digest)
	if err != nil {
		return nil, err
	}

	for party := 1; party <= c.parties; party++ {
		if string(echoes[party]) != string(digest) {
			return nil, &DifferentError{Party: party}
		}
	}
	return received, nil
}

func digestOf(bodies [][]byte) []byte {
	h := sha256.New()
	h.Write([]byte("consilium/interactive/broadcast/1"))
	for _, body := range bodies[1:] {
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(body))))
		h.Write(body)
	}
	return h.Sum(nil)
}
