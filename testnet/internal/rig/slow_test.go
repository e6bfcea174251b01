package rig

import (
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node/rounds"
	"consilium/protocol"
)

// A node that restarts within one round finishes that round from the others' posts. If it then waited for the beat as they do, it would
// stay one round behind, and never be in a sum again.
func TestOnlyANodeThatWasInTheSumWaitsForTheBeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := &rounds.Config{Progress: func(rounds.Progress) {}}
		slowDown(cfg)
		cfg.Hooks.Round(&protocol.Config{Self: 4}, nil)

		for round, included := range [][]protocol.Party{{1, 2, 3, 4}, {1, 2, 3}, {1, 2, 3}, {1, 2, 4}} {
			cfg.Progress(rounds.Progress{Finished: &rounds.RoundReport{Round: uint64(round), Included: included}})
			began := time.Now()
			require.NoError(t, cfg.Hooks.BeforeRound(t.Context(), uint64(round+1)))
			if waited, want := time.Since(began) > 0, included[len(included)-1] == 4; waited != want {
				t.Errorf("after a sum of %v it waits: %v", included, waited)
			}
		}
	})
}
