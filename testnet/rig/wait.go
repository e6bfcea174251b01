package rig

import (
	"context"
	"sync/atomic"
	"time"

	"consilium/node/rounds"
	"consilium/protocol"
)

// Wait replaces the wait of a private training under scripted faults. It lasts until the testnet, which knows who will return, ends it.
type Wait struct{ isOver atomic.Bool }

// EndWait ends the wait.
func (w *Wait) EndWait() { w.isOver.Store(true) }

// Until implements rounds.Config.WaitsUntil.
func (w *Wait) Until() time.Time {
	if w.isOver.Load() {
		return time.Time{}
	}
	return time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)
}

// shortWait is how long a long-running node of a testnet waits for all in each sum that prepares a private training.
const shortWait = 20 * time.Second

// shortenWait limits the wait to shortWait, without the time for which the hooks of cfg hold the node.
func shortenWait(cfg *rounds.Config) {
	var until atomic.Pointer[time.Time]
	until.Store(new(time.Now().Add(shortWait)))
	excuse := func(since time.Time) { until.Store(new(until.Load().Add(time.Since(since)))) }

	own := *cfg
	cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error {
		defer excuse(time.Now())
		return own.Hooks.BeforeRound(ctx, round)
	}
	cfg.Hooks.BeforePhase = func(ctx context.Context, round uint64, phase protocol.Phase) error {
		if IsGate(phase) {
			defer excuse(time.Now())
		}
		return own.Hooks.BeforePhase(ctx, round, phase)
	}
	cfg.Progress = func(p rounds.Progress) {
		if p.Finished != nil && p.Finished.Unopened == "" {
			until.Store(new(time.Now().Add(shortWait)))
		}
		own.Progress(p)
	}
	cfg.WaitsUntil = func() time.Time {
		if stated := own.WaitsUntil(); stated.Before(*until.Load()) {
			return stated
		}
		return *until.Load()
	}
}
