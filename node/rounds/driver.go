package rounds

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"consilium/protocol"
)

const (
	patience     = 50               // ticks to finish a round by oneself when a quorum has left it
	idleExchange = 10               // ticks without anything new before comparing with a hospital
	farewell     = 10               // ticks to stay when all others are known to have finished
	calmExchange = 10 * time.Second // between comparisons when all is well
)

// errFinished ends the driver when the study is over and no hospital needs this one.
var errFinished = errors.New("finished")

// inbox is what other goroutines hand to the driver. Its channels have no buffers: what one goroutine hands over, on
// whichever of them, is handled in that order.
type inbox struct {
	messages    chan delivery
	comparisons chan comparison
	queries     chan chan<- protocol.Query
	requests    chan request
	bases       chan chan<- position
	positions   chan fetched
	failures    chan error
}

// delivery is a message, and the hospital that brought it: its author, or one that passes it on.
type delivery struct {
	by      protocol.Party
	message protocol.Message
}

// hand gives the driver a value. It returns false when ctx ends before the driver takes it.
func hand[T any](ctx context.Context, to chan<- T, value T) bool {
	select {
	case to <- value:
		return true
	case <-ctx.Done():
		return false
	}
}

// drive runs the study until it is finished, ctx ends, or this hospital cannot continue. It is the one goroutine that touches the
// session and the log.
func (n *Node) drive(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.Study.TickLength())
	defer tick.Stop()
	var err error
	for n.due = true; err == nil; {
		if n.due { // at the start, and when the last event has ended a round
			err = n.beginRound(ctx)
			continue
		}
		select {
		case d := <-n.messages: // by gossip, a detour or an exchange
			n.recallOwn(d.message)
			err = n.handle(ctx, d.by, protocol.Received{Message: d.message})
		case c := <-n.comparisons: // an exchange has got somewhere
			err = n.noteComparison(ctx, c)
		case reply := <-n.queries: // an exchange begins, or the hospital checks that the driver runs
			reply <- n.query()
		case r := <-n.requests: // another hospital lacks messages
			r.reply <- n.lackedBy(r)
		case u := <-n.updates: // this hospital's, for the current round
			err = n.deal(ctx, u)
		case c := <-n.contents: // that the current round wanted
			err = n.takeContent(ctx, c)
		case reply := <-n.bases: // from which a later position is rebuilt
			reply <- n.position
		case p := <-n.positions: // of a later round, which a quorum has begun
			err = n.takePosition(p)
		case err = <-n.held: // a testnet lets the round begin
			if err == nil {
				err = n.approachRound(ctx)
			}
		case err = <-n.failures: // of this hospital's disk, in the background
		case <-tick.C:
			err = n.tick(ctx)
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	switch {
	case errors.Is(err, errFinished):
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return err
}

// handle applies one event to the session and carries out its effects. The hospital that brought a message is by, 0 for other
// events. Misbehaviour of peers is counted, not returned: an error is always local.
func (n *Node) handle(ctx context.Context, by protocol.Party, e protocol.Event) error {
	effects, refused := n.session.Step(e)
	if err := n.noteRefusal(ctx, by, refused); err != nil {
		return err
	}
	if err := n.keepEvidence(); err != nil {
		return err
	}
	if received, ok := e.(protocol.Received); ok && refused == nil {
		n.present[received.Message.From].heard(received.Message)
	}
	if len(effects.Save) > 0 {
		n.quiet = 0
	}
	return n.carryOut(ctx, effects)
}

// noteRefusal blames a refused message on its author, or on the hospital that brought it unsigned. It returns errors that are
// no refusal, and refusals that show that this hospital is wrong.
func (n *Node) noteRefusal(ctx context.Context, by protocol.Party, err error) error {
	refusal := (*protocol.Refusal)(nil)
	if !errors.As(err, &refusal) {
		return err
	}
	passedOn := by != 0 && by != refusal.From
	switch {
	case refusal.Own:
		return n.detectClonedHome()
	case refusal.Unsigned && passedOn:
		n.unsigned[by].Add(1)
		n.hospital.Refused(by, fmt.Sprintf("it passes on what hospital %d did not sign", refusal.From))
	case refusal.Described != nil && passedOn: // its author may have upgraded since, and describes the round again
	case refusal.Described != nil:
		return n.noteDifference(ctx, refusal)
	default:
		n.hospital.Refused(refusal.From, refusal.Why)
	}
	return nil
}

// carryOut does what the session asks for. A restart relies on the order: what a message rests on is durable before it is
// sent, and the round ends last.
func (n *Node) carryOut(ctx context.Context, e protocol.Effects) error {
	if phase := n.nextHook(e); phase < protocol.Done {
		n.hooked[phase] = true
		before, after, _ := e.Split(phase)
		if err := n.carryOut(ctx, before); err != nil {
			return err
		}
		if err := n.cfg.Hooks.BeforePhase(ctx, n.round, phase); err != nil {
			return err
		}
		return n.carryOut(ctx, after)
	}
	if err := n.persist(e); err != nil {
		return err
	}
	n.send(ctx, e)
	return n.finish(ctx, e)
}

// nextHook returns the first phase that begins with these effects and that a testnet waits for, or Done.
func (n *Node) nextHook(e protocol.Effects) protocol.Phase {
	next := protocol.Done
	if n.cfg.Hooks.BeforePhase == nil || n.finished {
		return next
	}
	if e.Outcome != nil && !n.hooked[protocol.Combine] { // a round can end without a message of that phase
		next = protocol.Combine
	}
	for _, m := range e.Send {
		if !n.hooked[m.Slot.Phase] {
			next = min(next, m.Slot.Phase)
		}
	}
	return next
}

// persist makes durable what the messages of a step rest on: the records, the parts that they announce, and who is in the sum.
func (n *Node) persist(e protocol.Effects) error {
	if len(e.Save) > 0 && n.log != nil {
		if err := n.log.Append(e.Save, len(e.Send) > 0 || e.Outcome != nil); err != nil {
			return err
		}
	}
	for _, part := range e.Serve {
		if err := n.parts.Put(part.Ref, part.Source); err != nil {
			return err
		}
		n.kept[part.Ref.Root] = n.round
	}
	return n.keepSum(e)
}

// send publishes messages and asks for content. It waits for neither.
func (n *Node) send(ctx context.Context, e protocol.Effects) {
	for _, m := range e.Send {
		n.gossip.publish(ctx, m)
	}
	for _, want := range e.Want {
		n.fetch(want)
	}
	n.showProgress()
}

// finish ends a round that has an outcome, and leaves one that a quorum has left. The driver begins the next.
func (n *Node) finish(ctx context.Context, e protocol.Effects) error {
	switch {
	case e.Outcome != nil:
		return n.conclude(*e.Outcome)
	case e.Behind != nil:
		return n.follow(ctx, *e.Behind)
	}
	return nil
}

// tick passes time. It compares with other hospitals when nothing new has come for a while.
func (n *Node) tick(ctx context.Context) error {
	n.quiet++
	if n.quiet%idleExchange == 0 || time.Since(n.compared) >= calmExchange {
		n.compared = time.Now()
		if connected := n.connected(); len(connected) > 0 {
			n.compare(ctx, connected[rand.IntN(len(connected))])
		}
		if r := n.session.Round(); r != nil {
			for _, party := range r.Owing().And(protocol.NewSet(n.connected()...)).Parties() {
				n.compare(ctx, party)
			}
		}
	}
	if n.finished {
		return n.linger(ctx)
	}
	if n.isAsking() {
		if err := n.keepAsking(ctx); err != nil {
			return err
		}
	}
	if err := n.awaitSum(); err != nil {
		return err
	}
	return n.handle(ctx, 0, protocol.Ticked{Absent: n.absent()})
}

// showProgress reports a new phase, or a change in who is waited for.
func (n *Node) showProgress() {
	r := n.session.Round()
	if r == nil || n.finished {
		return
	}
	status := r.Status()
	if status.Phase == n.shown.Phase && len(status.Waiting) == len(n.shown.Waiting) {
		return
	}
	n.shown = status
	n.tell(Progress{
		Round:  n.round,
		Step:   n.step.Name,
		Phase:  status.Phase,
		Status: status,
		Missed: n.cfg.Sums.missed(status),
	})
}

// connected lists the connected hospitals that take part in the study.
func (n *Node) connected() []protocol.Party {
	return slices.DeleteFunc(n.hospital.Connected(), func(p protocol.Party) bool { return !n.takesPart(p) })
}

func (n *Node) takesPart(p protocol.Party) bool { return n.cfg.TakesPart == nil || n.cfg.TakesPart(p) }
