package rig

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"consilium/node/rounds"
	"consilium/protocol"
)

// SlowMotion is the name of the study that people watch in a testnet. Its rounds begin on a beat.
const SlowMotion = "slow-motion"

const beat = 750 * time.Millisecond

// slowDown delays each round until the next beat of the machine's clock, which all nodes share. Only a node that was in the last sum
// waits. Any other may be behind, and the pause would keep it there for ever.
func slowDown(cfg *rounds.Config) {
	var self protocol.Party
	cfg.Hooks.Round = func(c *protocol.Config, scheme protocol.Scheme) protocol.Scheme {
		self = c.Self
		return scheme
	}

	var paced atomic.Uint64 // the round after the last sum that had this node
	report := cfg.Progress
	cfg.Progress = func(p rounds.Progress) {
		if p.Finished != nil && slices.Contains(p.Finished.Included, self) {
			paced.Store(p.Finished.Round + 1)
		}
		report(p)
	}

	cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error {
		if round != paced.Load() {
			return nil
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Until(time.Now().Truncate(beat).Add(beat))):
			return nil
		}
	}
}
