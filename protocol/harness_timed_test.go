package protocol

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

const (
	tickLength = 100 * time.Millisecond
	never      = -1 // the delay of a message that is withheld
	maxForged  = 64 // attestations; many more would convict their sender

	cheater Party = 2
	target  Party = 3
)

// nodeDeadlines are the defaults of a study.
var nodeDeadlines = Deadlines{Commit: 100, Training: 3000, Deal: 100, Attest: 100, View: 20}

// timedWorld is a round in which all hospitals are online, and the cheater tries to have the target left out. Among honest hospitals
// a message takes one tick, and anti-entropy follows the rules of a node. The cheater answers no exchange.
type timedWorld struct {
	*world
	now    int
	due    map[int][]func()
	random *rand.Rand
	pacers []Pacer // by party

	// delay returns how many ticks a message of the cheater's honest code takes. It may alter the message.
	delay func(m *Message, to Party) int
	// onlyReminders turns all other anti-entropy off, as when every random partner happens to be the cheater.
	onlyReminders bool
	// targetLag is how many ticks longer every message to the target takes.
	targetLag int
}

func newTimedWorld(t *testing.T, d Description, seed uint64) *timedWorld {
	d.Deadlines = nodeDeadlines.Again(0, d.Thresholds)
	return timedWorldOf(t, d, seed)
}

// timedWorldOf is newTimedWorld with the description's own deadlines.
func timedWorldOf(t *testing.T, d Description, seed uint64) *timedWorld {
	w := &timedWorld{
		world:  newWorldOf(t, d),
		due:    map[int][]func(){},
		random: rand.New(rand.NewPCG(seed, 0)),
		pacers: make([]Pacer, d.Thresholds.Parties+1),
	}
	for p := range w.all().members {
		w.pacers[p] = NewPacer(p, d.Thresholds.Parties, tickLength)
	}
	return w
}

func (w *timedWorld) all() Set        { return AllOf(w.d.Thresholds.Parties) }
func (w *timedWorld) honest() Set     { return w.all().Minus(NewSet(cheater)) }
func (w *timedWorld) bystanders() Set { return w.honest().Minus(NewSet(target)) }

func (w *timedWorld) after(ticks int, do func()) {
	w.due[w.now+ticks] = append(w.due[w.now+ticks], do)
}

func (w *timedWorld) deliver(p Party, e Event) {
	logged := len(w.saved[p])
	if err := w.step(p, e); err != nil && !errors.As(err, new(*Refusal)) {
		w.t.Fatal(err)
	}
	w.pacers[p].Stored(w.saved[p][logged:])
}

func (w *timedWorld) send(m Message, to Set, ticks int) {
	if ticks == never {
		return
	}

	for p := range to.members {
		lag := 0
		if p == target {
			lag = w.targetLag
		}
		w.after(ticks+lag, func() { w.deliver(p, Received{m}) })
	}
}

// pull brings a hospital the messages that it lacks and a peer holds.
func (w *timedWorld) pull(p, peer Party) {
	missing, _ := w.rounds[peer].index.missingFrom(w.rounds[p].index.digest(), NewSet(p))
	for _, m := range missing {
		w.send(m, NewSet(p), 2)
	}
}

func (w *timedWorld) exchange(p Party) {
	partners := w.pacers[p].Reminders(w.rounds[p], 1)
	if !w.onlyReminders && w.pacers[p].ExchangeDue(1, time.Duration(w.now)*tickLength) {
		others := w.all().Minus(NewSet(p)).Parties()
		partners = partners.Or(NewSet(Partners(w.rounds[p], others, w.random.IntN)...))
	}

	for peer := range partners.And(w.honest()).members {
		w.pull(p, peer)
		w.pull(peer, p)
	}
}

func (w *timedWorld) route(m Message, to Party) {
	ticks := 1
	if m.From == cheater {
		ticks = w.delay(&m, to)
	}
	w.send(m, NewSet(to), ticks)
}

// certify runs the round until an honest hospital has a certified set. It returns an empty one if the round is given up or held up.
func (w *timedWorld) certify() Set {
	observer := w.rounds[1]
	for ; w.now < 2500 && observer.Phase() < Open; w.now++ {
		for _, do := range w.due[w.now] {
			do()
		}
		for p := range w.honest().members {
			w.exchange(p)
		}
		for p := range w.all().members {
			w.deliver(p, Ticked{})
		}
		w.fetch()

		for _, m := range w.sent {
			for to := range w.all().Minus(NewSet(m.From)).members {
				if m.For() == 0 || m.For() == to {
					w.route(m, to)
				}
			}
		}
		w.sent = nil
	}
	return observer.Certified()
}

// attestation returns an attestation of the cheater that lists these dealers. It invents the deals that do not exist yet.
func (w *timedWorld) attestation(number uint32, dealers Set) Message {
	var a attestPayload
	for p := range dealers.members {
		root := Hash{1}
		if deal := w.rounds[p].peers[p].deal; deal != nil {
			root = deal.root()
		}
		a.Held = append(a.Held, partyHash{p, root})
	}
	return w.message(cheater, Slot{Phase: Attest, View: number}, a.encode())
}

func (w *timedWorld) complaint(number uint32) Message {
	return w.attestation(number, w.all().Minus(NewSet(target)))
}

// withhold makes the cheater send nothing of these phases by its honest code.
func (w *timedWorld) withhold(phases ...Phase) {
	w.delay = func(m *Message, _ Party) int {
		if slices.Contains(phases, m.Slot.Phase) {
			return never
		}
		return 1
	}
}

// trickle sends all a new complaint every few ticks, so that none of them sees a silence.
func (w *timedWorld) trickle(number uint32) {
	w.send(w.complaint(number), w.honest(), 1)
	if number < maxForged {
		w.after(8, func() { w.trickle(number + 1) })
	}
}

// startVoting makes the others begin an agreement, if f = 0.
func (w *timedWorld) startVoting(phase Phase) {
	w.send(w.message(cheater, Slot{Phase: phase, Step: stepPrevote}, votePayload{}.encode()), w.honest(), 1)
}

// proposeWithoutTarget lets the cheater skip to a view that it leads, as soon as it can justify a set without the target.
func (w *timedWorld) proposeWithoutTarget(phase Phase) {
	if _, ok := w.rounds[cheater].agreementOf(phase).attests.candidateAmong(w.all().Minus(NewSet(target))); !ok {
		w.after(1, func() { w.proposeWithoutTarget(phase) })
		return
	}

	view := w.rounds[1].agreementOf(phase).view + 1
	for w.d.leader(view) != cheater {
		view++
	}
	for _, m := range w.jumps(cheater, target, phase, view) {
		w.send(m, w.honest(), 1)
	}
}
