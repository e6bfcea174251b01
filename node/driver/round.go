package driver

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"consilium/internal/base/panics"
	"consilium/node"
	"consilium/node/driver/ratchet"
	"consilium/node/health"
	"consilium/node/store"
	"consilium/protocol"
	"consilium/protocol/pacing"
	"consilium/protocol/scheme"
)

// driverState is the state of the study at this node. Only the driver's goroutine touches it.
type driverState struct {
	session *protocol.Session
	pacer   *pacing.Pacer
	booted  time.Time // when the pacer was made
	position
	step    Step // what the position's round sums
	more    bool // there is such a round
	due     bool // the driver has yet to begin it
	current      // the running round

	partRounds    map[protocol.Hash]uint64 // the round to which each stored part belongs, by root
	savedEvidence map[string]bool          // by file name
	hooked        [protocol.Done + 1]bool  // phases of this round whose Hooks.BeforePhase has run
	bytesReceived uint64                   // at the last tick
	late          bool                     // this hospital's last update came too late for its sum
	lastTaskTook  time.Duration
	recallAwaits  protocol.Set    // see Pacer.AwaitedByRestored; at the last tick
	lastReported  protocol.Status // by reportPhase
	fetchingRound uint64          // the latest round whose position was requested
	replaced      uint64          // one more than the last round that was restarted from the quorum's state
	replacing     bool            // that state is being fetched
	gathering     bool            // the first round waits for members: see Config.Gathers

	stepMark stepMark // of a private training
	restart  restart
	chains   *ratchet.Chains

	memoryLoss
	ending
	others
}

// current is the state of the running round. Its channels are replaced with it, so nothing that one round has requested reaches the
// next.
type current struct {
	ctx         context.Context
	end         context.CancelFunc
	held        chan error   // the result of Hooks.BeforeRound
	updates     chan update  // this hospital's update, once computed
	contents    chan content // finished downloads
	computed    chan protocol.Computed
	taskBegan   time.Time
	taskStarted bool // by the last event
	log         *store.Log
	describedAs protocol.Hash // the hash of the round's description
	rule        Rule          // the guard's, for this round
	opened      []*store.Part // parts to close with the round
	started     time.Time
	trained     bool                // the round has its update, or none will come
	heldBack    *health.OutageError // why this hospital has not answered yet, or nil
	sentOpening bool
	dealt       int      // see Progress.Dealt
	applied     *applied // set once the sum is known

	sittingOut bool         // this hospital has lost its log of the round
	uninformed protocol.Set // hospitals that have yet to be told so

	openedBeforeUpgrade bool // this hospital signs nothing in the round, whose charged step it helped to open under an earlier release
}

// ending is the state of a study that has ended here.
type ending struct {
	finished      bool
	aborted       *node.AbortedError // why it ended early
	done          time.Time          // when it finished
	leavesAt      *uint64            // the round in which it has seen Config.Leave
	farewellCount int                // ticks since all others were known to have finished
}

// others is what the driver knows about the other hospitals. The slices are indexed by party.
type others struct {
	reached    []uint64        // the round that each has reported
	differing  []protocol.Hash // each one's description of this round, if it differs
	exchanging []atomic.Bool   // an exchange is running or queued
	exchanges  *node.Turns
	answered   []atomic.Int32 // completed exchanges that this hospital initiated
	unsigned   []atomic.Int32 // forwarded messages with invalid signatures
}

// beginRound begins the position's round, or ends the study if there is none. Hooks.BeforeRound runs in the background, so that the
// driver keeps answering the others while a testnet delays it.
func (n *Node) beginRound(ctx context.Context) error {
	n.due = false
	n.held = nil
	n.recalling = false
	n.gathering = false
	if n.tries == 0 || n.aborted != nil { // the step that it held up is over
		n.cfg.Outages.Release()
	}
	if n.recall != nil { // before the hook, during which answers arrive already
		n.recall.TurnTo(n.round)
	}
	if n.aborted != nil || !n.more {
		n.endStudy()
		return nil
	}

	hook := n.cfg.Hooks.BeforeRound
	number := n.round
	if hook == nil {
		return n.approachRound(ctx)
	}

	held := make(chan error, 1)
	n.held = held
	n.tasks.Go(func() { held <- hook(ctx, number) })
	return nil
}

// enterRound starts a round, or resumes it from its log. Messages that were buffered for it may end it at once. recall is nil
// unless one has just been completed for this round.
func (n *Node) enterRound(ctx context.Context, recall *pacing.Recall) error {
	n.current = current{contents: make(chan content), computed: make(chan protocol.Computed), started: time.Now()}
	n.current.ctx, n.current.end = context.WithCancel(ctx)
	n.hooked = [protocol.Done + 1]bool{}
	clear(n.differing)

	description, err := n.describe()
	if err != nil {
		return err
	}
	n.describedAs = description.Hash()
	round, err := n.restore(description)
	if err != nil {
		return err
	}
	n.pacer.Enter(pacing.Round{
		Description: description,
		Step:        n.pacedStep(),
		Tries:       int(n.tries),
		Required:    n.rule.Required,
		Barred:      n.rule.Barred,
	}, n.uptime())
	if err := n.rejoin(ctx, round, recall); err != nil {
		return err
	}
	if round.SitsOut() && !n.openedBeforeUpgrade {
		n.announceSitOut(ctx)
	}

	if round.Answered() { // before a restart
		n.dealt = n.step.Length
	}

	effects, refusals := n.session.Begin(round)
	for _, refused := range refusals {
		if err := n.handleRefusal(ctx, 0, refused); err != nil {
			return err
		}
	}
	if err := n.carryOut(ctx, effects); err != nil || n.due {
		return err
	}

	if n.trained = round.Answered() || round.SitsOut(); !n.trained { // the log may have its answer from before a restart
		n.train()
	}
	return n.handle(ctx, 0, n.ticked())
}

// closeRound stops what runs for the round, and closes its files.
func (n *Node) closeRound() error {
	if n.end != nil {
		n.end()
	}
	var errs []error
	for _, part := range n.opened {
		errs = append(errs, part.Close())
	}
	if n.log != nil {
		errs = append(errs, n.log.Close())
	}
	n.current = current{}
	return errors.Join(errs...)
}

// update is this hospital's contribution to the sum, or the reason why it has none.
type update struct {
	values protocol.Vector
	err    error
}

// train computes this hospital's update in the background.
func (n *Node) train() {
	updates := make(chan update, 1)
	n.updates = updates
	if n.abstains() {
		updates <- update{}
		return
	}
	if err := n.checkStepUnspent(n.describedAs); err != nil {
		updates <- update{err: err}
		return
	}

	attempt := n.attempt()
	round := n.current.ctx
	queues := n.pacedStep().Training
	n.tasks.Go(func() {
		// Rounds go on without a straggler. If it trained for each of them in turn, it would never reach the present one.
		if queues {
			if !sendOrDone(round, n.training, struct{}{}) {
				return
			}
			defer func() { <-n.training }()
		}

		var values protocol.Vector
		err := panics.Catch(func() (err error) {
			values, err = n.cfg.Work.Update(attempt)
			return err
		})
		updates <- update{values, err}
	})
}

// deal gives the round this hospital's update, unless that has failed and is to be tried again. Only a panic makes the hospital leave
// the study.
func (n *Node) deal(ctx context.Context, u update) error {
	if bug := (*panics.Error)(nil); errors.As(u.err, &bug) {
		return u.err
	}
	if n.holdBack(u.err) {
		return nil
	}
	return n.answer(ctx, u)
}

// answer gives the round an update. If that has failed, the hospital logs why and takes part without one.
func (n *Node) answer(ctx context.Context, u update) error {
	n.heldBack = nil
	n.cfg.Outages.Release()

	if u.err != nil {
		u.values = nil
		n.hospital.Logger.Error("no update in this round: taking part without one", "round", n.round, "error", u.err)
		status := n.session.Round().Status()
		n.report(Progress{
			Round:    n.round,
			Step:     n.step.Name,
			Phase:    status.Phase,
			Status:   status,
			NoUpdate: u.err.Error(),
		})
	}

	if u.values != nil {
		if err := n.spendStep(); err != nil {
			return err
		}
		n.dealt = len(u.values)
		n.lastReported = protocol.Status{} // makes reportPhase report that
	}
	n.trained = true
	return n.handle(ctx, 0, protocol.Trained{Update: u.values})
}

// content is a finished download for the round: a whole part, or a range of its chunks.
type content struct {
	want   protocol.Want
	source protocol.Source
	part   *store.Part // nil for chunks
	err    error
}

// fetch downloads content in the background, and hands it to the driver. Node.persist makes it durable before anything depends on it.
func (n *Node) fetch(want protocol.Want) {
	ctx := n.current.ctx
	contents := n.contents
	if ctx == nil { // the round is closed
		return
	}

	n.partRounds[want.Ref.Root] = n.round
	n.tasks.Go(func() {
		c := content{want: want}
		// A Count asks for a range of chunks, such as slices of a masked update.
		if want.Count > 0 {
			c.source, c.err = n.bulk.ReceiveChunks(ctx, want)
		} else {
			c.part, c.err = n.bulk.Fetch(ctx, want.From, want.Ref)
			c.source = c.part
		}
		if !sendOrDone(ctx, contents, c) && c.part != nil {
			c.part.Close()
		}
	})
}

// handleContent passes a download to the round.
func (n *Node) handleContent(ctx context.Context, c content) error {
	if c.err != nil {
		return fmt.Errorf("fetch a part: %w", c.err)
	}
	if c.part != nil {
		n.opened = append(n.opened, c.part)
		if err := n.logIfSmall(c.part); err != nil {
			return err
		}
	}

	return n.handle(ctx, 0, protocol.Fetched{
		Ref:    c.want.Ref,
		First:  c.want.First,
		Count:  c.want.Count,
		Source: c.source,
	})
}

// thresholds returns those under which the study's rounds run.
func (n *Node) thresholds() protocol.Thresholds {
	return n.study.Thresholds(n.hospital.Roster.Settled().Thresholds())
}

// describe returns this hospital's description of the round, and serves the state that it names to hospitals that are behind.
func (n *Node) describe() (protocol.Description, error) {
	ref, err := n.nameState()
	if err != nil {
		return protocol.Description{}, err
	}

	r := n.hospital.Roster.Settled()
	d := n.study.Round(n.thresholds(), n.step, n.tries).Description
	d.Federation = r.Federation
	d.Epoch = r.Epoch
	d.Roster = r.Hash()
	d.Round = n.round
	d.State = ref
	if key := n.cfg.Paillier; key != nil && d.Scheme == protocol.SchemePaillier {
		d.Key = key.Digest()
	}
	return d, nil
}

// putPart serves a small part until the end of the round after its own.
func (n *Node) putPart(part protocol.Chunks, round uint64) (protocol.Ref, error) {
	ref, err := protocol.RefOf(part)
	if err != nil {
		return ref, err
	}
	n.partRounds[ref.Root] = round
	return ref, n.parts.Put(ref, part)
}

// restore creates the round and replays its log, if there is one. A round that an earlier release logged under a different
// description is restarted: see follow_upgrade.go.
func (n *Node) restore(d protocol.Description) (*protocol.Round, error) {
	scheme, err := scheme.New(n.hospital.Self, d, n.cfg.Paillier)
	if err != nil {
		return nil, err
	}
	if err := n.loadRule(); err != nil {
		return nil, err
	}
	cfg, scheme := n.roundConfig(d, scheme)

	log, saved, err := store.OpenLog(n.dir, d.Round, d.Hash())
	if hasPledge(d.Thresholds, saved.Records) {
		n.log = log
		return nil, ErrPledged
	}
	if errors.Is(err, store.ErrOtherRound) {
		if err := n.markRestarted(saved.Records); err != nil {
			return nil, err
		}
		if n.openedBeforeUpgrade { // the old log stays, and says so again after a restart
			return protocol.Follow(cfg, scheme)
		}
		if err := store.ForgetRound(n.dir, d.Round); err != nil {
			return nil, err
		}
		log, saved, err = store.OpenLog(n.dir, d.Round, d.Hash())
	}

	damaged := (*store.DamagedError)(nil)
	if errors.As(err, &damaged) && n.cfg.SitOut {
		n.hospital.Logger.Warn("sitting out a round", "round", d.Round, "why", damaged.Why)
		return protocol.Follow(cfg, scheme)
	}
	if err != nil {
		return nil, err
	}

	n.log = log
	for _, part := range saved.Parts {
		if _, err := n.putPart(part, d.Round); err != nil {
			return nil, err
		}
	}
	if len(saved.Records) > 0 {
		n.hospital.Logger.Info("going on with a round", "round", d.Round, "records", len(saved.Records))
	}
	return protocol.Restore(cfg, scheme, saved.Records)
}

// roundConfig returns the configuration of a round, and its scheme as Hooks.Round leaves it.
func (n *Node) roundConfig(d protocol.Description, scheme protocol.Scheme) (protocol.Config, protocol.Scheme) {
	cfg := n.study.Round(n.thresholds(), n.step, n.tries)
	cfg.Description = d
	cfg.Self = n.hospital.Self
	cfg.Signer = n.hospital.Signer
	cfg.Sealer = n.newSealer(d)
	cfg.Random = rand.Reader
	cfg.Spool = n.forRound(n.parts.Spool)
	cfg.Keep = n.forRound(n.keep)
	cfg.Hold = n.forRound(n.parts.Hold)
	cfg.Background = d.Scheme == protocol.SchemePaillier
	cfg.Slack = n.slack()
	cfg.Awaits = n.awaited
	cfg.StepOpened = n.step.Charged > 0 && n.stepMark.Opened >= n.step.Charged

	// The round asks whether another follows as soon as it has the sum. The result is kept for Node.apply.
	cfg.GoesOn = func(sum protocol.Vector) bool {
		n.applied = n.applySum(sum, n.session.Round().Certified().Parties())
		return n.applied.more
	}
	n.restrictSets(&cfg)
	if hook := n.cfg.Hooks.Round; hook != nil {
		scheme = hook(&cfg, scheme)
	}
	return cfg, scheme
}

// forRound returns a spool whose parts belong to the round, and stay open until it is over.
func (n *Node) forRound(spool protocol.Spool) protocol.Spool {
	return func(sources []protocol.Source) ([]protocol.Part, error) {
		parts, err := spool(sources)
		for _, part := range parts {
			n.opened = append(n.opened, part.Source.(*store.Part))
			n.partRounds[part.Ref.Root] = n.round
		}
		return parts, err
	}
}

// keep stores parts of this hospital so that they survive a crash, as fetched ones do.
func (n *Node) keep(sources []protocol.Source) ([]protocol.Part, error) {
	parts, err := n.parts.Keep(sources)
	for _, part := range parts {
		err = errors.Join(err, n.logIfSmall(part.Source.(*store.Part)))
	}
	return parts, err
}

// logIfSmall adds a small part to the log, since the store has it only in memory.
func (n *Node) logIfSmall(part *store.Part) error {
	if small := part.InMemory(); small != nil && n.log != nil {
		return n.log.Keep(small)
	}
	return nil
}
