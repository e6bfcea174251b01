package keygen

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"consilium/protocol/interactive"
)

// CheatError identifies a party that deviated in a broadcast, or that sent this party a malformed message.
type CheatError struct {
	Party int
	Step  string
	Why   string
}

func (e *CheatError) Error() string {
	return fmt.Sprintf("party %d deviated from the ceremony (%s): %s", e.Party, e.Step, e.Why)
}

// DisputeError names two parties of which one deviated: By claims that Accused sent it a wrong private message. The other parties
// cannot tell which of the two is malicious.
type DisputeError struct {
	Step    string
	By      int
	Accused int
}

func (e *DisputeError) Error() string {
	return fmt.Sprintf("party %d says that party %d sent it something wrong (%s): one of the two deviated", e.By, e.Accused, e.Step)
}

// Frame types, the first byte of every message.
const (
	frameData = iota
	frameAccuse
)

// echoBroadcast is a channel that detects equivocation. Every message carries the sender's hash of all earlier broadcasts, so
// parties that received different broadcasts notice it with the next message. Any message may instead be an accusation, which
// aborts the ceremony.
type echoBroadcast struct {
	channel    *interactive.Channel
	session    []byte            // session identifier
	transcript [sha256.Size]byte // hash of all broadcasts so far
	step       string
	tamper     func(step string, body []byte) []byte // for tests: alters what this party sends
}

func newEchoBroadcast(c *interactive.Channel) *echoBroadcast {
	return &echoBroadcast{channel: c, transcript: sha256.Sum256([]byte("consilium/keygen/1/transcript"))}
}

func (t *echoBroadcast) self() int    { return t.channel.Self() }
func (t *echoBroadcast) parties() int { return t.channel.Parties() }

// exchange sends to[j] privately to each party j, and returns the received messages by sender.
func (t *echoBroadcast) exchange(to [][]byte) ([][]byte, error) {
	framed := make([][]byte, len(to))
	for party := 1; party < len(to); party++ {
		framed[party] = t.frame(to[party])
	}
	from, err := t.channel.Exchange(framed)
	if err != nil {
		return nil, err
	}
	return from, t.unframe(from)
}

// broadcast sends body to all parties, returns all parties' bodies, and adds them to the transcript.
func (t *echoBroadcast) broadcast(body []byte) ([][]byte, error) {
	from, err := t.channel.Tell(t.frame(body))
	if err != nil {
		return nil, err
	}
	if err := t.unframe(from); err != nil {
		return nil, err
	}

	h := sha256.New()
	h.Write(t.transcript[:])
	h.Write(lengthPrefixed([]byte(t.step)))
	for _, b := range from[1:] {
		h.Write(lengthPrefixed(b))
	}
	h.Sum(t.transcript[:0])
	return from, nil
}

func (t *echoBroadcast) frame(body []byte) []byte {
	if t.tamper != nil {
		body = t.tamper(t.step, body)
	}
	return append(append([]byte{frameData}, t.transcript[:]...), body...)
}

// unframe checks the frames against this party's transcript and strips them in place.
func (t *echoBroadcast) unframe(from [][]byte) error {
	for party := 1; party < len(from); party++ {
		body := from[party]
		if len(body) == 2 && body[0] == frameAccuse {
			return &DisputeError{Step: t.step, By: party, Accused: int(body[1])}
		}
		if len(body) < 1+len(t.transcript) || body[0] != frameData {
			return t.accuse(party, "a message without form")
		}
		if string(body[1:1+len(t.transcript)]) != string(t.transcript[:]) {
			return &interactive.DifferentError{Party: party}
		}
		from[party] = body[1+len(t.transcript):]
	}
	return nil
}

// accuse announces that a party has sent a malformed message, and returns the error that aborts the ceremony.
func (t *echoBroadcast) accuse(party int, why string) error {
	for other := 1; other <= t.parties(); other++ {
		if other != t.self() {
			t.channel.Send(other, []byte{frameAccuse, byte(party)})
		}
	}
	return &CheatError{Party: party, Step: t.step, Why: why}
}

// commitAndReveal broadcasts a commitment and then body, so that no party sees another's body before its own is fixed.
func (t *echoBroadcast) commitAndReveal(body []byte) ([][]byte, error) {
	before := t.transcript
	commitment := func(party int, body []byte) []byte {
		h := sha256.New()
		h.Write(before[:])
		h.Write([]byte{byte(party)})
		h.Write(body)
		return h.Sum(nil)
	}

	if t.tamper != nil {
		body = t.tamper(t.step+", before the commitment", body)
	}
	commitments, err := t.broadcast(commitment(t.self(), body))
	if err != nil {
		return nil, err
	}

	bodies, err := t.broadcast(body)
	if err != nil {
		return nil, err
	}

	for party := 1; party <= t.parties(); party++ {
		if string(commitment(party, bodies[party])) != string(commitments[party]) {
			return nil, &CheatError{party, t.step, "it reveals something else than it has committed to"}
		}
	}
	return bodies, nil
}

// lengthPrefixed returns b preceded by its length.
func lengthPrefixed(b []byte) []byte {
	return append(binary.BigEndian.AppendUint64(nil, uint64(len(b))), b...)
}
