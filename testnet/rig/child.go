package rig

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"

	"consilium/node"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/spdz/learning"
)

// ErrCrash is returned by a hook to stop its node as a crash would.
var ErrCrash = errors.New("crashed by an injected fault")

// Hooks receive the messages of a [Child]. The three that take a context hold the node until they return, and kill it by
// returning [ErrCrash].
type Hooks struct {
	Up        func(*Child) // the node is listening
	Connected func([]protocol.Party)
	Progress  func(rounds.Progress)
	Training  func(round uint64) // see [WatchTraining]
	Shares    func(SharesOutcome)
	Finished  func() bool // whether the node has its result, and may shut down in order

	BeforeRound  func(ctx context.Context, round uint64) error
	BeforePhase  func(ctx context.Context, round uint64, phase protocol.Phase) error
	BeforeMoment func(ctx context.Context, m learning.Moment) error
}

// Child is a hospital's node in a child process, which asks for permission before each round and phase.
type Child struct {
	Process
	hooks     Hooks
	questions sync.WaitGroup
	state     []byte
	killed    bool // by an injected fault

	mu        sync.Mutex
	addresses []string
	traffic   node.Traffic
	onShares  SharesTraffic
}

// RunChild runs `hospital-node run` with these arguments until it exits, and returns the last state that it reported. The error is
// [ErrCrash] if a hook killed it.
func RunChild(ctx context.Context, program, log string, hooks Hooks, args ...string) ([]byte, error) {
	c := &Child{hooks: hooks}
	asked, cancel := context.WithCancel(ctx)
	defer cancel()
	err := c.Start(program, log, func(m Message) { c.handle(asked, m) }, args...)
	if err != nil {
		return nil, fmt.Errorf("start a process: %w", err)
	}

	stop := context.AfterFunc(ctx, c.stop)
	defer stop()
	<-c.Done
	cancel()
	c.questions.Wait()
	switch signal := c.killedBy(); {
	case c.killed && signal != syscall.SIGKILL:
		return nil, fmt.Errorf("it exited before it could be killed: %v%s", c.err, LastLines(log))
	case c.killed:
		return nil, ErrCrash
	case ctx.Err() != nil:
		return c.state, ctx.Err()
	case c.err != nil:
		return nil, fmt.Errorf("its process ended: %w%s", c.err, LastLines(log))
	}
	return c.state, nil
}

// handle dispatches a message. Requests are answered concurrently, until the context ends.
func (c *Child) handle(ctx context.Context, m Message) {
	if m.Traffic != nil {
		c.mu.Lock()
		c.traffic = *m.Traffic
		c.mu.Unlock()
	}

	switch {
	case m.Listening != nil:
		c.mu.Lock()
		c.addresses = m.Listening
		c.mu.Unlock()
		c.hooks.Up(c)
	case m.Progress != nil:
		p := m.Progress.Progress
		if p.Finished != nil {
			p.Finished.Sum = m.Progress.Sum
			p.Finished.Set = m.Progress.Set
			p.Finished.Trains = p.TrainingRound
		}
		c.hooks.Progress(p)
	case m.Training != nil:
		c.hooks.Training(*m.Training)
	case m.Connected != nil:
		c.hooks.Connected(m.Connected.Parties())
	case m.State != nil:
		c.state = m.State
		if m.Shares != nil {
			c.hooks.Shares(*m.Shares)
		}
	case m.Moment != nil:
		c.mu.Lock()
		c.onShares.Note(*m.Moment)
		c.traffic.StreamBytes = c.onShares.Bytes()
		c.mu.Unlock()
		c.questions.Go(func() {
			c.answer(m.Question, func() error { return c.hooks.BeforeMoment(ctx, *m.Moment) })
		})
	case m.At != nil && m.At.Phase == nil:
		c.questions.Go(func() { c.answer(m.Question, func() error { return c.hooks.BeforeRound(ctx, m.At.Round) }) })
	case m.At != nil:
		c.questions.Go(func() {
			c.answer(m.Question, func() error { return c.hooks.BeforePhase(ctx, m.At.Round, *m.At.Phase) })
		})
	}
}

// answer lets the node proceed when the hook returns, or kills it at that point.
func (c *Child) answer(question uint64, hold func() error) {
	switch err := hold(); {
	case err == nil:
		c.Send(Order{Answer: question})
	case errors.Is(err, ErrCrash):
		c.killed = true
		c.Signal(syscall.SIGKILL)
	}
}

// stop ends the process, by SIGTERM if it has its result and by SIGKILL otherwise.
func (c *Child) stop() {
	if !c.hooks.Finished() {
		c.Signal(syscall.SIGKILL)
		return
	}
	c.Signal(syscall.SIGTERM)
	c.Await(ExitTimeout)
}

// Addresses returns where the process listens.
func (c *Child) Addresses() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.addresses
}

// Traffic returns the counters of the node's last message.
func (c *Child) Traffic() node.Traffic {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.traffic
}

// CutOff disconnects the node from these hospitals, and reconnects it to all others.
func (c *Child) CutOff(others protocol.Set) { c.Send(Order{CutOff: &others}) }

// EndWait ends the node's [Wait].
func (c *Child) EndWait() { c.Send(Order{EndsWait: true}) }

// SetMessageFaults replaces the faults that the node applies to its outgoing messages.
func (c *Child) SetMessageFaults(m MessageFaults) { c.Send(Order{Faults: &m}) }
