package protocol

import (
	"context"
	"errors"
	"fmt"
)

// combiner makes a round's attempts to reconstruct the sum of the decided choice from the openings.
type combiner struct {
	round  *Round
	choice choice
}

// combine calls Scheme.Combine when there are new openings or deals, and posts its result.
func (c combiner) combine() error {
	r := c.round
	if r.cfg.Background && r.cfg.Description.Hybrid {
		return c.decrypt()
	}
	return c.withOpenings(func(set Certified, openings []Post) error { return c.post(r.scheme.Combine(set, openings)) })
}

// decrypt is combine for a hybrid round, in which Scheme.Combine reads every update and therefore runs as a task. There is one attempt
// at a time.
func (c combiner) decrypt() error {
	r := c.round
	task := &r.own.decryptTask
	if task.running() {
		return nil
	}
	if done := task.result; done != nil {
		*task = computation{}
		r.changed = true // further openings may have arrived meanwhile
		return c.settle(c.post(done.sum, done.err))
	}

	return c.withOpenings(func(set Certified, openings []Post) error {
		task.start(&r.out, func(ctx context.Context) Computed {
			set.Context = ctx
			sum, err := r.scheme.Combine(set, openings)
			return Computed{of: task, sum: sum, err: err}
		})
		return nil
	})
}

// post posts what Scheme.Combine has returned, if that is a sum or a spoiled one. Otherwise it returns the error.
func (c combiner) post(sum Vector, err error) error {
	if spoiled := (*Spoiled)(nil); errors.As(err, &spoiled) {
		return c.round.postResult(nil, spoiled)
	}
	if err != nil {
		return err
	}
	return c.round.postSum(sum, c.choice)
}

// withOpenings calls use with the usable openings once there may be enough, and settles that attempt. After a failure it tries
// again only when the inputs have changed.
func (c combiner) withOpenings(use func(set Certified, openings []Post) error) error {
	r := c.round
	openers := r.usableOpeners()
	if _, needed := r.scheme.Openers(); openers.Len() < needed {
		return nil
	}

	openings := r.openingsOf(openers)
	set, _, available := r.certified(c.choice)
	if len(openings)+available == r.result.lastInputs {
		return r.abortIfStalled(len(openings))
	}

	r.result.lastInputs = len(openings) + available
	r.result.lastOpenings = len(openings)
	return c.settle(use(set, openings))
}

// settle handles the error of the last attempt at the sum: it waits for more openings, discards and blames a wrong one, or
// signs an abort.
func (c combiner) settle(err error) error {
	r := c.round
	var bad *BadOpening
	var inconsistent *Inconsistent
	switch {
	case errors.Is(err, ErrMoreOpenings):
		r.result.minOpenings = r.result.lastOpenings + 1
		return nil
	case errors.As(err, &bad):
		r.peers[bad.From].opening.fault = bad.Why
		r.blameOpener(bad.From, c.choice)
		r.result.lastInputs = 0
		r.changed = true
		return nil
	case errors.As(err, &inconsistent):
		return r.broadcast(Slot{Phase: Combine}, resultPayload{Reason: truncate(inconsistent.Why, maxReason)}.encode())
	case err != nil:
		return fmt.Errorf("combine: %w", err)
	}
	return nil
}
