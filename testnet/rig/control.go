package rig

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"consilium/node"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/spdz/learning"
)

// Linger is how long a finished node serves slower ones: until the testnet stops it. Any limit could strand a hospital that returns for
// the result on a busy machine or over a slow link.
const Linger time.Duration = math.MaxInt64

// Control is a node's end of the control socket, which it inherits from the testnet (`hospital-node run --control FD`). The node's
// hooks ask for permission before each round and phase, so a fault hits a child process as exactly as a node in the testnet's own
// process. Both sides write one JSON value per line. A nil Control does nothing.
type Control struct {
	conn  net.Conn
	write sync.Mutex

	mu           sync.Mutex
	lastQuestion uint64
	answers      map[uint64]chan struct{}
	node         *node.Hospital
	ended        sync.WaitGroup
	faults       atomic.Pointer[MessageFaults]
	wait         Wait
}

// JoinControl opens the inherited socket. 0 stands for none.
func JoinControl(fd int) (*Control, error) {
	if fd == 0 {
		return nil, nil
	}

	file := os.NewFile(uintptr(fd), "control")
	if file == nil {
		return nil, fmt.Errorf("control: %d is not a file descriptor", fd)
	}
	defer file.Close()

	conn, err := net.FileConn(file)
	if err != nil {
		return nil, fmt.Errorf("control: file descriptor %d: %w", fd, err)
	}
	return &Control{conn: conn, answers: map[uint64]chan struct{}{}}, nil
}

// Watch reports the hospital's connections to the testnet, once it has been opened with these options.
func (c *Control) Watch(o *node.Options) {
	if c == nil {
		return
	}
	o.Connected = func(others []protocol.Party) {
		set := protocol.NewSet(others...)
		c.send(Message{Connected: &set})
	}
}

// Direct puts a single study (`run --study`) under the testnet's control: it installs the hooks that ask the testnet before each round and
// phase, apply its message faults, and report progress. The returned context ends with the testnet. o is nil if the hospital is already
// open (see Watch). [Control.Mangle] does the same for the studies of a long-running node.
func (c *Control) Direct(ctx context.Context, o *node.Options, cfg *rounds.Config) context.Context {
	if c == nil {
		return ctx
	}

	ctx = c.followOrders(ctx)
	cfg.Linger = Linger
	cfg.WaitsUntil = c.wait.Until
	cfg.Hooks.IsBarrier = true
	cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error {
		return c.waitForPermission(ctx, Message{At: &Position{Round: round}})
	}
	cfg.Hooks.BeforePhase = func(ctx context.Context, round uint64, phase protocol.Phase) error {
		return c.waitForPermission(ctx, Message{At: &Position{round, &phase}})
	}
	cfg.Hooks.Outgoing = func(data []byte) [][]byte { return c.faults.Load().Apply(data) }
	if o != nil {
		c.Watch(o)
	}
	WatchTraining(cfg, func(round uint64) { c.send(Message{Training: &round}) })

	report := cfg.Progress
	cfg.Progress = func(p rounds.Progress) {
		report(p)
		m := &roundProgress{Progress: p}
		if p.Finished != nil {
			m.Sum = p.Finished.Sum
			m.Set = p.Finished.Set
		}
		c.send(Message{Progress: m, Traffic: c.traffic()})
	}
	return ctx
}

// Follow returns a context that ends with the testnet, for a node that keeps running.
func (c *Control) Follow(ctx context.Context) context.Context {
	if c == nil {
		return ctx
	}
	return c.followOrders(ctx)
}

// followOrders executes orders in the background, and returns a context that ends when the socket closes.
func (c *Control) followOrders(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	c.ended.Go(func() {
		defer cancel()
		c.executeOrders()
	})
	return ctx
}

// DirectShares is Direct for a training on secret shares.
func (c *Control) DirectShares(ctx context.Context, part *learning.Study) context.Context {
	if c == nil {
		return ctx
	}
	ctx = c.followOrders(ctx)
	part.Before = func(m learning.Moment) error { return c.waitForPermission(ctx, Message{Moment: &m}) }
	return ctx
}

// End reports the outcome of a study, which may be nil, and closes the socket.
func (c *Control) End(outcome *job.Outcome) error {
	switch {
	case outcome == nil:
		c.Close(nil)
	case outcome.Learned != nil:
		return c.CloseShares(outcome.Learned)
	default:
		c.Close(outcome.State)
	}
	return nil
}

// CloseShares reports the result to the testnet, if there is one, and closes the socket.
func (c *Control) CloseShares(r *learning.Result) error {
	if c == nil {
		return nil
	}
	if r != nil {
		state, err := r.State.MarshalBinary()
		if err != nil {
			return err
		}
		c.send(Message{State: state, Shares: &SharesOutcome{r.Halvings, r.Ranges}})
	}

	c.conn.Close()
	c.ended.Wait()
	return nil
}

// Up reports to the testnet that the node runs.
func (c *Control) Up(n *node.Hospital) {
	if c == nil {
		return
	}
	c.mu.Lock()
	c.node = n
	c.mu.Unlock()
	c.send(Message{Listening: n.Addresses()})
}

// Close reports the last state to the testnet, and closes the socket.
func (c *Control) Close(state []byte) {
	if c == nil {
		return
	}
	c.send(Message{State: state, Traffic: c.traffic()})
	c.conn.Close()
	c.ended.Wait()
}

func (c *Control) traffic() *node.Traffic {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.node == nil {
		return nil
	}
	t := c.node.Traffic.Read()
	return &t
}

// send ignores errors, because executeOrders notices when the testnet is gone.
func (c *Control) send(m Message) {
	c.write.Lock()
	defer c.write.Unlock()
	_ = json.NewEncoder(c.conn).Encode(m)
}

// waitForPermission sends a request and blocks until the testnet answers it.
func (c *Control) waitForPermission(ctx context.Context, m Message) error {
	answer := make(chan struct{})
	c.mu.Lock()
	c.lastQuestion++
	m.Question = c.lastQuestion
	c.answers[m.Question] = answer
	c.mu.Unlock()
	m.Traffic = c.traffic()
	c.send(m)
	select {
	case <-answer:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// executeOrders applies the testnet's orders to this node: it cuts connections, replaces the message faults, and releases a hook that
// waits for permission. It returns when the socket closes.
func (c *Control) executeOrders() {
	orders := json.NewDecoder(c.conn)
	for {
		var o Order
		if orders.Decode(&o) != nil {
			return
		}

		c.mu.Lock()
		answer := c.answers[o.Answer]
		n := c.node
		delete(c.answers, o.Answer)
		c.mu.Unlock()
		if o.CutOff != nil && n != nil {
			n.CutOff(*o.CutOff)
		}

		if o.Faults != nil {
			c.faults.Store(o.Faults)
		}
		if o.EndsWait {
			c.wait.EndWait()
		}
		if answer != nil {
			close(answer)
		}
	}
}
