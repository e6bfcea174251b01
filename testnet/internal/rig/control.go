package rig

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"

	"consilium/node"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/spdz/learning"
)

// Faults strike a node in a separate process at an exact round and phase, like one in this process. The node's hooks ask the
// testnet over an inherited socket (`hospital-node run --control FD`), and wait for the answer. Both sides write one JSON value a
// line. Without the flag, a node has no such control.

// Control is a node's end of the socket. A nil Control belongs to a node outside a testnet, and does nothing.
type Control struct {
	conn  net.Conn
	write sync.Mutex

	mu      sync.Mutex
	asked   uint64
	answers map[uint64]chan struct{}
	node    *node.Hospital
	ended   sync.WaitGroup
	mangle  atomic.Pointer[MessageFaults]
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

// Watch reports to the testnet which hospitals this one is connected with, after the node has opened.
func (c *Control) Watch(o *node.Options) {
	if c == nil {
		return
	}
	o.Connected = func(others []protocol.Party) {
		set := protocol.NewSet(others...)
		c.say(Message{Connected: &set})
	}
}

// Direct puts a hospital and its part in a study under the testnet's control. The returned context ends with the testnet. o is
// nil if the hospital is open already (see Watch).
func (c *Control) Direct(ctx context.Context, o *node.Options, cfg *rounds.Config) context.Context {
	if c == nil {
		return ctx
	}
	ctx = c.until(ctx)
	cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error { return c.ask(ctx, Message{At: &Position{Round: round}}) }
	cfg.Hooks.BeforePhase = func(ctx context.Context, round uint64, phase protocol.Phase) error {
		return c.ask(ctx, Message{At: &Position{round, &phase}})
	}
	cfg.Hooks.Outgoing = func(data []byte) [][]byte { return c.mangle.Load().Apply(data) }
	if o != nil {
		c.Watch(o)
	}
	tell := cfg.Progress
	cfg.Progress = func(p rounds.Progress) {
		tell(p)
		w := &roundProgress{Progress: p}
		if p.Finished != nil {
			w.Sum, w.Set = p.Finished.Sum, p.Finished.Set
		}
		c.say(Message{Progress: w, Traffic: c.traffic()})
	}
	return ctx
}

// Follow returns a context that ends with the testnet, for a node that keeps running.
func (c *Control) Follow(ctx context.Context) context.Context {
	if c == nil {
		return ctx
	}
	return c.until(ctx)
}

// Mangle lets the testnet corrupt the messages of a study at a node that keeps running.
func (c *Control) Mangle(ctx context.Context, cfg *rounds.Config) context.Context {
	if c != nil {
		cfg.Hooks.Outgoing = func(data []byte) [][]byte { return c.mangle.Load().Apply(data) }
	}
	return ctx
}

// until carries out the testnet's orders, and returns a context that ends with it.
func (c *Control) until(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	c.ended.Go(func() {
		defer cancel()
		c.obey()
	})
	return ctx
}

// DirectShares puts a study on shares under the testnet's control.
func (c *Control) DirectShares(ctx context.Context, part *learning.Study) context.Context {
	if c == nil {
		return ctx
	}
	ctx = c.until(ctx)
	part.Before = func(m learning.Moment) error { return c.ask(ctx, Message{Moment: &m}) }
	return ctx
}

// End reports the outcome of a study to the testnet, or nil if there is none, and closes the socket.
func (c *Control) End(came *job.Outcome) error {
	switch {
	case came == nil:
		c.Close(nil)
	case came.Learned != nil:
		return c.CloseShares(came.Learned)
	default:
		c.Close(came.State)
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
		c.say(Message{State: state, Shares: &SharesOutcome{r.Halvings, r.Ranges}})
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
	c.say(Message{Listening: n.Addresses()})
}

// Close reports the last state to the testnet, and closes the socket.
func (c *Control) Close(state []byte) {
	if c == nil {
		return
	}
	c.say(Message{State: state, Traffic: c.traffic()})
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

// say writes a word. It ignores errors: obey notices when the testnet is gone.
func (c *Control) say(w Message) {
	c.write.Lock()
	defer c.write.Unlock()
	_ = json.NewEncoder(c.conn).Encode(w)
}

// ask waits until the testnet lets the node continue.
func (c *Control) ask(ctx context.Context, w Message) error {
	answer := make(chan struct{})
	c.mu.Lock()
	c.asked++
	w.Question = c.asked
	c.answers[w.Question] = answer
	c.mu.Unlock()
	w.Traffic = c.traffic()
	c.say(w)
	select {
	case <-answer:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// obey carries out orders until the testnet is gone.
func (c *Control) obey() {
	orders := json.NewDecoder(c.conn)
	for {
		var o Order
		if orders.Decode(&o) != nil {
			return
		}
		c.mu.Lock()
		answer, n := c.answers[o.Answer], c.node
		delete(c.answers, o.Answer)
		c.mu.Unlock()
		if o.CutOff != nil && n != nil {
			n.CutOff(*o.CutOff)
		}
		if o.Mangle != nil {
			c.mangle.Store(o.Mangle)
		}
		if answer != nil {
			close(answer)
		}
	}
}
