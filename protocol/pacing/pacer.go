// Package pacing holds the rules of progress that nodes and simulators share: whom a round awaits, when to run anti-entropy and to catch
// up, how a restored hospital rejoins, and what follows the outcome of a round. Like package protocol, it has no clock, disk or network.
//
// A driver keeps one [Pacer] for each run of a study, reports messages and rounds to it, and hands [Pacer.Ticked] to the round at every
// tick. [Step.After] says what follows an outcome. Times are durations since the Pacer was made.
package pacing

import (
	"time"

	"consilium/protocol"
)

// Pacer is one hospital's knowledge of who is worth waiting for. It is lost at a restart, and is not safe for concurrent use.
type Pacer struct {
	// InLockstep says that a barrier holds each round until returning hospitals have caught up. Their first round then awaits them,
	// and does not depend on how soon they are heard.
	InLockstep bool

	self   protocol.Party
	others []protocol.Party
	tick   time.Duration

	presence      []presence   // by party
	backOffs      []backOff    // by party
	lastIncluded  protocol.Set // in the latest sum that was not optional
	roundsEntered int

	round      Round
	began      time.Duration
	notAwaited protocol.Set // absent or sitting out, at the last tick
	waits      waitTimer
	outside    map[protocol.Party]span // see ObserveQuery

	quietTicks      int            // since the silence began, or since the last exchange that it has caused
	lastSender      protocol.Party // of the message before that silence
	unchangedTicks  int            // since the round last logged anything
	unansweredTicks int            // for which a complaint has been open without a reminder
	nextExchange    time.Duration
}

// Round describes the round that a hospital enters.
type Round struct {
	Description protocol.Description
	Step        Step
	Tries       int          // consecutive rounds without a sum just before it
	Required    protocol.Set // hospitals that its set must include
	Barred      protocol.Set // hospitals that its set must not include
}

// New returns the Pacer of a hospital that has just started.
func New(self protocol.Party, parties int, tick time.Duration) *Pacer {
	return &Pacer{
		self:     self,
		others:   protocol.AllOf(parties).Minus(protocol.NewSet(self)).Parties(),
		tick:     tick,
		presence: make([]presence, parties+1),
		backOffs: make([]backOff, parties+1),
		outside:  map[protocol.Party]span{},
	}
}

// Time names a Pacer's times for the simulator, which may not import package time.
type Time = time.Duration

// Milliseconds converts a time of the simulator.
func Milliseconds(ms int64) Time { return time.Duration(ms) * time.Millisecond }

// Enter records that the hospital begins a round, or resumes it after a restart.
func (p *Pacer) Enter(r Round, now time.Duration) {
	p.roundsEntered++
	p.round = r
	p.began = now
	p.notAwaited = protocol.Set{}
	p.waits = waitTimer{}
	clear(p.outside)
	p.quietTicks = 0
	p.unchangedTicks = 0
}

// RoundsEntered returns how often Enter has been called.
func (p *Pacer) RoundsEntered() int { return p.roundsEntered }

// Ticked returns the event that advances the round's clock. offline has the hospitals that cannot take part at present, according to the
// driver's failure detector. The caller adds Progress and Skipped.
func (p *Pacer) Ticked(offline protocol.Set) protocol.Ticked {
	round := p.round.Description.Round
	e := protocol.Ticked{Absent: p.withBackOff(p.Absent(round, offline), offline)}

	for _, party := range p.others {
		if offline.Has(party) { // a crash before its deal is no reason not to await it after its return
			p.presence[party].forgive()
			if p.InLockstep && p.HasHeard(party) {
				p.presence[party].last = max(p.presence[party].last, round)
			}
		} else if p.presence[party].sitsOut == round+1 {
			e.SittingOut.Add(party)
		}
	}
	e.Absent = e.Absent.Minus(e.SittingOut) // they cannot show their presence by a deal, and will be there for a retry

	p.notAwaited = e.Absent.Or(e.SittingOut)
	return e
}
