package interactivetest

import (
	"errors"
	"fmt"
	"math/rand/v2"

	"consilium/protocol/interactive"
)

// ErrHung is the error of a party that is still waiting when no message is left.
var ErrHung = errors.New("waits for a message that never comes")

// Options control the delivery. The zero value delivers everything, in an order drawn from seed 0.
type Options struct {
	Seed uint64
	// Tamper is called for every message on delivery, with its sequence number on that link from 0, and returns what arrives. nil
	// changes nothing.
	Tamper func(from, to, number int, body []byte) (arrives []byte, delivered bool)
	// Crash stops a party before it takes its message number Crash[party] (from 1).
	Crash map[int]int
}

// Report describes a finished run.
type Report struct {
	Errors   []error // by party, 0 unused; nil if the program succeeded
	Sent     []int   // bytes by party
	Messages []int
	Rounds   int // the longest chain of messages
}

// Err returns the error of the first party that failed, or nil.
func (r Report) Err() error {
	for party, err := range r.Errors {
		if err != nil {
			return fmt.Errorf("party %d: %w", party, err)
		}
	}
	return nil
}

// link is the FIFO channel from one party to another.
type link struct {
	from   int
	to     int
	queue  []interactive.Message
	number int
}

// runState is the state of a run. Slices are by party, and 0 is unused.
type runState struct {
	o        Options
	report   Report
	machines []*interactive.Machine
	done     []bool
	received []int // number of messages
	links    map[[2]int]*link
	busy     []*link // links with messages to deliver
}

// Run runs one program per party, programs[0] being party 1's. It ends when no party waits, or no message is left.
func Run(o Options, programs ...interactive.Program) Report {
	n := len(programs)
	r := runState{
		o:        o,
		report:   Report{Errors: make([]error, n+1), Sent: make([]int, n+1), Messages: make([]int, n+1)},
		machines: make([]*interactive.Machine, n+1),
		done:     make([]bool, n+1),
		received: make([]int, n+1),
		links:    map[[2]int]*link{},
	}

	for party := 1; party <= n; party++ {
		m, err := interactive.New(party, n, programs[party-1])
		if err != nil {
			panic(err) // parties count from 1 here
		}
		r.machines[party] = m
		defer m.Stop()
	}

	for party := 1; party <= n; party++ {
		r.apply(party, r.machines[party].Start())
	}
	random := rand.New(rand.NewPCG(o.Seed, 0))
	for len(r.busy) > 0 {
		r.deliver(random.IntN(len(r.busy)))
	}

	for party := 1; party <= n; party++ {
		if !r.done[party] {
			r.report.Errors[party] = ErrHung
		}
		r.report.Rounds = max(r.report.Rounds, r.machines[party].Depth())
	}
	return r.report
}

// apply carries out the effects of a party's step.
func (r *runState) apply(party int, e interactive.Effects) {
	for _, m := range e.Send {
		r.report.Sent[party] += len(m.Body)
		r.report.Messages[party]++
		key := [2]int{party, m.Party}
		l := r.links[key]
		if l == nil {
			l = &link{from: party, to: m.Party}
			r.links[key] = l
		}

		if len(l.queue) == 0 {
			r.busy = append(r.busy, l)
		}
		l.queue = append(l.queue, m)
	}

	if e.Done {
		r.done[party] = true
		r.report.Errors[party] = e.Err
	}
}

// deliver delivers the next message of a link.
func (r *runState) deliver(i int) {
	l := r.busy[i]
	m := l.queue[0]
	l.queue = l.queue[1:]
	if len(l.queue) == 0 {
		r.busy[i] = r.busy[len(r.busy)-1]
		r.busy = r.busy[:len(r.busy)-1]
	}

	r.received[l.to]++
	if at := r.o.Crash[l.to]; at > 0 && r.received[l.to] >= at {
		return
	}

	body := m.Body
	delivered := true
	if r.o.Tamper != nil {
		body, delivered = r.o.Tamper(l.from, l.to, l.number, m.Body)
	}
	l.number++
	if !delivered {
		return
	}

	e, err := r.machines[l.to].Receive(interactive.Message{Party: l.from, Depth: m.Depth, Body: body})
	if err != nil {
		panic(err) // from and to are parties
	}
	r.apply(l.to, e)
}
