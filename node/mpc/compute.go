package mpc

import (
	"context"
	"fmt"
	"time"

	"consilium/internal/base/panics"
	"consilium/node/frame"
	"consilium/protocol"
	"consilium/protocol/interactive"
)

// Report is the cost of a computation at this hospital.
type Report struct {
	Rounds        int // communication rounds: the longest causal chain of messages
	Messages      int // sent
	BytesSent     int64
	BytesReceived int64         // both directions are counted before encryption
	Elapsed       time.Duration // from the first step to the end
	Computing     time.Duration // the part of Elapsed that was not spent waiting for messages
}

// RestartedError reports that a hospital's process has restarted and lost its state of the computation. The caller should run the
// computation again, from a checkpoint if there is one.
type RestartedError struct {
	Party    protocol.Party
	Hospital string
}

func (e *RestartedError) Error() string { return fmt.Sprintf("%s has started again", e.Hospital) }

// EndedError reports that a hospital's part ended while this one was still waiting for a message from it.
type EndedError struct {
	Party    protocol.Party
	Hospital string
	Finished bool // it ended without an error
}

func (e *EndedError) Error() string {
	if e.Finished {
		return fmt.Sprintf("%s finished without sending the expected message: does it run the same program?", e.Hospital)
	}
	return fmt.Sprintf("%s has given up: its log has the reason", e.Hospital)
}

// GarbledError reports that a hospital sent a malformed message, which no correct implementation does.
type GarbledError struct {
	Party    protocol.Party
	Hospital string
	Why      string
}

func (e *GarbledError) Error() string { return fmt.Sprintf("%s sent garbage: %s", e.Hospital, e.Why) }

// Compute runs this hospital's part of a computation, which every member of the roster must start under the same name. It returns
// when the part has ended. The error is the program's own, or else a *RestartedError, *EndedError, *GarbledError, ErrMeshClosed or
// the context's error.
//
// A name may be reused once its run has ended, for example after a *RestartedError; the messages of different runs never mix.
// Compute waits for offline hospitals until ctx ends, and Waiting lists them. Messages that arrive before the local start are
// buffered, up to 64 MiB for each hospital, beyond which the sender is blocked.
func (m *Mesh) Compute(ctx context.Context, name string, program interactive.Program) (Report, error) {
	if err := frame.CheckName(name); err != nil {
		return Report{}, err
	}

	guarded := func(c *interactive.Channel) error { return panics.Catch(func() error { return program(c) }) }
	machine, err := interactive.New(int(m.hospital.Self), m.Parties(), guarded)
	if err != nil {
		return Report{}, err
	}
	defer machine.Stop()

	c, err := m.begin(ctx, name)
	if err != nil {
		return Report{}, fmt.Errorf("begin computation %s: %w", name, err)
	}

	began := time.Now()
	err = c.run(ctx, machine)
	m.end(c, err)

	c.report.Rounds = machine.Depth()
	c.report.Elapsed = time.Since(began)
	c.report.Computing = c.report.Elapsed - c.waited
	if err != nil {
		err = fmt.Errorf("computation %s: %w", name, err)
	}
	return c.report, err
}

// begin waits until the incarnations of all parties are known, since they are part of the run's key, and then announces the run.
func (m *Mesh) begin(ctx context.Context, name string) (*computation, error) {
	m.start()

	m.mu.Lock()
	defer m.mu.Unlock()
	if _, waits := m.waiting[name]; waits || m.isRunning(name) {
		return nil, fmt.Errorf("it runs already")
	}
	m.waiting[name] = time.Now()
	defer delete(m.waiting, name)

	for {
		if m.closed || m.ctx.Err() != nil {
			return nil, ErrMeshClosed
		}
		digest, missing := m.incarnations()
		if len(missing) == 0 {
			return m.announce(name, digest), nil
		}

		changed := m.changed
		m.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		case <-m.ctx.Done():
		}
		m.mu.Lock()
		if err := ctx.Err(); err != nil {
			return nil, fmt.Errorf("waiting for %s: %w", m.name(missing[0]), err)
		}
	}
}

// isRunning reports whether a run of that name has started locally and not ended. The caller holds m.mu.
func (m *Mesh) isRunning(name string) bool {
	for key, c := range m.open {
		if key.name == name && c.isStarted() {
			return true
		}
	}
	return false
}

// announce starts the next run of a name under the given incarnations, adopting any messages that were buffered for it, and queues
// a Begin item on every link. The caller holds m.mu.
func (m *Mesh) announce(name string, digest [8]byte) *computation {
	last := m.runs[name]
	if last.incarnations != digest {
		last = lastRun{incarnations: digest}
	}
	last.run++
	m.runs[name] = last

	key := runKey{name, digest, last.run}
	c := m.open[key]
	if c == nil {
		c = newComputation(m, key)
		m.open[key] = c
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.started = true
	for _, l := range m.links {
		if l != nil {
			c.ids[l.party] = l.begin(key)
		}
	}
	return c
}

// end closes the run locally, and sends every other party an End item with the outcome.
func (m *Mesh) end(c *computation, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.drop(c)

	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range m.links {
		if l != nil && c.ids[l.party] != 0 {
			c.report.BytesSent += int64(l.enqueue(frame.Item{Kind: frame.End, ID: c.ids[l.party], Ending: encodeEnding(err)}))
			l.flush()
		}
	}
}

// drop removes a run from the mesh and discards its messages. The caller holds m.mu.
func (m *Mesh) drop(c *computation) {
	delete(m.open, c.key)
	c.drop()
}
