package standing

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"consilium/protocol"
	"consilium/testnet/rig"
)

// Pace says how long the nodes are held at each gate of a round.
type Pace string

// The paces, from slow to fast.
const (
	Stepwise Pace = "step" // until [Console.Step]
	Slow     Pace = "slow"
	Normal   Pace = "normal"
	Full     Pace = "full" // not at all
)

// Paces lists them in that order.
var Paces = []Pace{Stepwise, Slow, Normal, Full}

var gateDelays = map[Pace]time.Duration{Slow: 1500 * time.Millisecond, Normal: 300 * time.Millisecond}

// gossipFlush is how long an aimed fault waits for the node's earlier posts to leave. Pubsub does not report when it has written them.
const gossipFlush = 100 * time.Millisecond

// slowMotion is the name of the study that people watch. It runs at pace Normal and any other at Full, until somebody chooses one.
const slowMotion = "slow-motion"

// Gate is a point at which nodes ask for permission to continue. Phase Describe stands for the start of the round.
type Gate struct {
	Round uint64
	Phase protocol.Phase
}

func gateAt(p rig.Position) Gate {
	if p.Phase == nil {
		return Gate{p.Round, protocol.Describe}
	}
	return Gate{p.Round, *p.Phase}
}

func (g Gate) compare(other Gate) int {
	return cmp.Or(cmp.Compare(g.Round, other.Round), cmp.Compare(g.Phase, other.Phase))
}

// pacer opens the gates of a study one after the other, each for all nodes at once. A gate stays open, so only the leading nodes
// ever wait. One that returns from a fault passes freely until it has caught up; were it delayed too, it would never do so.
type pacer struct {
	watched string // the name of a study that is paced like slowMotion, or ""; set before any node starts
	changed func() // called without the lock, when the pace or the waiting nodes have changed

	mu     sync.Mutex
	chosen Pace      // empty until somebody chooses one
	study  rig.Study // that the latest request was about
	opened *Gate     // the latest open gate of that study, or nil
	held   []request
	timer  *time.Timer // runs while nodes are held at a timed pace

	injecting int // faults that are being injected; no node passes a gate meanwhile
}

// request is a node's wish to pass a gate.
type request struct {
	from    *Resident
	gate    Gate
	release func()

	// takeFault disarms the fault that is aimed at the node at this gate, and returns a function that injects it, or nil. It is called
	// under the pacer's lock.
	takeFault func() (inject func())
}

// update applies a change under the lock, and then releases the nodes that may pass.
func (p *pacer) update(change func()) {
	p.mu.Lock()
	change()
	// At full speed, every gate at which a node waits opens at once.
	for p.pace() == Full && len(p.held) > 0 && p.openNext() {
	}

	p.held = slices.DeleteFunc(p.held, p.startFault)

	var released []request
	p.held = slices.DeleteFunc(p.held, func(r request) bool {
		passes := p.injecting == 0 && p.isOpen(r.gate)
		if passes {
			released = append(released, r)
		}
		return passes
	})
	p.schedule()
	p.mu.Unlock()

	for _, r := range released {
		r.release()
	}
	p.changed()
}

// startFault begins to inject the fault that is aimed at a request, and reports whether there is one. The node is released afterwards.
// Only the latest open gate counts: at an earlier one the others have moved on, and would see the fault in another phase or round.
func (p *pacer) startFault(r request) bool {
	if p.opened == nil || r.gate != *p.opened {
		return false
	}
	inject := r.takeFault()
	if inject == nil {
		return false
	}

	p.injecting++
	time.AfterFunc(gossipFlush, func() {
		inject()
		r.release()
		p.update(func() { p.injecting-- })
	})
	return true
}

func (p *pacer) isOpen(g Gate) bool { return p.opened != nil && g.compare(*p.opened) <= 0 }

// nextGate returns the earliest closed gate at which a node waits.
func (p *pacer) nextGate() (next Gate, found bool) {
	for _, r := range p.held {
		if !p.isOpen(r.gate) && (!found || r.gate.compare(next) < 0) {
			next = r.gate
			found = true
		}
	}
	return next, found
}

// openNext opens that gate, and reports whether there was one.
func (p *pacer) openNext() bool {
	next, found := p.nextGate()
	if found {
		p.opened = &next
		p.stopTimer()
	}
	return found
}

// schedule starts the timer of the next gate when the first node waits there.
func (p *pacer) schedule() {
	next, found := p.nextGate()
	delay := gateDelays[p.pace()]
	if !found || delay == 0 || p.timer != nil {
		return
	}
	if next.Phase == protocol.Describe { // people read the outcome of the round before
		delay *= 2
	}

	var timer *time.Timer
	timer = time.AfterFunc(delay, func() {
		p.update(func() {
			if p.timer == timer { // else it was stopped too late
				p.timer = nil
				p.openNext()
			}
		})
	})
	p.timer = timer
}

func (p *pacer) stopTimer() {
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
}

func (p *pacer) pace() Pace {
	isWatched := p.study.Name == slowMotion || p.watched != "" && p.study.Name == p.watched
	if p.chosen == "" && isWatched {
		return Normal
	}
	return cmp.Or(p.chosen, Full)
}

// request holds a node until its gate opens.
func (p *pacer) request(study rig.Study, r request) {
	p.update(func() {
		if study != p.study { // its rounds count from 0 again
			p.study = study
			p.opened = nil
		}
		p.held = append(p.held, r)
	})
}

// forget drops the requests of a node whose process has ended.
func (p *pacer) forget(node *Resident) {
	p.update(func() { p.held = slices.DeleteFunc(p.held, func(r request) bool { return r.from == node }) })
}

func (p *pacer) setPace(pace Pace) {
	p.update(func() {
		p.chosen = pace
		p.stopTimer()
	})
}

func (p *pacer) step() { p.update(func() { p.openNext() }) }
