package secagg

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"consilium/node/driver"
	"consilium/protocol"
)

// series is the driver.Work of a Peer, and the place where its caller and the driver meet: the driver's Update waits for the vector
// that Sum offers, and Sum waits for the state that the driver reaches. It never ends by itself.
//
// Its rounds count sums. The driver may need several rounds of its own for one, and then asks for the same vector again.
type series struct {
	step    driver.Step
	members int

	mu      sync.Mutex
	changed *sync.Cond
	latest  []byte          // the state after the latest sum
	vector  protocol.Vector // for the next sum; nil until it is offered
	err     error           // why this member will see no further sum
	closed  bool            // the driver has stopped
}

func newSeries(step driver.Step, members int) *series {
	s := &series{step: step, members: members}
	s.changed = sync.NewCond(&s.mu)
	return s
}

// change runs f under the lock, and wakes all that wait.
func (s *series) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	s.changed.Broadcast()
}

// offer supplies the vector of a round. One for a round that is over is dropped.
func (s *series) offer(round int, vector protocol.Vector) (err error) {
	s.change(func() {
		switch next := roundOf(s.latest) + 1; {
		case round < 1 || round > next:
			err = fmt.Errorf("the next round is %d", next)
		case round == next && s.err == nil:
			s.vector = vector
		}
	})
	return err
}

// await returns the latest state once it is that of the round, or of a later one.
func (s *series) await(ctx context.Context, round int) ([]byte, error) {
	defer context.AfterFunc(ctx, func() { s.change(func() {}) })()

	s.mu.Lock()
	defer s.mu.Unlock()
	for roundOf(s.latest) < round {
		if s.err != nil {
			return nil, s.err
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		s.changed.Wait()
	}
	return s.latest, nil
}

// advance takes a state that the driver has made durable.
func (s *series) advance(state []byte) {
	s.change(func() {
		if roundOf(state) != roundOf(s.latest) {
			s.vector = nil
		}
		s.latest = state
	})
}

// fail makes Sum return an error. The first one stays.
func (s *series) fail(err error) {
	s.change(func() {
		if s.err == nil {
			s.err = err
		}
	})
}

func (s *series) Start() ([]byte, error) { return nil, nil }

func (s *series) Next(state []byte) (driver.Step, bool, error) {
	return s.step, true, s.checkSize(state)
}

// Update waits for the caller's vector. It gives up only when the driver no longer needs one, because an abstention is final for its
// round, and three rounds of them would abort the series.
func (s *series) Update(a driver.Attempt) (protocol.Vector, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.closed && roundOf(s.latest) == roundOf(a.State) {
		if s.vector != nil {
			return slices.Clone(s.vector), nil
		}
		s.changed.Wait()
	}
	return nil, nil
}

func (s *series) Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	return s.encode(outcome{round: roundOf(state) + 1, included: included, sum: sum}), nil
}

func (s *series) Close() { s.change(func() { s.closed = true }) }
