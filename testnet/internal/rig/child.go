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
var ErrCrash = errors.New("struck by a fault")

// Hooks receive the messages of a [Child]. The three that take a context hold the node until they return, and kill it by
// returning [ErrCrash].
type Hooks struct {
	Up        func(*Child) // the node is listening
	Connected func([]protocol.Party)
	Progress  func(rounds.Progress)
	Shares    func(SharesOutcome)
	Finished  func() bool // whether the node has its result, and may shut down in order

	BeforeRound  func(ctx context.Context, round uint64) error
	BeforePhase  func(ctx context.Context, round uint64, phase protocol.Phase) error
	BeforeMoment func(ctx context.Context, m learning.Moment) error
}

// Child is a hospital's process, which asks before each round and phase.
type Child struct {
	Process
	hooks     Hooks
	questions sync.WaitGroup
	state     []byte
	struck    bool // by a fault that kills

	mu        sync.Mutex
	addresses []string
	traffic   node.Traffic
}

// RunChild starts a process, and answers its questions. It returns when the process is gone, and all that it started.
func RunChild(ctx context.Context, program, log string, hooks Hooks, args ...string) ([]byte, error) {
	c := &Child{hooks: hooks}
	asked, cancel := context.WithCancel(ctx)
	defer cancel()
	err := c.Start(program, log, func(w Message) { c.hear(asked, w) }, args...)
	if err != nil {
		return nil, fmt.Errorf("start a process: %w", err)
	}
	stop := context.AfterFunc(ctx, c.end)
	defer stop()
	<-c.Done
	cancel()
	c.questions.Wait()
	switch signal := c.killedBy(); {
	case c.struck && signal != syscall.SIGKILL:
		return nil, fmt.Errorf("it was to be killed and ended before: %v%s", c.err, LastLines(log))
	case c.struck:
		return nil, ErrCrash
	case ctx.Err() != nil:
		return c.state, ctx.Err()
	case c.err != nil:
		return nil, fmt.Errorf("its process ended: %w%s", c.err, LastLines(log))
	}
	return c.state, nil
}

// hear handles a word of the process. It answers questions until the context ends.
func (c *Child) hear(ctx context.Context, w Message) {
	if w.Traffic != nil {
		c.mu.Lock()
		c.traffic = *w.Traffic
		c.mu.Unlock()
	}
	switch {
	case w.Listening != nil:
		c.mu.Lock()
		c.addresses = w.Listening
		c.mu.Unlock()
		c.hooks.Up(c)
	case w.Progress != nil:
		p := w.Progress.Progress
		if p.Finished != nil {
			p.Finished.Sum, p.Finished.Set = w.Progress.Sum, w.Progress.Set
		}
		c.hooks.Progress(p)
	case w.Connected != nil:
		c.hooks.Connected(w.Connected.Parties())
	case w.State != nil:
		c.state = w.State
		if w.Shares != nil {
			c.hooks.Shares(*w.Shares)
		}
	case w.Moment != nil:
		c.mu.Lock()
		c.traffic.StreamBytes = w.Moment.Cost.Bytes
		c.mu.Unlock()
		c.questions.Go(func() {
			c.decide(w.Question, func() error { return c.hooks.BeforeMoment(ctx, *w.Moment) })
		})
	case w.At != nil && w.At.Phase == nil:
		c.questions.Go(func() { c.decide(w.Question, func() error { return c.hooks.BeforeRound(ctx, w.At.Round) }) })
	case w.At != nil:
		c.questions.Go(func() {
			c.decide(w.Question, func() error { return c.hooks.BeforePhase(ctx, w.At.Round, *w.At.Phase) })
		})
	}
}

// decide answers a question when the testnet lets the hospital continue, or kills the hospital there.
func (c *Child) decide(question uint64, hold func() error) {
	switch err := hold(); {
	case err == nil:
		c.Send(Order{Answer: question})
	case errors.Is(err, ErrCrash):
		c.struck = true
		c.Signal(syscall.SIGKILL)
	}
}

// end ends the process: by SIGTERM if it holds the model, and by SIGKILL otherwise.
func (c *Child) end() {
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

// Traffic returns what the process had sent by its last word.
func (c *Child) Traffic() node.Traffic {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.traffic
}

// CutOff cuts the process off from these hospitals, and reconnects it to the others.
func (c *Child) CutOff(others protocol.Set) { c.Send(Order{CutOff: &others}) }

func (c *Child) SetMessageFaults(m MessageFaults) { c.Send(Order{Mangle: &m}) }
