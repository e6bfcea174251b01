package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/bulk"
	"consilium/node/driver/ratchet"
	"consilium/node/store"
	"consilium/node/streams"
	"consilium/protocol"
	"consilium/protocol/pacing"
)

// Node runs the rounds of one study at one hospital. A single goroutine, the driver, feeds events to the pure state machine of
// package protocol and carries out its effects on disk and network: see drive.
type Node struct {
	study    Description
	cfg      Config
	hospital *node.Hospital
	dir      string // of the study, in the home
	parts    *store.Parts
	bulk     *bulk.Exchange
	gossip   *gossip

	inbox        // channels to the driver
	driverState  // state that only the driver touches
	otherStudies otherStudies
	progress     atomic.Pointer[Progress] // the latest step

	life       context.Context // ends with Close
	stop       context.CancelFunc
	tasks      node.Tasks
	driving    sync.Mutex    // held while the driver runs
	rebuilding chan struct{} // held while a fetched position is rebuilt; waiting for a mutex would stop a virtual clock
	erasing    chan struct{} // a lock, held while the secrets of earlier rounds are erased
	training   chan struct{} // a lock, held while an update of a training step is computed
	computing  chan struct{} // a lock, held while a scheme's task runs
	studying   bool          // the node has claimed the hospital
	unwatch    func()        // removes the callback for new connections
}

// New claims the hospital for a study, loads any saved state, and lets the other hospitals connect. The node is released by Close,
// or when Run returns. An error is a *node.NotAdmittedError or the guard's, or describes a fault in the study's files.
func New(h *node.Hospital, study Description, cfg Config) (_ *Node, err error) {
	n := &Node{
		study:    study,
		cfg:      cfg,
		hospital: h,
		dir:      h.StudyDir(study.Hash),
		inbox: inbox{make(chan delivery), make(chan exchangeReport), make(chan chan<- protocol.Query), make(chan request),
			make(chan chan<- position), make(chan fetched), make(chan error)},
		erasing:    make(chan struct{}, 1),
		training:   make(chan struct{}, 1),
		computing:  make(chan struct{}, 1),
		rebuilding: make(chan struct{}, 1),
	}

	n.chains = ratchet.New(h.Self, h.Parties())
	n.progress.Store(&Progress{})
	n.cfg.Linger = cmp.Or(cfg.Linger, 10*time.Second)
	if n.cfg.Progress == nil {
		n.cfg.Progress = func(Progress) {}
	}
	n.life, n.stop = context.WithCancel(h.Life())

	defer func() {
		if err != nil {
			_ = n.Close()
		}
	}()

	if err := h.MayStudy(); err != nil {
		return nil, err
	}
	if err := h.Study(n.addToStatus); err != nil {
		return nil, err
	}
	n.studying = true
	if n.parts, err = store.OpenParts(filepath.Join(n.dir, partsFolder)); err != nil {
		return nil, err
	}

	// The roster is checked after everything that may refuse the study, because that check also marks the study as begun.
	for _, prepare := range []func() error{n.loadState, n.checkRestored, n.beginGuard, n.loadStepMark, n.loadRestart, n.checkRoster,
		n.open} {
		if err := prepare(); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// open joins the topics, creates the session, registers the stream handlers, and only then listens: a peer that connects earlier
// would find no handler and not look again.
func (n *Node) open() (err error) {
	h := n.hospital
	if n.gossip, err = joinGossip(n); err != nil {
		return err
	}

	n.bulk = bulk.New(h, n.parts, n.admits)

	n.pacer = pacing.New(h.Self, h.Parties(), n.study.Tick)
	n.pacer.InLockstep = n.cfg.Hooks.IsBarrier
	n.booted = time.Now()

	size := h.Parties() + 1
	n.reached = make([]uint64, size)
	n.differing = make([]protocol.Hash, size)
	n.exchanging = make([]atomic.Bool, size)
	n.unsigned = make([]atomic.Int32, size)
	n.exchanges = node.NewTurns(pacing.MaxExchanges, exchangeTurn)
	n.answered = make([]atomic.Int32, size)
	n.otherStudies.differences = map[protocol.Hash]string{}
	n.partRounds = map[protocol.Hash]uint64{}
	n.savedEvidence = map[string]bool{}

	// An aborted study stays at the position of its last round, although that round is over.
	next := n.round
	if n.aborted != nil {
		next++
	}
	n.session = protocol.NewSession(protocol.SessionConfig{
		Self:       h.Self,
		Federation: h.Roster.Federation,
		Epoch:      h.Roster.Settled().Epoch,
		Thresholds: n.thresholds(),
		Signer:     h.Signer,
		Patience:   pacing.CatchUpTicks,
		Stranded:   2 * pacing.CatchUpTicks,
		Restarted:  n.restart.of,
		Past:       n.isStale,
	}, next)

	if err := n.eraseRounds(next); err != nil { // a crash may have left them
		return err
	}
	// Before the first round the number wraps around, and names no file.
	if err := n.loadPosts(next - 1); err != nil {
		return err
	}

	streams.Handle(h.Host, n.exchangeProtocol(), streams.Participants(h, n.admits), n.serveExchange)
	streams.Handle(h.Host, studyProtocol, streams.Members(h), n.serveStudy)
	return h.Listen()
}

// Run takes part in the study until it has finished and the slower hospitals have what they need, or until ctx ends. It returns the
// last state that this hospital reached, and closes the node.
func (n *Node) Run(ctx context.Context) (state []byte, err error) {
	done := make(chan struct{})
	defer close(done)
	n.hospital.Go(func() { <-done }) // the home stays locked until then

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.life, cancel)()
	defer func() {
		// The run's outcome stands. Once the hospital has been closed, so has pubsub, and leaving its topics always fails.
		if err := n.Close(); err != nil && n.hospital.Life().Err() == nil {
			n.hospital.Logger.Warn("the study's files or topics could not be closed", "study", n.study.Name, "error", err)
		}
	}()
	n.driving.Lock()
	defer n.driving.Unlock()

	n.tasks.Go(func() { n.gossip.receive(ctx, n.gossip.sub) })
	n.tasks.Go(func() { n.gossip.receive(ctx, n.gossip.own) })
	n.tasks.Go(func() { n.gossip.repairSilence(ctx) })
	n.tasks.Go(func() { n.gossip.trackTopology(ctx) })

	n.unwatch = n.hospital.OnConnect(func(p protocol.Party) {
		if n.hospital.Self < p { // an exchange serves both sides, so only one starts it
			n.startExchange(ctx, p)
		}
	})
	for _, party := range n.connected() {
		n.startExchange(ctx, party)
	}

	n.hospital.Watch(ctx, "rounds", func(ctx context.Context) error { _, err := n.currentQuery(ctx); return err })
	n.reportReached()
	err = n.drive(ctx)
	cancel()
	return n.state, err
}

// Close stops the study at this hospital, which stays open. A later node resumes from the saved state.
func (n *Node) Close() error {
	if !n.tasks.Close() {
		return nil
	}

	n.stop()
	n.cfg.Work.Close() // interrupts a running Update
	n.tasks.Wait()
	n.driving.Lock()
	defer n.driving.Unlock()

	n.chains.Erase()
	if !n.studying {
		return nil
	}

	n.hospital.Host.RemoveStreamHandler(n.exchangeProtocol())
	n.hospital.Host.RemoveStreamHandler(studyProtocol)
	if n.unwatch != nil {
		n.unwatch()
	}

	err := errors.Join(n.closeRound(), n.eraseRounds(n.round)) // the background erasure may not have run
	if n.parts != nil {
		err = errors.Join(err, n.parts.DropEntries())
	}
	if n.gossip != nil {
		err = errors.Join(err, n.gossip.leave())
	}

	n.hospital.EndStudy()
	return err
}

// Progress returns the latest report.
func (n *Node) Progress() Progress { return *n.progress.Load() }

// report publishes a step to Progress and Config.Progress.
func (n *Node) report(p Progress) {
	p.TrainingRound = n.step.Trains
	p.Purpose = n.step.Purpose
	p.Dealt = n.dealt
	p.WaitsUntil = n.waitsUntil()
	p.Smallest = n.study.smallestSet(n.step)
	if n.step.IsOptional() { // the study continues without this sum
		p.Smallest = n.study.SmallestSet
	}
	if t := n.thresholds(); t.SafeQuorum { // readers of the report know only the roster's quorum
		p.Smallest = max(p.Smallest, t.SmallestSet())
	}
	n.progress.Store(&p)
	n.cfg.Progress(p)
}

// addToStatus adds the study to the status of the hospital.
func (n *Node) addToStatus(s *node.Status) {
	p := n.Progress()
	s.Study = n.study.Name
	s.Finished = p.Complete
	s.Round = p.Round
	s.Step = p.Step
	s.Phase = p.Phase.String()
	if p.Ended != nil {
		s.Ended = p.Ended.Error()
	}
	if n.cfg.Status != nil && !p.Complete && p.Ended == nil {
		n.cfg.Status(s)
	}
	for _, party := range p.Status.Waiting {
		if party != n.hospital.Self {
			s.Waiting = append(s.Waiting, n.hospital.Name(party))
		}
	}
}

// loadState restores the position from the checkpoint and the log of sums, or takes the work's initial state.
func (n *Node) loadState() error {
	_, saved, found, err := store.ReadState(n.dir)
	if err != nil {
		return err
	}

	if found {
		if n.position, err = decodePosition(saved); err == nil {
			err = n.replayLog()
		}
	} else {
		n.state, err = n.cfg.Work.Start()
	}
	if err == nil {
		n.step, n.more, err = n.cfg.Work.Next(n.state)
	}
	if err == nil {
		n.aborted, err = node.ReadEnd(n.dir)
	}
	if err == nil {
		err = n.endAbortedLog() // after a crash
	}
	if err != nil {
		return fmt.Errorf("read the state of %s: %w", n.dir, err)
	}
	return nil
}

// partsFolder, in the folder of a study, has the large parts of its latest rounds.
const partsFolder = "parts"

// rosterFile, in the folder of a study, holds the hash of the roster under which it began.
const rosterFile = "roster"

// checkRoster refuses to resume a study under a roster with other members, keys or thresholds: messages that were signed under the
// old one do not count there. A study that is over can be shown under any.
func (n *Node) checkRoster() error {
	file := filepath.Join(n.dir, rosterFile)
	hash := n.hospital.Roster.Settled().Hash().String()
	stored, err := durable.ReadFile(file)
	switch {
	case err != nil:
		return err
	case stored == nil:
		return durable.WriteFile(file, []byte(hash), 0o600)
	case string(stored) == hash || !n.more || n.aborted != nil:
		return nil
	}
	return &node.NotAdmittedError{
		Why: fmt.Sprintf("study %s began under a roster with other members, keys or thresholds, and cannot continue under this one: "+
			"put the old roster back to finish it, or restart it under another name", n.study.Name),
	}
}
