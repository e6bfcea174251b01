package programs

import (
	"context"
	"fmt"
	"time"

	"consilium/internal/base/panics"
	"consilium/node/frame"
	"consilium/protocol"
	"consilium/protocol/interactive"
)

// Report is what a computation cost this hospital.
type Report struct {
	Rounds        int // the longest chain of messages that had to follow each other
	Messages      int // sent
	BytesSent     int64
	BytesReceived int64         // both directions are counted before encryption
	Elapsed       time.Duration // from the first step to the end
	Computing     time.Duration // of that, in the program; the rest was waiting
}

// RestartedError says that a hospital's process has restarted, and lost what it had computed. Begin again, from a checkpoint if
// there is one.
type RestartedError struct {
	Party    protocol.Party
	Hospital string
}

func (e *RestartedError) Error() string { return fmt.Sprintf("%s has started again", e.Hospital) }

// EndedError says that a hospital's part ended while this one waited for its message.
type EndedError struct {
	Party    protocol.Party
	Hospital string
	Finished bool // it says that its part has finished
}

func (e *EndedError) Error() string {
	if e.Finished {
		return fmt.Sprintf("%s has finished without what is waited for: does it run the same program?", e.Hospital)
	}
	return fmt.Sprintf("%s has given up: see what its log says", e.Hospital)
}

// GarbledError says that a hospital sent a message that no correct program sends.
type GarbledError struct {
	Party    protocol.Party
	Hospital string
	Why      string
}

func (e *GarbledError) Error() string { return fmt.Sprintf("%s sent garbage: %s", e.Hospital, e.Why) }

// Compute runs this hospital's part of a computation, which every member of the roster begins under the same name. It returns
// when the part has ended, with the program's error or the reason why it could not continue. That is a *RestartedError,
// *EndedError, *GarbledError, ErrMeshClosed or the context's error.
//
// A name may be used again when its run has ended, as after a *RestartedError. The runs are told apart. Compute waits for offline
// hospitals until ctx ends: see Waiting. Messages of a computation that has not begun here are held, up to 64 MiB from each
// hospital. Beyond that the sender has to wait.
func (m *Mesh) Compute(ctx context.Context, name string, program interactive.Program) (Report, error) {
	if err := frame.CheckName(name); err != nil {
		return Report{}, err
	}
	guarded := func(c *interactive.Channel) error { return panics.Catch(func() error { return program(c) }) }
	machine, err := interactive.New(int(m.hospital.Self), m.hospital.Parties(), guarded)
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
	c.report.Rounds, c.report.Elapsed = machine.Depth(), time.Since(began)
	c.report.Computing = c.report.Elapsed - c.waited
	if err != nil {
		err = fmt.Errorf("computation %s: %w", name, err)
	}
	return c.report, err
}

// begin waits until it has met every other process. It then announces the run to all of them.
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
		if m.closed || m.life.Err() != nil {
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
		case <-m.life.Done():
		}
		m.mu.Lock()
		if err := ctx.Err(); err != nil {
			return nil, fmt.Errorf("waiting for %s: %w", m.name(missing[0]), err)
		}
	}
}

func (m *Mesh) isRunning(name string) bool {
	for key, c := range m.open {
		if key.name == name && c.isBegun() {
			return true
		}
	}
	return false
}

// announce numbers the run. The caller holds m.mu.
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
	c.begun = true
	for _, l := range m.links {
		if l != nil {
			c.ids[l.party] = l.begin(key)
		}
	}
	return c
}

// end tells the other hospitals, and drops the run.
func (m *Mesh) end(c *computation, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.drop(c)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range m.links {
		if l != nil && c.ids[l.party] != 0 {
			c.report.BytesSent += int64(l.add(frame.Item{Kind: frame.End, ID: c.ids[l.party], Ending: ending(err)}))
			l.flush()
		}
	}
}

// drop ends a computation here. The caller holds m.mu.
func (m *Mesh) drop(c *computation) {
	delete(m.open, c.key)
	c.drop()
}
