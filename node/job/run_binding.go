package job

import (
	"context"
	"errors"
	"fmt"

	"consilium/node/rounds"
	"consilium/node/store"
	"consilium/node/tables/binding"
	"consilium/protocol"
)

// runBound runs the rounds of a study that was started by hand, and binds it to its snapshot, as the service does for a proposed one.
// Hospitals start such a study at any time, so the binding is deposited beside the rounds, as soon as they connect. Only a restored
// home, which may have bound another snapshot, enters no round until then.
func (r *run) runBound(ctx context.Context, cfg rounds.Config) (state []byte, err error) {
	h := r.hospital
	defer binding.Handle(h, r.Hash, r.dir())()
	if r.Table.Hash == "" {
		return r.runRounds(ctx, cfg)
	}

	snapshot, err := binding.Describe(r.Home, r.Study, r.Table.Hash, r.Patients)
	if err != nil {
		return nil, err
	}
	depositor, err := binding.NewDepositor(h, r.Hash, snapshot, binding.Note{}, func() protocol.Set { return protocol.NewSet(h.Others()...) })
	if err != nil {
		return nil, err
	}
	mark, err := store.ReadRestoreMark(r.Home, r.dir())
	if err != nil {
		return nil, err
	}

	restored := mark.State != store.Intact
	bound := make(chan struct{})
	if restored {
		cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error { return r.awaitBinding(ctx, round, bound) }
	}

	ctx, stop := context.WithCancel(ctx)
	deposited := make(chan error, 1)
	go func() {
		err := depositor.Deposit(ctx, restored)
		if err == nil {
			close(bound)
			err = depositor.Spread(ctx)
		}
		deposited <- err
		stop()
	}()

	state, err = r.runRounds(ctx, cfg)
	stop()
	switch failure := <-deposited; {
	case errors.Is(failure, binding.ErrOtherTable):
		return nil, fmt.Errorf("this hospital cannot resume %s: %w. Delete %s, and start again with --data and the table that it began "+
			"with", r.Study.Name, failure, r.dir())
	case failure != nil && !errors.Is(failure, ctx.Err()):
		return nil, failure
	}
	return state, err
}

// awaitBinding blocks until bound is closed, and meanwhile reports that the round waits for the other hospitals.
func (r *run) awaitBinding(ctx context.Context, round uint64, bound <-chan struct{}) error {
	select {
	case <-bound:
		return nil
	default:
	}

	r.reportProgress(Progress{Round: round, Status: protocol.Status{Waiting: r.hospital.Others()}})
	select {
	case <-bound:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
