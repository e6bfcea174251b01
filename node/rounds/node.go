package rounds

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
	"consilium/node/store"
	"consilium/node/study"
	"consilium/protocol"
)

// Node takes a hospital through the rounds of one study. Its driver is the one goroutine in which events, disk and network meet in
// the pure machine of package protocol: see drive.
type Node struct {
	cfg      Config
	hospital *node.Hospital
	dir      string // of the study, in the home
	parts    *store.Parts
	bulk     *bulk.Exchange
	gossip   *gossip

	inbox     // what other goroutines hand to the driver
	rounds    // what only the driver touches
	strangers strangers
	progress  atomic.Pointer[Progress] // the latest step

	life       context.Context // ends with Close
	stop       context.CancelFunc
	tasks      node.Tasks
	driving    sync.Mutex    // held while there is a driver
	rebuilding sync.Mutex    // held while a fetched position is rebuilt
	erasing    chan struct{} // full while secrets of earlier rounds are erased
	studying   bool          // this is the hospital's study
	unwatch    func()        // ends the watch of connections
}

// New prepares a study on a hospital, and lets the others connect. Close ends what New began, and Run does so too. Errors are
// *node.NotAdmittedError, *SetError, or what is wrong with the files of the study.
func New(h *node.Hospital, cfg Config) (_ *Node, err error) {
	n := &Node{
		cfg:      cfg,
		hospital: h,
		dir:      h.StudyDir(cfg.Study.Hash()),
		inbox: inbox{make(chan delivery), make(chan comparison), make(chan chan<- protocol.Query), make(chan request),
			make(chan chan<- position), make(chan fetched), make(chan error)},
		erasing: make(chan struct{}, 1),
	}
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
	if err := h.Study(n.tellStatus); err != nil {
		return nil, err
	}
	n.studying = true
	if n.parts, err = store.OpenParts(filepath.Join(n.dir, partsFolder)); err != nil {
		return nil, err
	}
	// The roster is checked last: a study that is refused has not begun.
	for _, prepare := range []func() error{n.loadState, n.recallSums, n.openRecall, n.chargeBudget, n.checkRoster, n.open} {
		if err := prepare(); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// open joins the gossip, offers the stream protocols, and only then listens. A hospital that connects earlier finds no gossip here
// and does not look again.
func (n *Node) open() (err error) {
	h := n.hospital
	if n.gossip, err = joinGossip(n); err != nil {
		return err
	}
	admits := func(protocol.Party) bool { return true }
	if n.cfg.Study.Kind() == study.Program { // logged sums of gradients can reveal patients
		admits = n.takesPart
	}
	n.bulk = bulk.NewFor(h, n.parts, admits)
	size := h.Parties() + 1
	n.present, n.reached, n.differing = make([]presence, size), make([]uint64, size), make([]protocol.Hash, size)
	n.comparing, n.unsigned = make([]atomic.Bool, size), make([]atomic.Int32, size)
	n.exchanges, n.answered = node.NewTurns(exchangesAtOnce, exchangeTurn), make([]atomic.Int32, size)
	n.strangers.differ, n.kept, n.proved = map[protocol.Hash]string{}, map[protocol.Hash]uint64{}, map[string]bool{}
	next := n.round
	if n.aborted != nil {
		next++
	}
	n.session = protocol.NewSession(protocol.SessionConfig{
		Self:       h.Self,
		Federation: h.Roster.Federation,
		Epoch:      h.Roster.Settled().Epoch,
		Thresholds: h.Roster.Thresholds(),
		Signer:     h.Signer,
		Patience:   patience,
		Stranded:   2 * patience,
		Past:       n.past,
	}, next)
	if err := n.eraseRounds(next); err != nil { // after a crash they can still be there
		return err
	}
	if err := n.recallPosts(next - 1); err != nil {
		return err
	}
	h.Host.SetStreamHandler(n.exchangeProtocol(), n.serveExchange)
	h.Host.SetStreamHandler(studyProtocol, n.serveStudy)
	return h.Listen()
}

// Run takes part in the study until it is finished and the slower hospitals have what they need, or until ctx ends. It returns the
// last state that this hospital reached.
func (n *Node) Run(ctx context.Context) (state []byte, err error) {
	done := make(chan struct{})
	defer close(done)
	n.hospital.Go(func() { <-done }) // the home stays locked until then
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.life, cancel)()
	defer n.Close()
	n.driving.Lock()
	defer n.driving.Unlock()
	n.tasks.Go(func() { n.gossip.receive(ctx, n.gossip.sub) })
	n.tasks.Go(func() { n.gossip.receive(ctx, n.gossip.own) })
	n.tasks.Go(func() { n.gossip.watch(ctx) })
	n.tasks.Go(func() { n.gossip.lookAround(ctx) })
	n.unwatch = n.hospital.OnConnect(func(p protocol.Party) {
		if n.hospital.Self < p { // each may have missed something of the other, and one comparison tells both
			n.compare(ctx, p)
		}
	})
	for _, party := range n.connected() {
		n.compare(ctx, party)
	}
	n.hospital.Watch(ctx, "rounds", func(ctx context.Context) error { _, err := n.askQuery(ctx); return err })
	n.tellReached()
	err = n.drive(ctx)
	cancel()
	return n.state, err
}

// Close ends the study here. The hospital stays open.
func (n *Node) Close() error {
	if !n.tasks.Close() {
		return nil
	}
	n.stop()
	if work, busy := n.cfg.Work.(interface{ Close() }); busy { // it may be in the middle of an update
		work.Close()
	}
	n.tasks.Wait()
	n.driving.Lock()
	defer n.driving.Unlock()
	if !n.studying {
		return nil
	}
	n.hospital.Host.RemoveStreamHandler(n.exchangeProtocol())
	n.hospital.Host.RemoveStreamHandler(studyProtocol)
	if n.unwatch != nil {
		n.unwatch()
	}
	err := errors.Join(n.closeRound(), n.eraseRounds(n.round)) // the background may not have come to that
	if n.parts != nil {
		err = errors.Join(err, n.parts.DropEntries())
	}
	if n.gossip != nil {
		err = errors.Join(err, n.gossip.leave())
	}
	n.hospital.EndStudy()
	return err
}

// Progress returns the latest step.
func (n *Node) Progress() Progress { return *n.progress.Load() }

// tell reports a step.
func (n *Node) tell(p Progress) {
	n.progress.Store(&p)
	n.cfg.Progress(p)
}

// tellStatus adds the study to the status of the hospital.
func (n *Node) tellStatus(s *node.Status) {
	p := n.Progress()
	s.Study, s.Finished, s.Round, s.Step, s.Phase = n.cfg.Study.Name, p.Complete, p.Round, p.Step, p.Phase.String()
	if p.Ended != nil {
		s.Ended = p.Ended.Error()
	}
	if program, trains := n.cfg.Work.(External); trains && !p.Complete && p.Ended == nil {
		program.tellStatus(s)
	}
	for _, party := range p.Status.Waiting {
		if party != n.hospital.Self {
			s.Waiting = append(s.Waiting, n.hospital.Name(party))
		}
	}
}

// loadState finds the position to resume from, in the store or at the start.
func (n *Node) loadState() error {
	_, kept, found, err := store.ReadState(n.dir)
	if err != nil {
		return err
	}
	if found {
		if n.position, err = decodePosition(kept); err == nil {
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

// rosterFile, in the folder of a study, names the roster that it began under.
const rosterFile = "roster"

// checkRoster refuses to resume a study under a roster with other members, keys or thresholds: messages that were signed under the
// old one do not count there. A study that is over can be shown under any.
func (n *Node) checkRoster() error {
	file, hash := filepath.Join(n.dir, rosterFile), n.hospital.Roster.Settled().Hash().String()
	began, err := durable.ReadFile(file)
	switch {
	case err != nil:
		return err
	case began == nil:
		return durable.WriteFile(file, []byte(hash), 0o600)
	case string(began) == hash || !n.more || n.aborted != nil:
		return nil
	}
	return &node.NotAdmittedError{
		Why: fmt.Sprintf("study %s began under a roster with other members, keys or thresholds, and cannot continue under this one: "+
			"put the old roster back to finish it, or restart it under another name", n.cfg.Study.Name),
	}
}
