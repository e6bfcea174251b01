package driver

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"consilium/protocol"
	"consilium/protocol/pacing"
)

// farewellTicks is how long a node stays after all others are known to have finished.
const farewellTicks = 10

// errFinished stops the driver when the study is over and no hospital needs this one any more.
var errFinished = errors.New("finished")

// inbox holds the channels through which other goroutines reach the driver. They are unbuffered, so what one goroutine sends is
// handled in that order, even across channels.
type inbox struct {
	messages        chan delivery
	exchangeReports chan exchangeReport
	queries         chan chan<- protocol.Query
	requests        chan request
	bases           chan chan<- position
	positions       chan fetched
	failures        chan error
}

// delivery is a message and the hospital that delivered it, which is its author or a forwarder.
type delivery struct {
	by      protocol.Party
	message protocol.Message
}

// sendOrDone sends a value on a channel, and returns false if ctx ends first.
func sendOrDone[T any](ctx context.Context, to chan<- T, value T) bool {
	select {
	case to <- value:
		return true
	case <-ctx.Done():
		return false
	}
}

// drive is the driver's event loop. It runs the study until it is finished, ctx ends, or this hospital cannot continue. No other
// goroutine touches the session or the log.
func (n *Node) drive(ctx context.Context) error {
	tick := time.NewTicker(n.study.Tick)
	defer tick.Stop()

	var err error
	for n.due = true; err == nil; {
		if n.due { // at the start, and when the last event has ended a round
			err = n.beginRound(ctx)
			continue
		}
		if n.taskStarted {
			err = n.awaitShortTask(ctx)
			continue
		}

		select {
		case d := <-n.messages: // from pubsub or an exchange
			n.collectOwn(d)
			err = n.handle(ctx, d.by, protocol.Received{Message: d.message})
		case c := <-n.exchangeReports: // the progress of an exchange
			err = n.handleExchangeReport(ctx, c)
		case reply := <-n.queries: // an exchange begins, or the watchdog probes
			reply <- n.query()
		case r := <-n.requests: // another hospital lacks messages
			n.noteSitOut(r)
			n.pacer.ObserveQuery(r.party, r.query, n.uptime())
			r.reply <- n.missingAt(r)
		case u := <-n.updates: // this hospital's update for the current round
			err = n.deal(ctx, u)
		case c := <-n.computed: // its encryption or partial decryption
			err = n.finishTask(ctx, c)
		case c := <-n.contents: // a part that the current round has requested
			err = n.handleContent(ctx, c)
		case reply := <-n.bases: // catchUp needs the position to replay from
			reply <- n.position
		case p := <-n.positions: // catchUp has rebuilt a later position
			err = n.adoptPosition(p)
		case err = <-n.held: // Hooks.BeforeRound has returned
			if err == nil {
				err = n.approachRound(ctx)
			}
		case err = <-n.failures: // a background task has failed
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

// handle applies one event to the session and carries out its effects. by is the hospital that delivered a message, and 0 for other
// events. Misbehaviour of peers is counted, not returned, so an error means that this hospital cannot continue.
func (n *Node) handle(ctx context.Context, by protocol.Party, e protocol.Event) error {
	abandoned := n.hasAbandonedRound()
	effects, refused := n.session.Step(e)
	if abandoned { // its outcome would be applied to the wrong state, and its messages would not be logged
		effects = protocol.Effects{Behind: effects.Behind}
	}

	if err := n.handleRefusal(ctx, by, refused); err != nil {
		return err
	}
	if err := n.saveEvidence(); err != nil {
		return err
	}

	if received, ok := e.(protocol.Received); ok && refused == nil {
		n.pacer.Observe(received.Message)
	}
	n.pacer.Stored(effects.Save)
	return n.carryOut(ctx, effects)
}

// hasAbandonedRound reports whether the session still runs a round that the driver has closed unfinished, as it does on catching up.
// That lasts until the next round begins, which a hook or a recovery can delay.
func (n *Node) hasAbandonedRound() bool {
	r := n.session.Round()
	return n.current.ctx == nil && r != nil && r.Phase() != protocol.Done
}

// handleRefusal attributes a refused message to its author or, if its signature is invalid, to the hospital that forwarded it. It
// returns errors that are not refusals, and those refusals that prove a fault of this hospital.
func (n *Node) handleRefusal(ctx context.Context, by protocol.Party, err error) error {
	refusal := (*protocol.Refusal)(nil)
	if !errors.As(err, &refusal) {
		return err
	}

	forwarded := by != 0 && by != refusal.From
	switch {
	case refusal.Own:
		if !refusal.Lie { // the round has stopped signing
			n.announceSitOut(ctx)
		}
		return n.detectClonedHome()
	case refusal.Unsigned && forwarded:
		n.unsigned[by].Add(1)
		n.hospital.Refused(by, fmt.Sprintf("it passes on what hospital %d did not sign", refusal.From))
	case refusal.Described != nil && forwarded: // possibly outdated: its author may have upgraded and restarted the round
	case refusal.Described != nil:
		return n.handleDifference(ctx, refusal)
	default:
		n.hospital.Refused(refusal.From, refusal.Why)
	}
	return nil
}

// carryOut executes the effects of a step. Crash recovery relies on the order: everything that a message depends on is durable
// before the message is sent, and the round is concluded last. With Hooks.BeforePhase, the effects are split where a phase begins.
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

// nextHook returns the first phase that begins with these effects and whose hook has not run, or Done if there is none.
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

// persist is the write-ahead step. It saves the fetched slices, the log records, the parts that the messages announce, and the set
// of the sum. The disk is synced only if something is about to be sent or the round ends.
func (n *Node) persist(e protocol.Effects) error {
	if err := n.announceDeal(e); err != nil {
		return err
	}
	if r := n.session.Round(); r != nil && r.NeedsCopies() {
		if err := n.parts.Spill(); err != nil {
			return err
		}
	}
	if len(e.Send) > 0 { // before the log, from which a restart would send an attestation of these slices
		if err := n.parts.Sync(); err != nil {
			return err
		}
	}

	if len(e.Save) > 0 && n.log != nil {
		if err := n.log.Append(e.Save, len(e.Send) > 0 || e.Outcome != nil); err != nil {
			return err
		}
	}

	for _, part := range e.Serve {
		if err := n.parts.Put(part.Ref, part.Source); err != nil {
			return err
		}
		n.partRounds[part.Ref.Root] = n.round
	}
	if err := n.markOpened(e); err != nil {
		return err
	}
	return n.recordSum(e)
}

// send publishes messages, and starts downloads and tasks. It waits for none of them.
func (n *Node) send(ctx context.Context, e protocol.Effects) {
	for _, m := range e.Send {
		n.gossip.publish(ctx, m)
	}
	for _, want := range e.Want {
		n.fetch(want)
	}
	for _, task := range e.Compute {
		n.startTask(task)
	}
	n.reportPhase()
}

// finish concludes a round that has an outcome, or starts to catch up if a quorum has moved on. The driver begins the next round.
func (n *Node) finish(ctx context.Context, e protocol.Effects) error {
	switch {
	case e.Outcome != nil:
		return n.conclude(*e.Outcome)
	case e.Behind != nil:
		return n.follow(ctx, *e.Behind, false)
	}
	return nil
}

// tick advances the protocol's clock. When no new message has arrived for a while, it first starts exchanges with a random hospital
// and with those that owe messages. It also passes unanswered complaints on to their dealers.
func (n *Node) tick(ctx context.Context) error {
	if n.pacer.ExchangeDue(1, n.uptime()) {
		for _, party := range pacing.Partners(n.session.Round(), n.connected(), rand.IntN) {
			n.startExchange(ctx, party)
		}
	}
	if dealers := n.pacer.Reminders(n.session.Round(), 1); dealers.Len() > 0 {
		for _, party := range dealers.And(protocol.NewSet(n.connected()...)).Parties() {
			n.startExchange(ctx, party)
		}
	}

	if n.finished {
		return n.linger(ctx)
	}
	if n.mayLeave(ctx) {
		return errFinished
	}
	if n.gathering {
		return n.approachRound(ctx)
	}
	n.repeatSitOut(ctx)
	if n.recalling {
		if err := n.tickRecall(ctx); err != nil {
			return err
		}
	}

	if n.openedBeforeUpgrade && n.nobodyHasFinished() {
		return n.skipOpenedStep()
	}
	if err := n.awaitSum(); err != nil {
		return err
	}
	if err := n.tickOutage(ctx); err != nil || n.due { // an abstention may end the round
		return err
	}
	return n.handle(ctx, 0, n.ticked())
}

// reportPhase times the round's wait, and reports progress if the phase or the wait has changed.
func (n *Node) reportPhase() {
	r := n.session.Round()
	if r == nil || n.finished || n.recalling {
		return
	}

	status := r.Status()
	if n.step.IsOptional() && status.Phase != protocol.Done { // to abstain from such a sum is no failure
		status.Abstained = protocol.Set{}
	}
	if status.Phase != protocol.Done && status.Indispensable.Len() == 0 {
		status.Indispensable = n.recallAwaits
	}
	n.pacer.Await(status, n.trained, n.uptime())
	if isSameWait(status, n.lastReported) && (status.Awaited.Len() == 0 || n.Progress().WaitsUntil.Equal(n.waitsUntil())) {
		return
	}

	n.lastReported = status
	n.report(Progress{
		Round:  n.round,
		Step:   n.step.Name,
		Phase:  status.Phase,
		Status: status,
		Missed: n.missed(status),

		Certified: r.Certified(),
	})
}

func isSameWait(a, b protocol.Status) bool {
	return a.Phase == b.Phase && len(a.Waiting) == len(b.Waiting) && a.Training == b.Training && a.Awaited == b.Awaited &&
		a.Abstained == b.Abstained && a.Indispensable == b.Indispensable && a.Lost == b.Lost && a.Exhausted == b.Exhausted
}

// connected lists the connected hospitals that take part in the study.
func (n *Node) connected() []protocol.Party {
	return slices.DeleteFunc(n.hospital.Connected(), func(p protocol.Party) bool { return !n.takesPart(p) })
}

func (n *Node) takesPart(p protocol.Party) bool { return n.cfg.TakesPart == nil || n.cfg.TakesPart(p) }
