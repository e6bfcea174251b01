package protocoltest

import (
	"slices"
	"sort"

	"consilium/protocol"
)

// event is an action scheduled at a point in virtual time.
type event struct {
	at   int64
	what string
	to   protocol.Party
	id   [32]byte // of what is delivered, for the trace
	do   func() error
	next *event // of the same millisecond
}

// queue orders events by their time, and those of one millisecond as they were scheduled. A large federation has thousands in a
// millisecond, which a heap would have to compare. The earliest instant is the last element.
type queue []instant

// instant is the linked list of the events of one millisecond.
type instant struct {
	at          int64
	first, last *event
}

func (q *queue) push(e *event) {
	instants := *q
	i := sort.Search(len(instants), func(i int) bool { return instants[i].at <= e.at })
	if i == len(instants) || instants[i].at != e.at {
		*q = slices.Insert(instants, i, instant{e.at, e, e})
		return
	}

	instants[i].last.next = e
	instants[i].last = e
}

// pop removes the next event. The queue must not be empty.
func (q *queue) pop() *event {
	end := len(*q) - 1
	earliest := &(*q)[end]
	e := earliest.first

	earliest.first = e.next
	if e.next == nil {
		*q = slices.Delete(*q, end, end+1)
	}
	return e
}

// after schedules do to run after delay milliseconds. what, to and id go into the trace.
func (s *sim) after(delay int64, what string, to protocol.Party, id [32]byte, do func() error) {
	s.queue.push(&event{at: s.now + delay, what: what, to: to, id: id, do: do})
}
